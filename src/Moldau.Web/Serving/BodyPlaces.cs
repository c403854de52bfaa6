using Moldau.Protocol.Transport;

namespace Moldau.Web.Serving;

/// <summary>
/// Bounds the memory for the bodies of one server: there are some places for medium ones, and a few for large ones. A body that grows moves
/// only to a larger place, so that bodies cannot wait for each other in a circle.
/// </summary>
/// <param name="memory">The share of the memory budget, in which a body that has a place needs a lease too.</param>
internal sealed class BodyPlaces(MemoryShare memory)
{
    // A body is copied while it is decoded, and again into a batch.
    private const int BodyWeight = 3;

    private readonly SemaphoreSlim medium = new(WebLimits.MediumBodies),
        large = new(WebLimits.LargeBodies);

    /// <summary>Gets the size of the largest body. With its copies it takes about a third of the heap.</summary>
    public int BytesMax => (int)Math.Min(4 * memory.Limit, int.MaxValue - 1);

    /// <summary>Takes the memory for a body.</summary>
    public ValueTask<MemoryLease> TakeAsync(int bytes, CancellationToken cancellation) =>
        memory.TakeAsync((long)BodyWeight * bytes, null, cancellation);

    /// <summary>Returns the places for a body that is not small.</summary>
    public SemaphoreSlim For(int bytes) => bytes <= WebLimits.MediumBodyBytes ? medium : large;
}

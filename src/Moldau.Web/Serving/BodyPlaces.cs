namespace Moldau.Web.Serving;

/// <summary>
/// Bounds the memory for the bodies of one server: there are some places for medium ones, and a few for large ones. A body that grows moves
/// only to a larger place, so that bodies cannot wait for each other in a circle.
/// </summary>
internal sealed class BodyPlaces
{
    private readonly SemaphoreSlim medium = new(WebLimits.MediumBodies),
        large = new(WebLimits.LargeBodies);

    /// <summary>Returns the places for a body that is not small.</summary>
    public SemaphoreSlim For(int bytes) => bytes <= WebLimits.MediumBodyBytes ? medium : large;
}

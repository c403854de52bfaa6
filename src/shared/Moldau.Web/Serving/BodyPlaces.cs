using System.Net;
using Moldau.Runtime;

namespace Moldau.Web.Serving;

/// <summary>
/// Bounds the memory for the bodies of one server: there are some places for medium ones, and a few for large ones. A body that grows moves
/// only to a larger place, so that bodies cannot wait for each other in a circle. One address gets half of the places and of the memory.
/// Thread-safe.
/// </summary>
/// <param name="memory">The share of the memory budget, in which a body that has a place needs a lease too.</param>
internal sealed class BodyPlaces(MemoryShare memory)
{
    // A body is copied while it is decoded, and again into a batch.
    private const int BodyWeight = 3;

    private readonly Lock gate = new();
    private readonly Dictionary<IPAddress, Sender> senders = [];
    private readonly MemoryShare medium = new("medium bodies", 2 * WebLimits.MediumBodies),
        large = new("large bodies", 2 * WebLimits.LargeBodies);

    /// <summary>Gets the size of the largest body. With its copies it takes about a third of the heap.</summary>
    public int BytesMax => (int)Math.Min(4 * memory.Limit, int.MaxValue - 1);

    /// <summary>Gets whether a request waits for memory, or for a place while none is free.</summary>
    public bool AreShort => memory.Waiting > 0 || IsFull(medium) || IsFull(large);

    /// <summary>Returns the account of an address for one more body. The caller ends it with <see cref="Leave"/>.</summary>
    public Sender Enter(IPAddress address)
    {
        lock (gate)
        {
            if (!senders.TryGetValue(address, out Sender? sender))
                senders[address] = sender = new Sender(address);
            sender.Bodies++;
            return sender;
        }
    }

    /// <summary>Ends a body whose leases have been returned.</summary>
    public void Leave(Sender sender)
    {
        lock (gate)
        {
            if (--sender.Bodies == 0)
                senders.Remove(sender.Address);
        }
    }

    /// <summary>Takes the place for a body that is not small.</summary>
    public ValueTask<MemoryLease> TakePlaceAsync(Sender sender, bool isLarge, CancellationToken cancellation) =>
        isLarge ? large.TakeAsync(1, sender.Large, cancellation) : medium.TakeAsync(1, sender.Medium, cancellation);

    /// <summary>Takes the memory for a body.</summary>
    public ValueTask<MemoryLease> TakeMemoryAsync(Sender sender, int bytes, CancellationToken cancellation) =>
        memory.TakeAsync((long)BodyWeight * bytes, sender.Memory, cancellation);

    private static bool IsFull(MemoryShare places) => places.Waiting > 0 && places.Used >= places.Limit;

    /// <summary>Counts what the bodies from one address hold.</summary>
    internal sealed class Sender(IPAddress address)
    {
        public IPAddress Address => address;

        public int Bodies { get; set; }

        public MemoryHolder Medium { get; } = new();

        public MemoryHolder Large { get; } = new();

        public MemoryHolder Memory { get; } = new();
    }
}

using System.Numerics;

namespace Moldau.Runtime;

/// <summary>
/// Divides the heap of a node among everything that grows with the load (docs/design/requests.md#memory). Three quarters of it are for
/// work, and the last one for <see cref="State"/>. Metadata, connections and garbage take what the shares leave unused. Thread-safe.
/// </summary>
/// <remarks>
/// Only the owners of <see cref="Produce"/> and <see cref="Requests"/> wait for another share: for <see cref="Decompression"/> and
/// <see cref="Responses"/>. There is no cycle.
/// </remarks>
public sealed class MemoryBudget
{
    /// <summary>The size of a budget that nobody has chosen. It does not depend on the machine, so that simulations repeat.</summary>
    public const long AmpleBytes = 64L << 30;

    private const int ServicesPercent = 7;

    private readonly List<MemoryShare> shares = [];
    private readonly Lazy<BufferPool> buffers;
    private long outOfMemory;

    /// <summary>Initializes a budget for a heap.</summary>
    public MemoryBudget(long bytes = AmpleBytes)
        : this(bytes, []) { }

    /// <summary>Initializes a budget with shares for built-in services.</summary>
    /// <param name="bytes">The size of the heap.</param>
    /// <param name="services">The percentages that they ask for. If the sum exceeds their part, all shrink in proportion.</param>
    public MemoryBudget(long bytes, IReadOnlyList<(string Name, int Percent)> services)
    {
        Bytes = bytes;
        Produce = Add("produce", percent: 8);
        Requests = Add("requests", percent: 2);
        Responses = Add("responses", percent: 8);
        SocketBuffers = Add("socket-buffers", percent: 4);
        Decompression = Add("decompression", percent: 10);
        Cleaner = Add("cleaner", percent: 9);
        Replication = Add("replication", percent: 4);
        ColdReads = Add("cold-reads", percent: 6);
        TierCopies = Add("tier-copies", percent: 4);
        TierIndexes = Add("tier-indexes", percent: 2);
        Backup = Add("backup", percent: 4);
        FetchSessions = Add("fetch-sessions", percent: 2);
        ClientMetrics = Add("client-metrics", percent: 2);
        Http = Add("http", percent: 3);
        int asked = Math.Max(ServicesPercent, services.Sum(static each => each.Percent));
        foreach ((string name, int percent) in services)
            Add(name, percent * ServicesPercent, divisor: asked);
        State = new StateMemory(Add("state", percent: 25), bytes);
        buffers = new Lazy<BufferPool>(() => new BufferPool(SocketBuffers));
    }

    /// <summary>Raised when a user of a share has to wait or do with less. Handlers must not block.</summary>
    public event Action<MemoryShare>? Exhausted;

    /// <summary>Raised with the name of background work that has run out of memory.</summary>
    public event Action<string>? OutOfMemory;

    /// <summary>Gets the size of the heap.</summary>
    public long Bytes { get; }

    /// <summary>Gets all shares.</summary>
    public IReadOnlyList<MemoryShare> Shares => shares;

    /// <summary>Gets the share for Produce requests, from their first bytes until their records are appended.</summary>
    public MemoryShare Produce { get; }

    /// <summary>Gets the share for other large requests.</summary>
    public MemoryShare Requests { get; }

    /// <summary>Gets the share for responses that clients have not read yet.</summary>
    public MemoryShare Responses { get; }

    /// <summary>Gets the share for buffers that make sockets faster, and for which smaller ones can stand in.</summary>
    public MemoryShare SocketBuffers { get; }

    /// <summary>Gets the pool of <see cref="SocketBuffers"/>, which all sockets and servers of the node use.</summary>
    public BufferPool Buffers => buffers.Value;

    /// <summary>Gets the share for decompressed batches.</summary>
    public MemoryShare Decompression { get; }

    /// <summary>Gets the share for the key maps of the log cleaner.</summary>
    public MemoryShare Cleaner { get; }

    /// <summary>Gets the share for the fetches of followers, and the requests of other nodes. It never makes anybody wait.</summary>
    public MemoryShare Replication { get; }

    /// <summary>Gets the share for downloads from the tier.</summary>
    public MemoryShare ColdReads { get; }

    /// <summary>Gets the share for copying segments to the tier, and reading the copies back.</summary>
    public MemoryShare TierCopies { get; }

    /// <summary>Gets the share for the cached manifests and indexes of the tier.</summary>
    public MemoryShare TierIndexes { get; }

    /// <summary>Gets the share for the uploads of the backup.</summary>
    public MemoryShare Backup { get; }

    /// <summary>Gets the share for fetch sessions.</summary>
    public MemoryShare FetchSessions { get; }

    /// <summary>Gets the share for the metrics that clients have pushed.</summary>
    public MemoryShare ClientMetrics { get; }

    /// <summary>Gets the share for the requests of the console and the schema registry.</summary>
    public MemoryShare Http { get; }

    /// <summary>Gets the share for producers, groups, committed offsets, transactional ids and share partitions.</summary>
    public StateMemory State { get; }

    /// <summary>Gets the size of the largest Produce request of a client.</summary>
    public long ProduceBytesMax => Bytes / 4;

    /// <summary>Gets the size of the largest other request of a client. Its objects take up to 20 times as much.</summary>
    public long RequestBytesMax => Bytes / 64;

    /// <summary>Gets the largest decompressed size of a produced batch. The cleaner needs three times as much to rewrite it.</summary>
    public int DecompressedBytesMax => (int)Math.Min(1L << BitOperations.Log2((ulong)Bytes / 5), DecompressionMemory.StoredBytesMax);

    /// <summary>Gets the size of the largest read with which a coordinator loads a partition. A dozen can run at a time.</summary>
    public int LoadBytesMax => (int)Math.Min(Bytes / 256, int.MaxValue);

    /// <summary>Gets how often background work has run out of memory.</summary>
    public long OutOfMemoryCount => Volatile.Read(ref outOfMemory);

    /// <summary>Returns the share with a name, such as that of a built-in service.</summary>
    public MemoryShare Named(string name) => shares.Single(each => each.Name == name);

    /// <summary>Counts and reports that background work has run out of memory, and will be repeated.</summary>
    public void ReportOutOfMemory(string work)
    {
        Interlocked.Increment(ref outOfMemory);
        OutOfMemory?.Invoke(work);
    }

    private MemoryShare Add(string name, int percent, int divisor = 1)
    {
        shares.Add(new MemoryShare(name, Bytes / 100 * percent / divisor, share => Exhausted?.Invoke(share)));
        return shares[^1];
    }
}

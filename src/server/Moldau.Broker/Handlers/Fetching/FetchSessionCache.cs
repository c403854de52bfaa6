using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Stores up to <c>max.incremental.fetch.session.cache.slots</c> fetch sessions. If the cache is full, a new session replaces one that was
/// not used for two minutes, or a smaller one that is older than two minutes; a follower's session can replace any consumer's. If there is
/// none to replace, or no memory for the session of a consumer, the client gets no session and sends full fetches. Thread-safe.
/// </summary>
internal sealed class FetchSessionCache
{
    /// <summary>
    /// Age after which a session can be evicted: by any other if it was not used for this long, and otherwise by larger ones. The same
    /// value as in Kafka.
    /// </summary>
    public static readonly TimeSpan EvictionAge = TimeSpan.FromMinutes(2);

    /// <summary>Idle time after which the client of a session counts as gone. By default its connection is closed then.</summary>
    private static readonly TimeSpan AbandonedAge = TimeSpan.FromMinutes(10);

    // A FetchTarget, and its entries in the session and in the watchers of its partition.
    internal const int PartitionBytes = 400;

    private readonly IScheduler scheduler;
    private readonly MemoryShare? memory;
    private readonly int capacity;
    private readonly Lock gate = new();
    private readonly Dictionary<int, FetchSession> byId = [];
    private long bytes,
        evictions;

    /// <summary>
    /// Initializes a cache. The number of slots is rounded down to a multiple of 8, because Kafka divides them among 8 shards.
    /// </summary>
    public FetchSessionCache(IScheduler scheduler, int slots, MemoryShare? memory = null)
    {
        this.scheduler = scheduler;
        this.memory = memory;
        memory?.Measure = () => Volatile.Read(ref bytes);
        capacity = slots / 8 * 8;
    }

    /// <summary>Gets the number of sessions that had to make room for others.</summary>
    public long Evictions => Volatile.Read(ref evictions);

    /// <summary>Returns how many slots have a session that is in use. The others are evicted when a slot is needed.</summary>
    public ResourceUse Use()
    {
        long now = scheduler.Time.GetTimestamp();
        lock (gate)
            return new ResourceUse(ResourceUse.FetchSessions, byId.Values.Count(each => !IsOld(each.LastUsed, now)), capacity)
            {
                Setting = ReplicationKeys.MaxIncrementalFetchSessionCacheSlots.Name,
            };
    }

    public bool TryGet(int id, [NotNullWhen(true)] out FetchSession? session)
    {
        lock (gate)
        {
            if (!byId.TryGetValue(id, out session))
                return false;
            session.LastUsed = scheduler.Time.GetTimestamp();
            return true;
        }
    }

    public void Remove(int id)
    {
        lock (gate)
            Drop(id);
    }

    /// <summary>Removes the sessions of clients that have left without closing them.</summary>
    public void Sweep()
    {
        lock (gate)
        {
            foreach (FetchSession abandoned in byId.Values.Where(each => scheduler.Time.GetElapsedTime(each.LastUsed) > AbandonedAge))
                Drop(abandoned.Id);
        }
    }

    /// <summary>Counts the memory of a session that has grown. Returns false if there is none: the caller removes the session.</summary>
    public bool TryGrow(FetchSession session)
    {
        // The dictionary of a session does not shrink.
        if (session.Count <= session.ReservedCount)
            return true;
        lock (gate)
            return !byId.ContainsKey(session.Id) || TryReserve(session, session.Count, scheduler.Time.GetTimestamp());
    }

    /// <summary>Creates a session for a fetch of <paramref name="size"/> partitions. Returns null if the cache is full.</summary>
    public FetchSession? TryCreate(bool usesTopicIds, bool isFollower, int size)
    {
        long now = scheduler.Time.GetTimestamp();
        lock (gate)
        {
            if (byId.Count >= capacity && !TryEvict(isFollower, size, now))
                return null;
            var session = new FetchSession(NewId(), usesTopicIds, isFollower) { CreatedAt = now, LastUsed = now };
            if (!TryReserve(session, size, now))
                return null;
            byId.Add(session.Id, session);
            return session;
        }
    }

    private bool TryReserve(FetchSession session, int count, long now)
    {
        long more = (long)(count - session.ReservedCount) * PartitionBytes;
        if (!session.IsFollower && bytes + more > memory?.Limit)
        {
            foreach (FetchSession idle in byId.Values.Where(each => IsOld(each.LastUsed, now)).ToArray())
                Evict(idle);
            if (bytes + more > memory!.Limit)
            {
                memory.ReportShortage();
                return false;
            }
        }

        bytes += more;
        session.ReservedCount = count;
        return true;
    }

    private void Drop(int id)
    {
        if (!byId.Remove(id, out FetchSession? session))
            return;
        bytes -= (long)session.ReservedCount * PartitionBytes;
        session.Close();
    }

    private void Evict(FetchSession session)
    {
        Drop(session.Id);
        evictions++;
    }

    private bool TryEvict(bool isFollower, int size, long now)
    {
        FetchSession? oldest = null,
            candidate = null;
        foreach (FetchSession session in byId.Values)
        {
            if (oldest is null || session.LastUsed < oldest.LastUsed)
                oldest = session;
            if (IsEvictable(session, isFollower, now) && (candidate is null || IsEvictedBefore(session, candidate)))
                candidate = session;
        }

        if (oldest is not null && IsOld(oldest.LastUsed, now))
        {
            Evict(oldest);
            return true;
        }

        if (candidate is null)
            return false;
        bool isEvicted = (isFollower && !candidate.IsFollower) || candidate.Count < size;
        if (isEvicted)
            Evict(candidate);
        return isEvicted;
    }

    private bool IsEvictable(FetchSession session, bool forFollower, long now) =>
        (forFollower && !session.IsFollower) || (session.IsFollower == forFollower && IsOld(session.CreatedAt, now));

    private static bool IsEvictedBefore(FetchSession one, FetchSession other) =>
        one.IsFollower != other.IsFollower ? !one.IsFollower : one.Count < other.Count;

    private bool IsOld(long timestamp, long now) => scheduler.Time.GetElapsedTime(timestamp, now) > EvictionAge;

    private int NewId()
    {
        Span<byte> random = stackalloc byte[sizeof(int)];
        while (true)
        {
            scheduler.FillRandom(random);
            int id = BinaryPrimitives.ReadInt32LittleEndian(random) & int.MaxValue;
            if (id != FetchEpochs.NoSession && !byId.ContainsKey(id))
                return id;
        }
    }
}

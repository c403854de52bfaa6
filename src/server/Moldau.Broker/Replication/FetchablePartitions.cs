using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;

namespace Moldau.Broker.Replication;

/// <summary>Represents a partition that can be fetched now.</summary>
/// <param name="Followed">The partition.</param>
/// <param name="Position">From where it is fetched.</param>
internal readonly record struct NextFetch(FollowedPartition Followed, FollowerPosition Position);

/// <summary>
/// Holds the partitions of a fetcher and determines which of them can be fetched. Idle partitions stay in the fetch session, and are not
/// looked at (docs/design/requests.md#idle-partitions). Thread-safe, except the members that deal with due and idle partitions: those
/// belong to the fetcher's loop.
/// </summary>
/// <param name="countsFlushedOnly">Whether a partition is fetched only when its records are flushed.</param>
/// <param name="throttle">The throttle for reassignments.</param>
/// <param name="nowMs">Returns the monotonic time in milliseconds.</param>
internal sealed class FetchablePartitions(bool countsFlushedOnly, ReplicationThrottle throttle, Func<long> nowMs)
{
    /// <summary>
    /// Most bytes that a fetcher gets ahead of their flushes (docs/design/replication.md#fetching-ahead). One response may exceed the
    /// limit. They are in the page cache, and after a power cut the follower fetches them again.
    /// </summary>
    private const long ReplicaBytesAheadMax = 64 * 1024 * 1024;

    private readonly Lock gate = new();
    private readonly Dictionary<ReplicaKey, FollowedPartition> partitions = [];
    private readonly List<FollowedPartition> addedOrRemoved = [];
    private readonly ChangeList<FollowedPartition> changes = new();
    private long lastFlushMs;
    private int unflushed;
    private long bytesAhead;

    public int Count
    {
        get
        {
            lock (gate)
                return partitions.Count;
        }
    }

    /// <summary>Gets the partitions that are not idle, with those that were removed and may still be in the session.</summary>
    public List<FollowedPartition> Due => changes.Due;

    /// <summary>Gets whether the session has idle partitions, for which the fetcher has to go on fetching.</summary>
    public bool HasIdle => changes.IdleCount > 0;

    /// <summary>Gets whether a partition waits for a flush.</summary>
    public bool AreFlushing => Volatile.Read(ref unflushed) > 0;

    /// <summary>Gets how long the last partition has waited for its flush, in milliseconds.</summary>
    public long LastFlushMs => Volatile.Read(ref lastFlushMs);

    /// <summary>
    /// Adds a partition. What recovery has found in its log is flushed first, and what this node has appended as the leader.
    /// </summary>
    public void Add(FollowedPartition partition)
    {
        // Before the loop can find the partition, or its first fetch could tell the leader of records that are not durable here.
        AwaitFlush(partition, isRequested: false);
        lock (gate)
        {
            partitions[partition.Key] = partition;
            addedOrRemoved.Add(partition);
        }
    }

    public void Remove(FollowedPartition partition)
    {
        lock (gate)
        {
            if (partitions.GetValueOrDefault(partition.Key) == partition)
                partitions.Remove(partition.Key);
            partition.IsRemoved = true;
            addedOrRemoved.Add(partition);
        }

        // AwaitFlush marks the wait and then reads IsRemoved, this method does the reverse. With the barrier, one of the two ends the wait.
        Interlocked.MemoryBarrier();
        if (partition.TryEndWait(nowMs(), always: true))
            Interlocked.Decrement(ref unflushed);
    }

    /// <summary>Returns a partition; null if it was removed.</summary>
    public FollowedPartition? Find(ReplicaKey key)
    {
        lock (gate)
            return partitions.GetValueOrDefault(key);
    }

    /// <summary>
    /// Lists the due partitions that can be fetched now, with their positions. Returns when the next of the others can be, unless that
    /// depends on a flush.
    /// </summary>
    /// <param name="ready">The list to fill.</param>
    /// <param name="areAllDue">Whether the idle partitions have to be listed too, for a new session.</param>
    public long CollectReady(List<NextFetch> ready, bool areAllDue)
    {
        ready.Clear();
        TakeChanges(areAllDue);
        (long aheadBefore, bytesAhead) = (bytesAhead, 0);
        long now = nowMs(),
            next = long.MaxValue,
            throttledUntil = now + (long)Math.Min(Math.Ceiling(throttle.Delay.TotalMilliseconds), Limits.ThrottleCheckMs);
        foreach (FollowedPartition followed in changes.Due)
        {
            if (followed.IsRemoved)
                continue;
            followed.Observe(followed.Partition.Replicas.FollowerWatchers);
            bool isAhead = followed.IsUnflushed && !EndFailedWait(followed);
            if (isAhead)
                bytesAhead += followed.BytesAhead;
            if (isAhead && (followed.LeaderHighWatermark < 0 || aheadBefore >= BytesAheadMax(followed)))
                continue;
            long readyAt = ReadyAt(followed, now, throttledUntil);
            if (readyAt > now)
                next = Math.Min(next, readyAt);
            else if (
                followed.Partition.Follower.FollowerPosition is { } position
                && position.LeaderEpoch == followed.Epoch
                && (followed.MayFetchAhead(position.LogEnd) || (!isAhead && MayTell(followed, position)))
            )
                ready.Add(new NextFetch(followed, position));
        }

        return next;
    }

    /// <summary>Called when a request has been filled. Makes the partitions idle whose next fetch would be the same.</summary>
    public void Settle(ReplicaFetchSession session)
    {
        foreach (FollowedPartition followed in changes.Due)
        {
            if (followed.IsRemoved && !session.Contains(followed))
                changes.Remove(followed);
        }

        changes.Settle(static (followed, sent) => followed.IsAtRest && sent.Contains(followed), session);
    }

    /// <summary>Makes a partition due, because the leader has sent something for it.</summary>
    public void Answered(FollowedPartition followed) => changes.MakeDue(followed);

    /// <summary>Ends the subscriptions when the loop ends. The partitions would otherwise keep the fetcher in memory.</summary>
    public void Unsubscribe()
    {
        TakeChanges(areAllDue: true);
        changes.Due.ForEach(changes.Remove);
    }

    /// <summary>Excludes a partition until its records are flushed, if the leader is told only what is durable here.</summary>
    /// <param name="partition">The partition, after a change of its log.</param>
    /// <param name="isRequested">Whether the flush was requested, as appends do. After a truncation or a restart of the node, nothing has
    /// done so.</param>
    public void AwaitFlush(FollowedPartition partition, bool isRequested)
    {
        if (!countsFlushedOnly)
            return;
        // Counted first, so that a flush that ends now does not count below zero.
        Interlocked.Increment(ref unflushed);
        if (!partition.TryAwaitFlush(nowMs()))
        {
            Interlocked.Decrement(ref unflushed);
            return;
        }

        if (!isRequested && !partition.IsFlushed)
            partition.Partition.Log.RequestFlush();
        // The flush may have ended before the partition was marked, and nobody reports that of one that was removed meanwhile.
        if (partition.TryEndWait(nowMs(), always: partition.IsRemoved))
            Interlocked.Decrement(ref unflushed);
    }

    /// <summary>Called after the flush of a partition. Returns whether no other partition waits for one.</summary>
    public bool Flushed(FollowedPartition partition)
    {
        if (!partition.TryEndWait(nowMs()))
            return false;
        Volatile.Write(ref lastFlushMs, partition.FlushMs);
        return Interlocked.Decrement(ref unflushed) == 0;
    }

    /// <summary>
    /// Called when the connection to the leader has ended. After a restart the leader may report a lower high watermark, and until it does
    /// so it is told only what is durable here.
    /// </summary>
    public void Disconnected()
    {
        lock (gate)
        {
            foreach (FollowedPartition followed in partitions.Values)
                followed.LeaderHighWatermark = -1;
        }
    }

    /// <summary>Lets all partitions wait, because the leader could not be reached.</summary>
    public void BackOff(int milliseconds)
    {
        long retryAtMs = nowMs() + milliseconds;
        lock (gate)
        {
            foreach (FollowedPartition followed in partitions.Values)
                followed.RetryAtMs = Math.Max(followed.RetryAtMs, retryAtMs);
        }
    }

    /// <summary>Returns whether a new replica may be slowed down for producers. A throttle replaces that pace.</summary>
    public bool MayPace(FollowedPartition followed) => followed.Partition.CanJoinLater && !throttle.HasRateFor(followed.Partition.Name);

    private void TakeChanges(bool areAllDue)
    {
        lock (gate)
        {
            foreach (FollowedPartition followed in addedOrRemoved)
            {
                if (followed.IsRemoved)
                    changes.MakeDue(followed);
                else
                    changes.Add(followed);
            }

            addedOrRemoved.Clear();
            if (areAllDue)
            {
                foreach (FollowedPartition followed in partitions.Values)
                    changes.MakeDue(followed);
            }
        }

        changes.TakeReported();
    }

    private long ReadyAt(FollowedPartition followed, long now, long throttledUntil)
    {
        long readyAt = followed.RetryAtMs;
        // A replica that is in sync is never delayed, so that it stays in the ISR.
        if (throttledUntil > now && followed.Lag != 0 && throttle.Includes(followed.Partition.Name))
            readyAt = Math.Max(readyAt, throttledUntil);
        if (followed is { IsPaced: true, HasGained: true } && MayPace(followed))
            readyAt = Math.Max(readyAt, now + PaceMs(followed));
        return readyAt;
    }

    // The wait is short, so that the fetcher notices when the ISR shrinks or a throttle is set.
    private static long PaceMs(FollowedPartition followed) =>
        (long)Math.Min(followed.Partition.Log.Directory.Io.Reassignments.Delay.TotalMilliseconds, Limits.ThrottleCheckMs);

    private static long BytesAheadMax(FollowedPartition followed) =>
        Math.Min(ReplicaBytesAheadMax, followed.Partition.Writer.Backlog.BytesMax);

    // Checked for the very offset that is sent, since another fetcher may have appended until now if the number of fetchers was changed.
    private bool MayTell(FollowedPartition followed, in FollowerPosition position)
    {
        if (!countsFlushedOnly || followed.Partition.Log.FlushedOffset >= position.LogEnd)
            return true;
        AwaitFlush(followed, isRequested: false);
        return !followed.IsUnflushed;
    }

    // Nothing is flushed any more in a directory that has failed. The metadata publisher removes the partition when it has another leader
    // or replica.
    private bool EndFailedWait(FollowedPartition followed)
    {
        if (!followed.Partition.Log.Directory.IsOffline)
            return false;
        if (followed.TryEndWait(nowMs(), always: true))
            Interlocked.Decrement(ref unflushed);
        return true;
    }
}

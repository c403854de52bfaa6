using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;

namespace Moldau.Broker.Replication;

/// <summary>Identifies a partition in the requests of a fetcher.</summary>
internal readonly record struct ReplicaKey(Uuid TopicId, int Partition);

/// <summary>
/// Represents a partition that this node follows in one leader epoch. The state belongs to the loop of its fetcher; metrics read it, and
/// the flush of the log clears <see cref="IsUnflushed"/>. A new epoch needs a new instance.
/// </summary>
internal sealed class FollowedPartition(HostedPartition partition, BrokerId leader, LeaderEpoch epoch) : Subscriber<FollowedPartition>
{
    private const long Unknown = -1;

    private int isUnflushed;
    private long waitBeganMs,
        flushMs,
        leastLag = long.MaxValue;
    private int bytesAhead;

    public HostedPartition Partition => partition;

    /// <summary>Gets the key in requests and responses.</summary>
    public ReplicaKey Key { get; } = new(partition.TopicId, partition.Name.Partition);

    public BrokerId Leader => leader;

    public LeaderEpoch Epoch => epoch;

    /// <summary>Gets or sets the time in milliseconds before which the partition is not fetched, after an error.</summary>
    public long RetryAtMs { get; set; }

    /// <summary>Gets or sets the number of errors since the last success.</summary>
    public int Errors { get; set; }

    /// <summary>Gets or sets the offset whose batch was fetched a second time, so that the leader validates it; -1 if there is none.</summary>
    public long DoubtedOffset { get; set; } = Unknown;

    /// <summary>Gets or sets whether the partition may be fetched without a <see cref="HistoryComparison"/>.</summary>
    public bool IsCompared
    {
        get => !MustAskLeader && (field || !partition.IsHistoryUnknown);
        set;
    }

    /// <summary>Gets or sets how many comparisons have proven nothing. Each refused fetch is followed by one.</summary>
    public int VainComparisons { get; set; }

    /// <summary>Gets whether the leader answers the question of a <see cref="HistoryComparison"/>.</summary>
    public bool CanAskLeader { get; init; }

    /// <summary>Gets or sets whether the leader has yet to be asked whether its log is marked as uncompared, and where it starts.</summary>
    public bool MustAskLeader { get; set; }

    /// <summary>Gets whether the log is empty with a start above 0, is in neither ISR nor ELR, and has yet to be accepted.</summary>
    public bool HasOnlyStart =>
        !IsAccepted
        && !partition.IsCandidate
        && partition.Log is { LogStartOffset.Value: > 0 } log
        && log.LogStartOffset == log.LogEndOffset;

    /// <summary>Gets or sets the <see cref="Moldau.Replication.PartitionState.InSyncSince"/> of the leader; null if it has not told.</summary>
    public int? LeaderInSyncSince { get; set; }

    /// <summary>Gets or sets whether the leader has found no divergence, so that it has all records of this log.</summary>
    public bool IsAccepted { get; set; }

    /// <summary>Gets or sets whether the log has reached the high watermark of the leader at some time.</summary>
    public bool HasCaughtUp { get; set; }

    /// <summary>Gets or sets whether this node could not apply what the leader has sent.</summary>
    public bool IsFailed { get; set; }

    /// <summary>Gets or sets the number of committed records that this node does not have; -1 before the first response.</summary>
    public long Lag
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = Unknown;

    /// <summary>
    /// Gets or sets the high watermark that the leader has reported on this connection; -1 if there is none. A leader never lowers it.
    /// After a restart it could, but that ends the connection.
    /// </summary>
    public long LeaderHighWatermark { get; set; } = Unknown;

    /// <summary>Gets or sets whether the partition is fetched in small steps, at the pace that its log directory gives reassignments.</summary>
    public bool IsPaced { get; set; }

    /// <summary>Gets whether the last <see cref="Gain"/> was above zero. Otherwise the partition is only keeping up with its leader.</summary>
    public bool HasGained { get; private set; }

    /// <summary>Gets how long the last wait for a flush took, in milliseconds.</summary>
    public long FlushMs => Volatile.Read(ref flushMs);

    /// <summary>Gets the bytes that were received since all records were durable.</summary>
    public int BytesAhead => Volatile.Read(ref bytesAhead);

    /// <summary>Gets whether the partition has records that must be flushed before the leader may count on them.</summary>
    public bool IsUnflushed => Volatile.Read(ref isUnflushed) != 0;

    /// <summary>Gets or sets whether a new start of the log is being made durable. The partition waits for that as for a flush.</summary>
    public bool IsSavingStart
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets whether the log is being replaced by the state in the tier. Responses are dropped meanwhile.</summary>
    public bool IsStartingFromTier
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets whether the fetcher no longer follows the partition. It may still be applying a response.</summary>
    public bool IsRemoved
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets the fetcher that copies the partition, and is told when a new start is durable.</summary>
    public required ReplicaFetcher Fetcher { get; init; }

    /// <summary>Gets whether all records are durable.</summary>
    public bool IsFlushed => partition.Log.FlushedOffset >= partition.Log.LogEndOffset;

    /// <summary>
    /// Gets whether only a response or a change of the replica can give the fetcher work: the partition waits for no flush, retry,
    /// throttle, comparison or repair.
    /// </summary>
    public bool IsAtRest => Lag == 0 && Errors == 0 && !IsUnflushed && !IsRemoved && IsCompared && !partition.Damage.Exists;

    private bool IsDurable => !IsSavingStart && IsFlushed;

    /// <summary>
    /// Called after a change of the log. Returns whether the partition begins to wait for a flush: it is not durable, and did not wait
    /// before.
    /// </summary>
    public bool TryAwaitFlush(long nowMs)
    {
        if (IsDurable || IsUnflushed)
            return false;
        Volatile.Write(ref waitBeganMs, nowMs);
        return Interlocked.Exchange(ref isUnflushed, 1) == 0;
    }

    /// <summary>
    /// Called after the log was truncated or restarted. If the partition waits for a flush, the one that was requested may have ended
    /// during the change, and nothing else would end the wait.
    /// </summary>
    public void RenewFlushRequest()
    {
        if (IsUnflushed)
            partition.Log.RequestFlush();
    }

    /// <summary>Counts received bytes while the partition waits for a flush.</summary>
    public void Received(int bytes) => Interlocked.Add(ref bytesAhead, bytes);

    /// <summary>Returns the part of a response that has lowered <see cref="Lag"/> below all its earlier values.</summary>
    /// <param name="bytes">The bytes of the response.</param>
    /// <param name="offsets">The offsets by which it has advanced the log.</param>
    public int Gain(int bytes, long offsets)
    {
        long gained = Math.Clamp(leastLag - Lag, 0, Math.Max(0, offsets));
        (leastLag, HasGained) = (Math.Min(leastLag, Lag), gained > 0);
        return HasGained ? (int)((double)bytes * gained / offsets) : 0;
    }

    /// <summary>
    /// Ends the wait for a flush if the log is durable, or always when the partition is removed. Returns whether this call has ended it.
    /// </summary>
    public bool TryEndWait(long nowMs, bool always = false)
    {
        if (!IsUnflushed || !(always || IsDurable) || Interlocked.Exchange(ref isUnflushed, 0) == 0)
            return false;
        Volatile.Write(ref flushMs, Math.Max(0, nowMs - Volatile.Read(ref waitBeganMs)));
        Volatile.Write(ref bytesAhead, 0);
        return true;
    }

    /// <summary>
    /// Returns whether the partition is fetched from its log end although the records before it are not flushed. That tells the leader of
    /// records that a power cut can take, which is harmless below its high watermark: those are committed without this replica, which
    /// cannot join the ISR before it tells a higher offset.
    /// </summary>
    public bool MayFetchAhead(Offset logEnd) => !IsSavingStart && logEnd < LeaderHighWatermark;

    public override string ToString() => partition.Name.ToString();
}

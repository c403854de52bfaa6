using Moldau.Broker.Controllers;
using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Specifies up to which offset a fetch may read.</summary>
internal enum FetchIsolation
{
    /// <summary>Up to the high watermark: a <c>read_uncommitted</c> consumer.</summary>
    HighWatermark,

    /// <summary>Up to the last stable offset: a <c>read_committed</c> consumer.</summary>
    LastStable,

    /// <summary>Up to the log end: a follower, or a debugging tool with replica id -2.</summary>
    LogEnd,
}

/// <summary>Represents the sender of a Fetch request.</summary>
/// <param name="ReplicaId">The node id of a follower; -1 for a consumer, -2 for a debugging tool.</param>
/// <param name="Isolation">Up to which offset it may read.</param>
/// <param name="LeaderOnly">Whether only the leader may answer. Consumers may also read from followers since v11 (KIP-392).</param>
/// <param name="Rack">The rack of a consumer that should read from a follower in its rack; null if it should not.</param>
/// <param name="Listener">The name of the listener to which the sender is connected.</param>
/// <param name="BrokerEpoch">The broker epoch of a follower; -1 if it has sent none.</param>
/// <param name="IsRepeated">
/// Whether the request was read before it waited. The leader does not record the follower's progress again: the follower may have restarted
/// meanwhile and have sent a newer request.
/// </param>
/// <param name="Access">Decides which topics the sender may read; null if it may read all.</param>
/// <param name="ById">Whether it sends topic ids instead of names.</param>
internal readonly record struct FetchOrigin(
    int ReplicaId,
    FetchIsolation Isolation,
    bool LeaderOnly = true,
    string? Rack = null,
    string Listener = "",
    long BrokerEpoch = -1,
    bool IsRepeated = false,
    Access? Access = null,
    bool ById = false
)
{
    /// <summary>Gets whether the sender is a broker that replicates the partition.</summary>
    public bool IsFollower => ReplicaId >= 0;

    /// <summary>Gets whether the sender may fail on a response that has a batch and no record. It waits for the next record instead.</summary>
    public bool NeedsRecords { get; init; }
}

/// <summary>
/// Reads the partitions of a Fetch request. The result refers to a region of a log file, and no record is read into memory. Allocates only
/// for aborted transactions.
/// </summary>
internal sealed class FetchReader(PartitionFinder partitions, ReplicationThrottle? throttle = null, LeadershipCheck? leadership = null)
{
    /// <summary>
    /// Reads a partition into <see cref="FetchTarget.Result"/>. The file region of the records stays open until it has been sent or
    /// <see cref="FetchTarget.DropRecords"/> is called.
    /// </summary>
    /// <param name="target">The partition.</param>
    /// <param name="maxBytes">The bytes left for the response. If negative, nothing can be read; as in Kafka, that is an error unless the
    /// fetch offset is at the end.</param>
    /// <param name="atLeastOneBatch">Whether to return the first batch even if it is larger than <paramref name="maxBytes"/>, so that the
    /// client can always make progress.</param>
    /// <param name="origin">The sender of the request.</param>
    public ValueTask ReadAsync(FetchTarget target, int maxBytes, bool atLeastOneBatch, in FetchOrigin origin)
    {
        if (Admit(target, origin, out LeaderEpoch epoch) is not { } partition)
            return ValueTask.CompletedTask;
        long readableEnd = ReadableEnd(partition, origin.Isolation);
        if (origin.Rack is { } rack && PreferredReplica(partition, rack, origin, target.FetchOffset, readableEnd) is { } near)
        {
            target.Result = Succeeded(partition, readableEnd);
            target.Result.PreferredReplica = near;
            return ValueTask.CompletedTask;
        }

        if (target.LastFetchedEpoch >= 0 && HasDiverged(target, partition, readableEnd))
        {
            MarkIfBeyondEnd(target, partition, origin, epoch);
            return ValueTask.CompletedTask;
        }

        if (origin is { IsFollower: true, IsRepeated: false })
            partition.Damage.Fetching(origin.ReplicaId, target.FetchOffset);
        int bytes = Math.Min(maxBytes, target.MaxBytes);
        AbortedLookup aborted = AbortedLookupOf(origin.Isolation);
        var range = new ReadRange(target.FetchOffset, readableEnd, Math.Max(0, bytes), atLeastOneBatch && bytes >= 0, aborted)
        {
            SkipsGaps = origin.Isolation != FetchIsolation.LogEnd,
        };
        var begun = new BegunRead(partition, epoch, readableEnd, HasNegativeSize: bytes < 0);
        ValueTask<PartitionRead> reading = partition.Reader.ReadAsync(range);
        if (!reading.IsCompletedSuccessfully)
            return CompleteAsync(target, origin, begun, reading);
        Complete(target, origin, begun, reading.Result);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Replaces the results that are <see cref="FetchResult.IsBeyondEnd"/> by NOT_LEADER_OR_FOLLOWER, unless their leader epoch is confirmed.
    /// A leader that has been replaced lacks the records that the consumer has read from its successor. The consumer would reset its
    /// position, and commit that.
    /// </summary>
    public async Task ConfirmEndsAsync(FetchPlan plan, bool byId, CancellationToken cancellation)
    {
        if (leadership is null)
            return;
        List<(FetchTarget, IPartition, Task<bool>)> checks = [];
        foreach (FetchTarget target in plan.Targets)
        {
            if (target.Result is { IsBeyondEnd: true, Source: { } partition })
                checks.Add((target, partition, leadership.IsLatestAsync(partition.Name, target.Result.EndEpoch, cancellation)));
        }

        foreach ((FetchTarget target, IPartition partition, Task<bool> check) in checks)
        {
            bool isLatest = await check;
            // A consumer that sends no epoch may take a follower for the leader that it was a moment ago.
            bool isRoleKnown = target.CurrentLeaderEpoch >= 0 || partition.CheckLeader(-1) == ErrorCode.None;
            bool hasEnded = partition.Check(ReplicaUse.Finish).IsRefused;
            if (isLatest && isRoleKnown && !hasEnded)
                continue;
            bool knowsLeader = isLatest || hasEnded || partition.Leadership.Epoch != target.Result.EndEpoch;
            target.Result = FetchResult.Empty(ErrorCode.NotLeaderOrFollower);
            if (knowsLeader)
                AddLeader(target, byId);
        }
    }

    // Returns null, and sets the result, if the sender may not read the partition here.
    private IPartition? Admit(FetchTarget target, in FetchOrigin origin, out LeaderEpoch epoch)
    {
        ErrorCode error = origin.ById
            ? partitions.Find(target.TopicId, target.Partition, out IPartition? partition)
            : partitions.Find(target.Topic!, target.Partition, out partition);
        // Only the first read of a request records the progress of a follower, so a later one does not make up for a change.
        if (!origin.IsRepeated && partition is not null)
            target.Observe(WatchersOf(partition, origin.Isolation));
        if (origin.Access is not null && Check(origin.Access, target, origin.ById, partition) is not ErrorCode.None and var refusal)
            error = refusal;
        epoch = error == ErrorCode.None && !origin.IsFollower ? partition!.Leadership.Epoch : LeaderEpoch.None;
        if (error == ErrorCode.None)
            error = origin.IsFollower
                ? partition!.Replicas.CheckFollower(origin.ReplicaId, target.CurrentLeaderEpoch, out epoch)
                : partition!.CheckLeader(target.CurrentLeaderEpoch, origin.LeaderOnly);
        if (error == ErrorCode.None)
            return partition;
        target.Result = FetchResult.Empty(error);
        if (error is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch)
            AddLeader(target, origin.ById);
        return null;
    }

    private async ValueTask CompleteAsync(FetchTarget target, FetchOrigin origin, BegunRead begun, ValueTask<PartitionRead> reading)
    {
        PartitionRead read = await reading;
        // While the read waited for the disk, another leader may have replaced the records.
        if (Admit(target, origin, out _) is null)
            read.Release();
        else
            Complete(target, origin, begun, read);
        // The second admission has observed the partition again, but has not repeated the read.
        target.Invalidate();
    }

    private void Complete(FetchTarget target, in FetchOrigin origin, in BegunRead begun, in PartitionRead read)
    {
        IPartition partition = begun.Partition;
        bool isCold = read.Error == ErrorCode.OffsetMovedToTieredStorage && !origin.IsFollower;
        if (ErrorOf(target, origin, begun, isCold ? ErrorCode.None : read.Error) is not ErrorCode.None and var error)
        {
            read.Release();
            target.Result = FetchResult.Empty(error);
            target.Result.Source = partition;
            // The follower rebuilds its log from the tier, from this start on (KIP-405). Kafka sends the error in every version.
            if (error == ErrorCode.OffsetMovedToTieredStorage)
                (target.Result.HighWatermark, target.Result.LogStart) = (partition.HighWatermark, read.LogStart);
            if (error == ErrorCode.OffsetOutOfRange)
                MarkIfBeyondEnd(target, partition, origin, begun.Epoch);
            return;
        }

        target.Result = Succeeded(partition, begun.End);
        target.Result.IsCold = isCold && target.FetchOffset < begun.End;
        target.Result.Records = read.Records;
        target.Result.Aborted = read.Aborted;
        // If the first batch did not fit, Available does not include it. With this value FetchWait counts it, so that the fetch does not
        // wait for more, as in Kafka.
        if (read.Records.Length == 0)
            target.Result.CountedTo = target.FetchOffset;
        target.Result.IsLastGap = read.IsLastGap;
        if (read.IsLastGap && origin.NeedsRecords)
            target.DropRecords();
        if (!origin.IsFollower)
            return;
        if (!origin.IsRepeated)
            RecordProgress(target, partition, origin, begun.Epoch, begun.End);
        if (target.Result.Records.Length > 0 && MustWait(partition, origin.ReplicaId))
            Withhold(target);
        if (target.Result.Records.Length > 0)
            partition.Damage.Sent(origin.ReplicaId, target.FetchOffset);
    }

    private static ErrorCode ErrorOf(FetchTarget target, in FetchOrigin origin, in BegunRead begun, ErrorCode error) =>
        error switch
        {
            ErrorCode.None when begun.HasNegativeSize && target.FetchOffset < begun.End => ErrorCode.UnknownServerError,
            // A node that is cut off, or whose metadata log hangs with the disk, does not learn of new leaders. A consumer that has waited
            // for records in vain may find some at another node. Without a successor it comes back, and continues.
            ErrorCode.None
                when origin is { IsFollower: false, IsRepeated: true }
                    && target.FetchOffset >= begun.End
                    && begun.Partition.Replicas.HasOtherReplicas => begun.Partition.Check(ReplicaUse.Poll).Error,
            ErrorCode.CorruptMessage => begun.Partition.Damage.ErrorAt(target.FetchOffset),
            _ => error,
        };

    // A follower that no longer gets the records sends its consumers back to the leader. An error would not do: librdkafka stays with
    // its replica while the leader is the same. A stalled follower may not know that it has left the ISR, and waits first, because the
    // leader may send the consumer back.
    private static BrokerId? PreferredReplica(IPartition partition, string rack, in FetchOrigin origin, long offset, long readableEnd)
    {
        bool isStuck = partition.Check(origin.IsRepeated && offset >= readableEnd ? ReplicaUse.PollNear : ReplicaUse.ReadNear).IsRefused;
        return isStuck && partition.Leading is null && partition.Leadership.Leader is { Value: >= 0 } leader
            ? leader
            : partition.Replicas.FollowerInRack(rack, origin.Listener, offset);
    }

    // Followers name their epoch, and are refused by a leader that has another one.
    private static void MarkIfBeyondEnd(FetchTarget target, IPartition partition, in FetchOrigin origin, LeaderEpoch readIn)
    {
        if (!origin.IsFollower && target.FetchOffset >= partition.LogStartOffset)
            (target.Result.IsBeyondEnd, target.Result.Source, target.Result.EndEpoch) = (true, partition, readIn);
    }

    // An id without a topic is answered as such.
    private ErrorCode Check(Access access, FetchTarget target, bool byId, IPartition? partition)
    {
        string? name =
            partition is not null ? partition.Name.Topic
            : byId ? partitions.NameOf(target.TopicId)
            : target.Topic;
        return name is null ? ErrorCode.None : access.Check(ApiKey.Fetch, ResourceType.Topic, name);
    }

    // A follower that is in sync is never delayed, or the throttle would remove it from the ISR (KIP-73).
    private bool MustWait(IPartition partition, int follower) =>
        throttle is not null && throttle.IsDelayed(partition.Name) && !partition.Replicas.IsInSync(follower);

    // The rest of the result is sent, so that the follower learns the high watermark.
    private static void Withhold(FetchTarget target)
    {
        target.DropRecords();
        target.Result.IsThrottled = true;
    }

    // After the read: a follower that has diverged or is out of range does not have the records below its fetch offset.
    private static void RecordProgress(FetchTarget target, IPartition partition, FetchOrigin origin, LeaderEpoch epoch, long leaderEnd)
    {
        ErrorCode error = partition.Replicas.FollowerFetched(target.AsFollowerFetch(origin, leaderEnd), epoch);
        if (error == ErrorCode.None)
        {
            // The fetch may have committed records.
            target.Result.HighWatermark = partition.HighWatermark;
            return;
        }

        target.DropRecords();
        target.Result = FetchResult.Empty(error);
        target.Result.Source = partition;
    }

    /// <summary>Returns whether a fetch needs the aborted transactions.</summary>
    public static AbortedLookup AbortedLookupOf(FetchIsolation isolation) =>
        isolation == FetchIsolation.LastStable ? AbortedLookup.All : AbortedLookup.None;

    /// <summary>Returns the current end of the readable records.</summary>
    public static long ReadableEnd(IPartition partition, FetchIsolation isolation) =>
        isolation switch
        {
            FetchIsolation.HighWatermark => partition.HighWatermark,
            FetchIsolation.LastStable => partition.LastStableOffset,
            _ => partition.LogEndOffset,
        };

    /// <summary>Returns the watchers that are woken when anything in the result of a read changes.</summary>
    public static Watchers WatchersOf(IPartition partition, FetchIsolation isolation) =>
        isolation == FetchIsolation.LogEnd ? partition.Replicas.FollowerWatchers : partition.Watchers;

    // If the client sends the epoch of its last record, the response tells where its log diverges from this one (KIP-320, KIP-595).
    private static bool HasDiverged(FetchTarget target, IPartition partition, long readableEnd)
    {
        if (
            partition.Reader.EndOffsetForEpoch((LeaderEpoch)target.LastFetchedEpoch) is not { } end
            || target.FetchOffset < partition.LogStartOffset
        )
        {
            target.Result = FetchResult.Empty(ErrorCode.OffsetOutOfRange);
            return true;
        }

        // The client's epoch may have begun among damaged records, and a follower would truncate their last intact copy.
        bool diverges = end.Epoch < target.LastFetchedEpoch || end.StartOffset < target.FetchOffset;
        long common = Math.Min(end.StartOffset, target.FetchOffset);
        if (partition.Damage.AwaitsEpochAt(common - 1) || (diverges && partition.Damage.AwaitsRepairAt(common)))
        {
            target.Result = FetchResult.Empty(ErrorCode.KafkaStorageError);
            return true;
        }

        if (!diverges)
            return false;
        target.Result = Succeeded(partition, readableEnd);
        target.Result.DivergingEpoch = end.Epoch;
        target.Result.DivergingEndOffset = end.StartOffset;
        return true;
    }

    private static FetchResult Succeeded(IPartition partition, long readableEnd) =>
        FetchResult.Empty(ErrorCode.None) with
        {
            Source = partition,
            HighWatermark = partition.HighWatermark,
            LastStableOffset = partition.LastStableOffset,
            LogStart = partition.LogStartOffset,
            CountedTo = readableEnd,
        };

    // A client with outdated metadata gets the current leader (KIP-951).
    private void AddLeader(FetchTarget target, bool byId)
    {
        (BrokerId leader, LeaderEpoch epoch) = byId
            ? partitions.LeaderOf(target.TopicId, target.Partition)
            : partitions.LeaderOf(target.Topic!, target.Partition);
        target.Result.LeaderId = leader;
        target.Result.LeaderEpoch = epoch;
    }

    // What was known when a read began: the leader epoch, and the end of the readable records.
    private readonly record struct BegunRead(IPartition Partition, LeaderEpoch Epoch, long End, bool HasNegativeSize);
}

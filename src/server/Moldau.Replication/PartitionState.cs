using Moldau.Protocol;

namespace Moldau.Replication;

/// <summary>
/// The state of a partition on this replica: leader, epochs, in-sync replicas, and the high watermark that follows from them. Records below
/// the high watermark are committed and visible to consumers. Not thread-safe, and without IO. Times are milliseconds of a monotonic clock.
/// </summary>
/// <remarks>
/// The high watermark is the minimum position of the in-sync replicas, and never decreases while this replica leads. It does not advance
/// while fewer than <c>min.insync.replicas</c> are in sync. The position of the leader is its flushed offset, unless the node relies on the
/// page cache; the position of a follower is the offset from which it fetches.
/// </remarks>
/// <param name="self">Id of this node.</param>
/// <param name="countsFlushedOnly">Whether only flushed records of this node count for the high watermark
/// (<c>moldau.durability=fsync</c>).</param>
/// <param name="brokers">The status of the other brokers.</param>
/// <param name="lagMs"><c>replica.lag.time.max.ms</c>: how long a follower may be behind before it is removed from the ISR.</param>
public sealed class PartitionState(BrokerId self, bool countsFlushedOnly, IBrokerStates brokers, long lagMs)
{
    private readonly InSyncReplicas inSync = new(self, brokers, lagMs);

    // The last epoch in which this replica has reached the high watermark of its leader.
    private int? caughtUpIn;

    // The offset after the last record that this leader has acknowledged without waiting for its commit.
    private Offset acknowledgedEarly = Offset.None;
    private HandOver? handOver;

    /// <summary>Gets the leader; <see cref="BrokerId.None"/> if the partition is offline.</summary>
    public BrokerId Leader { get; private set; } = BrokerId.None;

    /// <summary>Gets the epoch of the leader.</summary>
    public LeaderEpoch LeaderEpoch { get; private set; } = LeaderEpoch.None;

    /// <summary>
    /// Gets the first epoch of this node's uninterrupted leadership, if it leads. What it has appended since then is still in its log.
    /// </summary>
    public LeaderEpoch LeadingSince { get; private set; } = LeaderEpoch.None;

    /// <summary>
    /// Gets the leader epoch from which on this replica has been in the ISR without a restart, so that it has every record that was
    /// committed in these epochs; the maximum if it is not in the ISR.
    /// </summary>
    public int InSyncSince { get; private set; } = int.MaxValue;

    /// <summary>Gets the partition epoch, which increases with every change that the controller makes to the partition.</summary>
    public int PartitionEpoch { get; private set; } = -1;

    /// <summary>Gets the replicas in order of preference.</summary>
    public IReadOnlyList<BrokerId> Replicas { get; private set; } = [];

    /// <summary>Gets the in-sync replicas that the controller has committed.</summary>
    public IReadOnlyList<BrokerId> Isr => inSync.Committed;

    /// <summary>Gets whether an assigned replica is not in the committed ISR.</summary>
    public bool HasReplicaOutOfSync => Isr.Count < Replicas.Count;

    /// <summary>Gets whether this node is the leader.</summary>
    public bool IsLeader => Leader == self;

    /// <summary>Gets whether this node is the leader and there are other replicas. Without them, nothing depends on the time.</summary>
    public bool HasFollowers => inSync.HasFollowers;

    /// <summary>
    /// Gets whether an Apache Kafka broker may become the leader. It recognises only the last five batches of an idempotent producer, and
    /// only the last one after a restart. If more of them were in the log without an answer, it would refuse them for good when they are
    /// repeated, or the producer would write them twice. So no more than one request of a connection may be there, as with a leader of
    /// Apache Kafka.
    /// </summary>
    public bool HasKafkaReplica { get; private set; }

    /// <summary>Gets the end of the log on this node.</summary>
    public Offset LogEnd { get; private set; }

    /// <summary>Gets the offset below which the log of this node is durable.</summary>
    public Offset Flushed { get; private set; }

    /// <summary>Gets the offset below which records are committed.</summary>
    public Offset HighWatermark { get; private set; }

    /// <summary>Gets the end of the log at the beginning of the leader epoch, if this node leads.</summary>
    public Offset EpochStart { get; private set; }

    /// <summary>Gets <c>min.insync.replicas</c> of the topic.</summary>
    public int MinInSyncReplicas { get; private set; } = 1;

    /// <summary>Gets or sets whether a reassignment removes this replica, so that the next member of the ISR may end its leadership.</summary>
    public bool IsBeingRemoved { get; set; }

    /// <summary>Sets the offsets of a log that was opened. The high watermark of the checkpoint is limited to the log.</summary>
    public void LogOpened(Offset logStart, Offset logEnd, Offset flushed, Offset checkpointedHighWatermark)
    {
        Invariant.That(!IsLeader && logStart <= logEnd && flushed <= logEnd);
        LogEnd = logEnd;
        Flushed = flushed;
        HighWatermark =
            checkpointedHighWatermark < logStart ? logStart
            : checkpointedHighWatermark > logEnd ? logEnd
            : checkpointedHighWatermark;
    }

    /// <summary>
    /// Called before a change that begins a leader epoch, with the end of the log. No append or truncation of an earlier epoch can change
    /// it any more, and their calls of <see cref="Appended"/> and <see cref="Truncated"/> may still be missing.
    /// </summary>
    public void EpochBegins(Offset logEnd, long nowMs)
    {
        if (IsLeader)
            Appended(logEnd, nowMs);
        else
            Truncated(logEnd);
    }

    /// <summary>
    /// Applies a change by the controller. Ignores older partition epochs. Returns whether the high watermark has advanced.
    /// </summary>
    public bool Apply(
        BrokerId leader,
        LeaderEpoch leaderEpoch,
        int partitionEpoch,
        IReadOnlyList<BrokerId> replicas,
        IReadOnlyList<BrokerId> isr,
        long nowMs
    )
    {
        if (partitionEpoch < PartitionEpoch)
            return false;
        Invariant.That(leaderEpoch >= LeaderEpoch);
        bool isNewEpoch = leaderEpoch != LeaderEpoch,
            isNewer = partitionEpoch != PartitionEpoch;
        if (!IsLeader)
            (LeadingSince, acknowledgedEarly, handOver) = (leaderEpoch, Offset.None, null);
        if (!isr.Contains(self))
            InSyncSince = int.MaxValue;
        else if (InSyncSince == int.MaxValue)
            InSyncSince = EntryEpoch(leader, leaderEpoch);
        (Leader, LeaderEpoch, PartitionEpoch, Replicas) = (leader, leaderEpoch, partitionEpoch, replicas);
        FindKafkaReplicas();
        if (isNewEpoch)
            EpochStart = LogEnd;
        if (IsLeader)
            inSync.Lead(replicas, isr, isNewEpoch, isNewer, nowMs);
        else
            inSync.Follow(isr);
        return Advance(nowMs);
    }

    /// <summary>Called after <see cref="Apply"/> if this replica has won an unclean election. It may have missed leaving the ISR.</summary>
    public void ElectedUnclean() => InSyncSince = LeaderEpoch.Value;

    /// <summary>
    /// Sets the replicas that may not join the ISR, because they are in lost log directories or demoted. Called after <see cref="Apply"/>.
    /// Outside the ISR, the high watermark does not wait for them, although they may have caught up. Returns whether it has advanced.
    /// </summary>
    public bool SetExcluded(IReadOnlyCollection<BrokerId> replicas, long nowMs)
    {
        inSync.SetExcluded(replicas);
        return Advance(nowMs);
    }

    /// <summary>Sets <c>min.insync.replicas</c> of the topic. Returns whether the high watermark has advanced.</summary>
    public bool Require(int minInSyncReplicas, long nowMs)
    {
        MinInSyncReplicas = minInSyncReplicas;
        return Advance(nowMs);
    }

    /// <summary>Called when the log has grown to <paramref name="end"/>. Returns whether the high watermark has advanced.</summary>
    public bool Appended(Offset end, long nowMs)
    {
        if (end > LogEnd)
        {
            LogEnd = end;
            inSync.LogGrew();
        }

        return Advance(nowMs);
    }

    /// <summary>Called when the log is durable below <paramref name="offset"/>. Returns whether the high watermark has advanced.</summary>
    public bool FlushedTo(Offset offset, long nowMs)
    {
        Invariant.That(offset <= LogEnd);
        if (offset > Flushed)
            Flushed = offset;
        return Advance(nowMs);
    }

    /// <summary>Returns the high watermark after a flush of everything appended so far, if no other replica makes progress.</summary>
    public Offset HighWatermarkAfterFlush(long nowMs)
    {
        if (!CanAdvance)
            return HighWatermark;
        Offset lowest = inSync.Lowest(LogEnd, LogEnd, nowMs);
        return lowest > HighWatermark ? lowest : HighWatermark;
    }

    /// <summary>
    /// Returns whether a node may fetch as a follower. Returns UNKNOWN_LEADER_EPOCH if it is not a replica but knows the leader epoch,
    /// since this node may not have learned of a reassignment yet, and NOT_LEADER_OR_FOLLOWER if it is not a replica and did not send an
    /// epoch.
    /// </summary>
    public ErrorCode CheckFollower(BrokerId follower, int clientEpoch)
    {
        ErrorCode error = CheckLeader(clientEpoch);
        if (error != ErrorCode.None || inSync.Find(follower) is not null)
            return error;
        return clientEpoch >= 0 ? ErrorCode.UnknownLeaderEpoch : ErrorCode.NotLeaderOrFollower;
    }

    /// <summary>
    /// Records the fetch of a follower and proposes it for the ISR if it has reached the high watermark and the start of the leader epoch.
    /// Returns NOT_LEADER_OR_FOLLOWER for a fetch from another leader epoch, or from before the follower's restart (KIP-903): the follower
    /// may have lost records since.
    /// </summary>
    public FollowerFetchResult FollowerFetched(in FollowerFetch fetch, LeaderEpoch leaderEpoch, long nowMs)
    {
        if (!IsLeader || leaderEpoch != LeaderEpoch || inSync.Find(fetch.Follower) is not { } follower)
            return FollowerFetchResult.Refused;
        if (fetch.BrokerEpoch != -1 && brokers.StatusOf(fetch.Follower) is { IsAlive: true } status && status.Epoch > fetch.BrokerEpoch)
            return FollowerFetchResult.Refused;
        bool hasNewLogStart = fetch.LogStart != follower.LogStart;
        bool hasEndedIdle = follower.Idle is not null && !follower.IsRepeatedBy(fetch);
        follower.Fetched(fetch, nowMs);
        bool mayJoin = !follower.IsInSync && fetch.Offset >= HighWatermark && fetch.Offset >= EpochStart;
        if (mayJoin && IsBeingRemoved && !follower.IsExcluded)
            mayJoin = PrepareHandOver(inSync.Lowest(fetch.Offset, LogEnd, nowMs), mayBeUnreadable: false, nowMs);
        IsrChange? change = mayJoin ? inSync.Add(follower, LeaderEpoch, PartitionEpoch) : null;
        return new FollowerFetchResult(ErrorCode.None, Advance(nowMs), hasNewLogStart, hasEndedIdle, change);
    }

    /// <summary>
    /// Lets a session repeat a follower's last fetch without further calls of <see cref="FollowerFetched"/>, until the log grows. Returns
    /// false if such a call could change more than the time at which the follower was caught up: records are uncommitted or missing there,
    /// or it may yet join the ISR.
    /// </summary>
    /// <param name="fetch">The fetch.</param>
    /// <param name="idle">The session's repetitions of it.</param>
    /// <param name="hasReplaced">
    /// Whether another session has repeated it until now, which has to read the partition again. That one may be the follower's current
    /// session: a request on a closed connection can end after its successor.
    /// </param>
    public bool TryBeginIdle(in FollowerFetch fetch, IIdleFetch idle, out bool hasReplaced)
    {
        hasReplaced = false;
        if (inSync.Find(fetch.Follower) is not { } follower || !follower.IsRepeatedBy(fetch))
            return false;
        if (fetch.Offset != LogEnd || HighWatermark != LogEnd)
            return false;
        if (!follower.IsExcluded && !Isr.Contains(follower.Id))
            return false;
        hasReplaced = follower.Idle is { } other && other != idle;
        follower.BeginIdle(idle);
        return true;
    }

    /// <summary>
    /// Called when the status of other brokers has changed, and periodically. The high watermark may have waited for a replica outside the
    /// ISR that can no longer join it. Returns whether the high watermark has advanced.
    /// </summary>
    public bool FollowersReviewed(long nowMs)
    {
        FindKafkaReplicas();
        return Advance(nowMs);
    }

    /// <summary>
    /// Proposes an ISR without the followers that have not caught up for <c>replica.lag.time.max.ms</c>. Returns null if there are none, or
    /// if a change is pending.
    /// </summary>
    public IsrChange? RemoveLagging(long nowMs) => IsLeader ? inSync.RemoveLagging(LogEnd, nowMs, LeaderEpoch, PartitionEpoch) : null;

    /// <summary>
    /// Called when the controller has committed a change of the ISR. Ignored if the change is no longer pending. Returns whether the high
    /// watermark has advanced. Replicas leave the ISR only with the metadata log: the answer can overtake a higher
    /// <c>min.insync.replicas</c>, and the leader would commit records that the replicas do not have, although the controller takes them
    /// for eligible (KIP-966).
    /// </summary>
    public bool IsrAccepted(IsrChange change, LeaderEpoch leaderEpoch, int partitionEpoch, IReadOnlyList<BrokerId> isr, long nowMs)
    {
        if (inSync.Pending != change || leaderEpoch != LeaderEpoch || partitionEpoch < PartitionEpoch)
            return false;
        if (change.Removed.Count > 0 && partitionEpoch > PartitionEpoch)
            return false;
        PartitionEpoch = partitionEpoch;
        inSync.Accept(isr);
        return Advance(nowMs);
    }

    /// <summary>Called when the controller has refused a change of the ISR. Returns whether to request it again.</summary>
    public bool IsrRefused(IsrChange change, ErrorCode error)
    {
        if (inSync.Pending != change)
            return false;
        switch (error)
        {
            // Only with these errors the partition epoch was right and the change was certainly not applied, by any controller.
            case ErrorCode.OperationNotAttempted or ErrorCode.IneligibleReplica:
                inSync.Revert();
                return false;

            // The change may have been applied by a request whose answer was lost. It remains pending until the metadata log tells.
            case ErrorCode.UnknownTopicOrPartition
            or ErrorCode.UnknownTopicId
            or ErrorCode.FencedLeaderEpoch
            or ErrorCode.InvalidUpdateVersion
            or ErrorCode.InvalidRequest
            or ErrorCode.NewLeaderElected:
                return false;

            default:
                return true;
        }
    }

    /// <summary>
    /// Returns the follower from which a consumer in a rack should read an offset (KIP-392); null if it should read from this leader,
    /// because it is in the same rack or no follower there is suitable for a client of the listener.
    /// </summary>
    public BrokerId? FollowerInRack(string rack, string listener, Offset offset) =>
        IsLeader && brokers.StatusOf(self).Rack != rack ? inSync.InRack(rack, listener, offset) : null;

    /// <summary>
    /// Gets whether the high watermark has reached the start of the leader epoch. Before that, a new leader does not know which records of
    /// its predecessor are committed, and its high watermark may be below the one that clients have seen.
    /// </summary>
    public bool HasCommittedEpochStart => !IsLeader || HighWatermark >= EpochStart;

    /// <summary>Returns whether this node leads, and a follower has lately fetched all that it had.</summary>
    public bool KeepsUp(BrokerId follower, long nowMs, long withinMs) => inSync.Find(follower)?.LastCaughtUpMs >= nowMs - withinMs;

    /// <summary>Returns whether writes with <c>acks=1</c> wait for the followers, because this leader is about to be replaced.</summary>
    public bool IsHandingOver(long nowMs) => handOver?.Lasts(nowMs) == true;

    /// <summary>Returns whether the records below an offset may be acknowledged with <c>acks=1</c> now, and notes that they are.</summary>
    public bool TryAcknowledgeEarly(Offset end, long nowMs)
    {
        if (IsHandingOver(nowMs) && end > HighWatermark && end > inSync.Lowest(end, LogEnd, nowMs))
            return false;
        if (end > acknowledgedEarly)
            acknowledgedEarly = end;
        return true;
    }

    /// <summary>
    /// Begins or continues a hand-over. Returns whether the leadership may move: the followers have all acknowledged records, or their
    /// time is up.
    /// </summary>
    public bool PrepareHandOver(bool mayBeUnreadable, long nowMs) =>
        !HasFollowers || PrepareHandOver(inSync.Lowest(LogEnd, LogEnd, nowMs), mayBeUnreadable, nowMs);

    /// <summary>Returns, once, the acknowledged offsets that the successor of this leader has not confirmed; null if there are none.</summary>
    public (Offset From, Offset To)? TakeUnreplicated(BrokerId successor)
    {
        if (inSync.Find(successor) is not { } follower)
            return null;
        Offset from = follower.LogEnd > HighWatermark ? follower.LogEnd : HighWatermark,
            to = acknowledgedEarly;
        acknowledgedEarly = Offset.None;
        return from < to ? (from, to) : null;
    }

    /// <summary>Returns the lowest log start of the live replicas.</summary>
    public Offset LowestLogStart(Offset ownLogStart) => inSync.LowestLogStart(ownLogStart);

    /// <summary>
    /// Sets the end of a follower's log, which it may have truncated because it diverged. Limits the other offsets to the log.
    /// </summary>
    public void Truncated(Offset end)
    {
        Invariant.That(!IsLeader);
        LogEnd = end;
        if (Flushed > end)
            Flushed = end;
        if (HighWatermark > end)
            HighWatermark = end;
    }

    /// <summary>Sets the high watermark of a follower to that of the leader. Returns whether it has advanced.</summary>
    public bool LeaderHighWatermark(Offset offset)
    {
        Invariant.That(!IsLeader);
        if (offset <= LogEnd)
            caughtUpIn = LeaderEpoch.Value;
        if (offset <= LogEnd && InSyncSince < int.MaxValue)
            InSyncSince = Math.Min(InSyncSince, LeaderEpoch.Value);
        Offset seen = offset < LogEnd ? offset : LogEnd;
        if (seen <= HighWatermark)
            return false;
        HighWatermark = seen;
        return true;
    }

    /// <summary>
    /// Compares a client's leader epoch with the current one (KIP-320). Returns <see cref="ErrorCode.FencedLeaderEpoch"/> for an older
    /// epoch and <see cref="ErrorCode.UnknownLeaderEpoch"/> for a newer one; -1 skips the comparison. Then returns an error if this node is
    /// not the leader, unless <paramref name="leaderOnly"/> is false.
    /// </summary>
    public ErrorCode CheckLeader(int clientEpoch, bool leaderOnly = true)
    {
        if (clientEpoch != -1 && clientEpoch < LeaderEpoch)
            return ErrorCode.FencedLeaderEpoch;
        if (clientEpoch >= 0 && clientEpoch > LeaderEpoch)
            return ErrorCode.UnknownLeaderEpoch;
        return leaderOnly && !IsLeader ? ErrorCode.NotLeaderOrFollower : ErrorCode.None;
    }

    /// <summary>
    /// Gets whether enough replicas are in sync for a write with <c>acks=all</c>: at least <c>min.insync.replicas</c>, or all replicas
    /// if there are fewer.
    /// </summary>
    public bool HasEnoughInSync => Isr.Count >= Math.Min(MinInSyncReplicas, Replicas.Count);

    /// <summary>
    /// Returns the followers of the maximal ISR, which are the only possible successors in a clean election. Null if this node does not
    /// lead, or has too few replicas in sync: replicas outside the ISR are eligible then (KIP-966).
    /// </summary>
    public BrokerId[]? InSyncFollowers() => CanAdvance ? [.. Replicas.Where(id => inSync.Find(id) is { IsInSync: true })] : null;

    /// <summary>
    /// Gets whether a write with <c>acks=all</c> that is committed may be confirmed. Replicas that are about to join the ISR count, as in
    /// Kafka.
    /// </summary>
    public bool HasEnoughAfterAppend => inSync.MaximalCount >= Math.Min(MinInSyncReplicas, Replicas.Count);

    // With too few replicas in sync, a record could be lost with the leader although consumers have read it.
    private bool CanAdvance => IsLeader && HasEnoughInSync;

    // The change that adds a replica may end a reassignment, and with it the epoch. A follower that starts in the ISR may have lost the end
    // of the current epoch while it was down.
    private int EntryEpoch(BrokerId leader, LeaderEpoch next) =>
        caughtUpIn == LeaderEpoch.Value ? LeaderEpoch.Value
        : PartitionEpoch < 0 && leader != self ? next.Value + 1
        : next.Value;

    private bool PrepareHandOver(Offset replicated, bool mayBeUnreadable, long nowMs)
    {
        if (!IsHandingOver(nowMs))
            handOver = new HandOver(nowMs);
        return handOver!.Continue(replicated, mayBeUnreadable, nowMs)
            || acknowledgedEarly <= replicated
            || acknowledgedEarly <= HighWatermark;
    }

    private void FindKafkaReplicas() => HasKafkaReplica = Replicas.Any(id => id != self && brokers.IsKafka(id));

    private bool Advance(long nowMs)
    {
        if (!CanAdvance)
            return false;
        Offset lowest = inSync.Lowest(countsFlushedOnly ? Flushed : LogEnd, LogEnd, nowMs);
        if (lowest <= HighWatermark)
            return false;
        HighWatermark = lowest;
        return true;
    }
}

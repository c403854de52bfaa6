using System.Collections.Immutable;
using Moldau.Broker.Scheduling;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Directories;
using static Moldau.Replication.ReplicaCondition;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Represents a replica on this node, and applies the changes of its metadata and the events of its log. Writing, reading, leading
/// followers and following a leader each have a class. Thread-safe. Requests see it as an <see cref="IPartition"/>.
/// </summary>
internal sealed class HostedPartition : IPartition
{
    private readonly GuardedState shared;
    private readonly PartitionState state;
    private readonly ReplicationServices replication;
    private readonly BrokerId self;

    private volatile bool isGone;

    public HostedPartition(
        TopicPartition name,
        Uuid topicId,
        PartitionLog log,
        BrokerId self,
        bool countsFlushedOnly,
        ReplicationServices? replication = null
    )
    {
        Name = name;
        TopicId = topicId;
        Log = log;
        Damage = new ReplicaDamage(log);
        this.self = self;
        this.replication = replication ?? ReplicationServices.None;
        state = new PartitionState(self, countsFlushedOnly, this.replication.Brokers, this.replication.LagMs);
        shared = new GuardedState(state, log, this.replication);
        Writer = new PartitionWriter(this, shared);
        Reader = new PartitionReader(this);
        Replicas = new PartitionReplicas(this, shared, this.replication);
        Follower = new PartitionFollower(this, shared, self);
        Succession = new PartitionSuccession(this, shared, this.replication.HandOver);
    }

    public TopicPartition Name { get; }

    public Uuid TopicId { get; }

    public PartitionLog Log { get; }

    public PartitionWriter Writer { get; }

    public PartitionReader Reader { get; }

    public PartitionReplicas Replicas { get; }

    public PartitionSuccession Succession { get; }

    /// <summary>Gets the part that changes the log for another leader.</summary>
    public PartitionFollower Follower { get; }

    /// <summary>Gets the metadata that were applied last; null before the first.</summary>
    public PartitionRegistration? Applied { get; private set; }

    /// <summary>Gets or sets the records in the tier; null if the topic has none, or this node has no store.</summary>
    public IRemotePart? Remote
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public PartitionTraffic Traffic { get; } = new();

    public ReplicaDamage Damage { get; }

    /// <summary>Gets whether the log is a new one, created because the directory of the replica is gone.</summary>
    public bool IsReplacement { get; init; }

    /// <summary>Gets the mark of a log that has come back with a volume; null for other logs, and once the mark is removed.</summary>
    public ReplicaMark? ReturnMark
    {
        get => field is { IsSet: true } ? field : null;
        init;
    }

    /// <inheritdoc cref="LogStore.Uncompared"/>
    public MarkedReplicas? Uncompared { get; init; }

    /// <summary>Gets whether the log may be of another history than the other replicas.</summary>
    public bool IsHistoryUnknown => Uncompared?.Find(TopicId, Name.Partition) is not null;

    /// <summary>Gets or sets the offset from which this run knows the records to be kept elsewhere.</summary>
    public long KeptFrom { get; set; } = long.MaxValue;

    /// <summary>Gets whether only the schema registry may produce.</summary>
    public bool IsOfRegistry { get; init; }

    public LogConfig Config => Log.Config;

    /// <summary>Gets whether the directory of the log <see cref="HasStalled"/>.</summary>
    public bool IsStalled => HasStalled(Log.Directory);

    public object Disk => Log.Directory;

    public long LogStartOffset => Log.LogStartOffset;

    public long SizeInBytes => Log.SizeInBytes;

    public long LogEndOffset => Log.LogEndOffset;

    public Watchers Watchers { get; } = new();

    /// <summary>Gets whether the replica was removed from this node, which ends its background work.</summary>
    public bool IsGone => isGone;

    public long HighWatermark => shared.HighWatermark;

    public long LastStableOffset => Math.Min(HighWatermark, Log.LastStableOffset);

    public (BrokerId Leader, LeaderEpoch Epoch) Leadership
    {
        get
        {
            lock (shared.Gate)
                return (state.Leader, state.LeaderEpoch);
        }
    }

    public (LeaderEpoch Epoch, int InSyncSince)? Leading
    {
        get
        {
            lock (shared.Gate)
                return state.IsLeader ? (state.LeaderEpoch, state.InSyncSince) : null;
        }
    }

    /// <summary>Returns whether the flushes of a directory have stalled for long enough that the controller may demote it.</summary>
    public static bool HasStalled(LogDirectory directory) => directory.StalledFor.TotalMilliseconds >= DirectoryStall.LimitMinMs;

    // The detectors' facts. Only those that the use depends on are read, because Produce and Fetch ask for each partition.
    public ReplicaVerdict Check(ReplicaUse use, ReadOnlySpan<byte> batch = default, string? transactionalId = null)
    {
        WriteMode mode = Asks(Mirrored | Sealed) ? Config.WriteMode : WriteMode.Clients;
        return ReplicaRules.Decide(
            use,
            (isGone ? Gone : None)
                | (Asks(Offline) && Log.Directory.IsOffline ? Offline : None)
                | (Asks(NotLeader) && shared.LeadingEpoch < 0 ? NotLeader : None)
                | (Asks(Replaced) && Succession.Successor is not null ? Replaced : None)
                | (Asks(Doubtful) && Applied is { } known && replication.Peers is { } peers ? peers.DoubtsAbout(known) : None)
                | (Asks(Suspended) && Applied?.DirectoryOf(self) == Uuid.LostDirectory ? Suspended : None)
                | (Asks(OutOfSync) && Applied?.Isr.Contains(self) == false ? OutOfSync : None)
                | (Asks(Stalled) && IsStalled ? Stalled : None)
                | (Asks(Hanging) && Log.Directory.IsHanging ? Hanging : None)
                | (Asks(Blocked) && Log.IsBlocked ? Blocked : None)
                | (mode == WriteMode.Mirror ? Mirrored : None)
                | (mode == WriteMode.Sealed ? Sealed : None)
                | (Asks(Reserved) && IsOfRegistry && !RegistryTopic.IsOwn(batch, transactionalId) ? Reserved : None)
                | (Asks(Damaged) && Damage.MustWait(batch) ? Damaged : None)
        );

        bool Asks(ReplicaCondition conditions) => ((ReplicaCondition)use & conditions) != None;
    }

    public ErrorCode CheckLeader(int clientEpoch, bool leaderOnly = true)
    {
        lock (shared.Gate)
            return state.CheckLeader(clientEpoch, leaderOnly);
    }

    /// <summary>Gets whether this replica could be elected, as far as its metadata tell.</summary>
    public bool IsCandidate => Applied?.IsCandidate(self) != false;

    /// <summary>Gets whether a reassignment is adding this replica to a partition that lacks no other, and takes writes without it.</summary>
    public bool CanJoinLater =>
        Applied is { } known
        && known.AddingReplicas.Contains(self)
        && known.Isr.Length >= Replicas.MinInSyncReplicas
        && known.Replicas.All(id => known.Isr.Contains(id) || known.AddingReplicas.Contains(id));

    public bool HasCommittedEpochStart
    {
        get
        {
            lock (shared.Gate)
                return state.HasCommittedEpochStart;
        }
    }

    public MemoryBudget Memory => Log.Directory.Memory;

    public Task RunBlockingAsync(DirectoryThreads threads, Action work) => threads.RunAsync(Log.Directory.Path, work);

    public long HighWatermarkAfterFlush
    {
        get
        {
            lock (shared.Gate)
                return state.HighWatermarkAfterFlush(shared.NowMs);
        }
    }

    /// <summary>
    /// Applies a change of the partition's metadata and wakes the waiting requests, because the leader may have changed. Returns false,
    /// without an effect, if the disk hangs within a write of the log.
    /// </summary>
    public bool Apply(PartitionRegistration registration)
    {
        bool mustFlush = false;
        lock (shared.Gate)
        {
            if (registration.PartitionEpoch < state.PartitionEpoch)
                return true;
            var epoch = new LeaderEpoch(registration.LeaderEpoch);
            bool isNewEpoch = epoch != state.LeaderEpoch;
            long nowMs = replication.NowMs;
            // From here on the log refuses what belongs to the previous epoch, so that the new one starts at the log end.
            if (isNewEpoch)
            {
                if (!Log.TryBeginEpoch(epoch, out Offset end))
                    return false;
                state.EpochBegins(end, nowMs);
                Succession.ReportUnreplicated(registration.Leader);
            }

            Follower.MetadataChanging(registration);
            BrokerId[] replicas = IdsOf(registration.Replicas, state.Replicas);
            state.Apply(
                new BrokerId(registration.Leader),
                epoch,
                registration.PartitionEpoch,
                replicas,
                IdsOf(registration.Isr, replicas),
                nowMs
            );
            Applied = registration;
            state.IsBeingRemoved = registration.RemovingReplicas.Contains(self);
            Replicas.ExcludeReplicas(nowMs);
            Log.HasReplicaOutOfSync = state.HasReplicaOutOfSync;
            Log.IsFollower = !state.IsLeader && Replicas.HasOtherReplicas;
            if (isNewEpoch && state.IsLeader)
            {
                Log.AssignEpoch(epoch);
                bool isUnclean = registration.RecoveryState == LeaderRecoveryState.Recovering;
                if (isUnclean)
                    state.ElectedUnclean();
                // Only the stored epoch of an unclean election tells a later start that the log is no older copy.
                mustFlush = Log.FlushOnAppend && (state.Flushed < state.LogEnd || isUnclean);
            }

            shared.Publish();
        }

        // The high watermark of the new leader depends on the flush, and an interrupted truncation may have lowered the flushed offset.
        if (mustFlush)
            Log.RequestFlush();
        WakeAll();
        return true;
    }

    /// <summary>Called after an append. Advances the high watermark if it does not depend on flushes.</summary>
    public void Appended()
    {
        bool hasAdvanced;
        lock (shared.Gate)
            hasAdvanced = (state.Appended(Log.LogEndOffset, shared.NowMs) | shared.IsLogBehind) && shared.Publish();
        if (hasAdvanced)
            Watchers.Wake();
        Replicas.FollowerWatchers.Wake();
    }

    /// <summary>Called after a flush. Advances the high watermark if it depends on flushes.</summary>
    public void Flushed()
    {
        bool hasAdvanced;
        lock (shared.Gate)
        {
            // Read before the log end: otherwise another append and flush in between could make the flushed offset larger than the log end.
            Offset flushed = Log.FlushedOffset;
            long nowMs = shared.NowMs;
            // The flush may include an append for which Appended has not been called yet.
            hasAdvanced = state.Appended(Log.LogEndOffset, nowMs);
            // A truncation may have shortened the log since the offset was read.
            hasAdvanced = (state.FlushedTo(flushed < state.LogEnd ? flushed : state.LogEnd, nowMs) | hasAdvanced) && shared.Publish();
        }

        if (hasAdvanced)
            Watchers.Wake();
    }

    /// <summary>Marks the partition as removed from this node and wakes the waiting requests.</summary>
    public void Retire()
    {
        isGone = true;
        WakeAll();
    }

    /// <summary>Wakes all waiting requests and idle sessions, after a change of anything but the log end and the high watermark.</summary>
    public void WakeAll()
    {
        Watchers.Wake();
        Replicas.FollowerWatchers.Wake();
    }

    // Most changes keep the replicas, and most ISRs have them all: one array then serves for both.
    private static BrokerId[] IdsOf(ImmutableArray<int> ids, IReadOnlyList<BrokerId> likely)
    {
        BrokerId[] all = [.. ids.Select(static id => new BrokerId(id))];
        return likely is BrokerId[] known && known.AsSpan().SequenceEqual(all) ? known : all;
    }
}

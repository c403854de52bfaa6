using System.Collections.Immutable;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Image;

/// <summary>Specifies whether the leader of a partition has recovered from an unclean election.</summary>
public enum LeaderRecoveryState : sbyte
{
    Recovered = 0,
    Recovering = 1,
}

/// <summary>Represents the state of a partition in the metadata log: replicas, leader, ISR and epochs. Immutable.</summary>
public sealed record PartitionRegistration
{
    /// <summary>The value of <see cref="Leader"/> if there is none.</summary>
    public const int NoLeader = -1;

    /// <summary>The value in a PartitionChangeRecord that leaves leader and leader epoch unchanged.</summary>
    public const int NoLeaderChange = -2;

    /// <summary>Gets the brokers that hold a replica. The first is the preferred leader.</summary>
    public required ImmutableArray<int> Replicas { get; init; }

    /// <summary>Gets the log directory of each replica, in the same order.</summary>
    public required ImmutableArray<Uuid> Directories { get; init; }

    /// <summary>Gets the replicas that are in sync with the leader.</summary>
    public required ImmutableArray<int> Isr { get; init; }

    /// <summary>Gets the replicas that are removed when the current reassignment is complete.</summary>
    public ImmutableArray<int> RemovingReplicas { get; init; } = [];

    /// <summary>Gets the replicas that the current reassignment has added.</summary>
    public ImmutableArray<int> AddingReplicas { get; init; } = [];

    /// <summary>Gets the replicas outside the ISR that have all records up to the high watermark (KIP-966).</summary>
    public ImmutableArray<int> Elr { get; init; } = [];

    /// <summary>
    /// Gets the last leader while the partition has none. If its log is lost, several replicas in the order in which an unclean election
    /// prefers them. Controllers of Kafka may also store former ELR members here.
    /// </summary>
    public ImmutableArray<int> LastKnownElr { get; init; } = [];

    /// <summary>Gets the leader, or <see cref="NoLeader"/>.</summary>
    public required int Leader { get; init; }

    /// <summary>Gets whether the leader is still recovering from an unclean election.</summary>
    public LeaderRecoveryState RecoveryState { get; init; }

    /// <summary>Gets the leader epoch, which increases with each new leader.</summary>
    public required int LeaderEpoch { get; init; }

    /// <summary>Gets the partition epoch, which increases with each change.</summary>
    public required int PartitionEpoch { get; init; }

    /// <summary>Gets whether the partition has a leader.</summary>
    public bool HasLeader => Leader != NoLeader;

    /// <summary>Gets the preferred leader.</summary>
    public int PreferredReplica => Replicas.IsEmpty ? NoLeader : Replicas[0];

    /// <summary>Gets whether the preferred replica is the leader.</summary>
    public bool HasPreferredLeader => Leader == PreferredReplica;

    /// <summary>Gets whether a reassignment is in progress.</summary>
    public bool IsReassigning => !RemovingReplicas.IsEmpty || !AddingReplicas.IsEmpty;

    /// <summary>Returns whether a broker may become the leader without an unclean election.</summary>
    public bool IsCandidate(int broker) => Isr.Contains(broker) || Elr.Contains(broker) || LastKnownElr.Contains(broker);

    /// <summary>Returns whether a broker will lead whatever its log has, because no other is eligible.</summary>
    public bool IsOnlyCandidate(int broker) =>
        (Isr, Elr, LastKnownElr) switch
        {
            ([var only], [], _) => only == broker,
            ([], [var only], _) => only == broker,
            ([], [], [var only]) => only == broker,
            _ => false,
        };

    /// <summary>Returns the log directory of a replica; null if the broker has no replica.</summary>
    public Uuid? DirectoryOf(int broker)
    {
        int index = Replicas.IndexOf(broker);
        return index < 0 ? null : Directories[index];
    }

    /// <summary>Returns the partition that a PartitionRecord describes.</summary>
    public static PartitionRegistration From(PartitionRecord record)
    {
        ImmutableArray<int> replicas = Shared(record.Replicas);
        return new PartitionRegistration
        {
            Replicas = replicas,
            Directories = DirectoriesFor(replicas, Shared(record.Directories)),
            Isr = Shared(record.Isr),
            RemovingReplicas = Shared(record.RemovingReplicas),
            AddingReplicas = Shared(record.AddingReplicas),
            Elr = record.EligibleLeaderReplicas is { } elr ? Shared(elr) : [],
            LastKnownElr = record.LastKnownElr is { } last ? Shared(last) : [],
            Leader = record.Leader,
            RecoveryState = RecoveryStateOf(record.LeaderRecoveryState),
            LeaderEpoch = record.LeaderEpoch,
            PartitionEpoch = record.PartitionEpoch,
        };
    }

    /// <summary>
    /// Returns the partition after a PartitionChangeRecord. A record with a leader, even the current one, starts a new leader epoch.
    /// </summary>
    public PartitionRegistration Merge(PartitionChangeRecord change)
    {
        bool hasLeader = change.Leader != NoLeaderChange;
        ImmutableArray<int> replicas = change.Replicas is { } list ? Shared(list) : Replicas;
        ImmutableArray<Uuid> directories = change.Directories is { } dirs ? Shared(dirs) : Directories;
        if (change.Directories is null && directories.Length != replicas.Length)
            directories = [];
        return this with
        {
            Replicas = replicas,
            Directories = DirectoriesFor(replicas, directories),
            Isr = change.Isr is { } isr ? Shared(isr) : Isr,
            RemovingReplicas = change.RemovingReplicas is { } removing ? Shared(removing) : RemovingReplicas,
            AddingReplicas = change.AddingReplicas is { } adding ? Shared(adding) : AddingReplicas,
            Elr = change.EligibleLeaderReplicas is { } elr ? Shared(elr) : Elr,
            LastKnownElr = change.LastKnownElr is { } last ? Shared(last) : LastKnownElr,
            Leader = hasLeader ? change.Leader : Leader,
            LeaderEpoch = hasLeader ? LeaderEpoch + 1 : LeaderEpoch,
            RecoveryState = change.LeaderRecoveryState == -1 ? RecoveryState : RecoveryStateOf(change.LeaderRecoveryState),
            PartitionEpoch = PartitionEpoch + 1,
        };
    }

    /// <summary>Returns the partition after a ClearElrRecord: the same instance if its ELR fields are already empty.</summary>
    public PartitionRegistration WithoutElr() =>
        Elr.IsEmpty && LastKnownElr.IsEmpty ? this : this with { Elr = [], LastKnownElr = [], PartitionEpoch = PartitionEpoch + 1 };

    /// <summary>Returns the record of this partition for a metadata.version.</summary>
    public MetadataRecord ToRecord(Uuid topicId, int partition, MetadataVersion version)
    {
        var record = new PartitionRecord
        {
            PartitionId = partition,
            TopicId = topicId,
            Replicas = [.. Replicas],
            Isr = [.. Isr],
            RemovingReplicas = [.. RemovingReplicas],
            AddingReplicas = [.. AddingReplicas],
            Leader = Leader,
            LeaderRecoveryState = (sbyte)RecoveryState,
            LeaderEpoch = LeaderEpoch,
            PartitionEpoch = PartitionEpoch,
        };
        if (version.SupportsElr)
        {
            if (!Elr.IsEmpty)
                record.EligibleLeaderReplicas = [.. Elr];
            if (!LastKnownElr.IsEmpty)
                record.LastKnownElr = [.. LastKnownElr];
        }

        if (version.SupportsDirectories)
            record.Directories = [.. Directories];
        return new MetadataRecord(record, version.PartitionRecordVersion);
    }

    /// <summary>Returns whether all fields are equal; arrays are compared by content.</summary>
    public bool Equals(PartitionRegistration? other) =>
        ReferenceEquals(this, other)
        || (
            other is not null
            && Leader == other.Leader
            && LeaderEpoch == other.LeaderEpoch
            && PartitionEpoch == other.PartitionEpoch
            && RecoveryState == other.RecoveryState
            && Replicas.SequenceEqual(other.Replicas)
            && Directories.SequenceEqual(other.Directories)
            && Isr.SequenceEqual(other.Isr)
            && RemovingReplicas.SequenceEqual(other.RemovingReplicas)
            && AddingReplicas.SequenceEqual(other.AddingReplicas)
            && Elr.SequenceEqual(other.Elr)
            && LastKnownElr.SequenceEqual(other.LastKnownElr)
        );

    public override int GetHashCode() => HashCode.Combine(Leader, LeaderEpoch, PartitionEpoch, PreferredReplica);

    private static ImmutableArray<T> Shared<T>(MessageArray<T> items)
        where T : struct, IEquatable<T> => SharedArrays<T>.Of(items.AsSpan());

    private static ImmutableArray<Uuid> DirectoriesFor(ImmutableArray<int> replicas, ImmutableArray<Uuid> directories)
    {
        // Records from before KIP-858 have no directories: the broker looks for the replica in all of its directories.
        if (directories.IsEmpty && !replicas.IsEmpty)
            return [.. replicas.Select(_ => Uuid.MigratingDirectory)];
        if (directories.Length != replicas.Length)
        {
            throw new MetadataReplayException($"a partition has {replicas.Length} replicas and {directories.Length} directories");
        }

        return directories;
    }

    private static LeaderRecoveryState RecoveryStateOf(sbyte value) =>
        value is 0 or 1 ? (LeaderRecoveryState)value : throw new MetadataReplayException($"leader recovery state {value} is unknown");
}

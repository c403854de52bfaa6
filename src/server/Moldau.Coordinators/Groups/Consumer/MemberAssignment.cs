using Moldau.Protocol.Messages;
using Partitions = Moldau.Protocol.Messages.ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Specifies how far a member has come with its target assignment. The numbers are those of Kafka's records.</summary>
internal enum MemberState : sbyte
{
    /// <summary>The member has all partitions of the assignment epoch that it is in.</summary>
    Stable = 0,

    /// <summary>The member has to give up partitions, and stays in its epoch until it has.</summary>
    UnrevokedPartitions = 1,

    /// <summary>The member waits for partitions that other members still have.</summary>
    UnreleasedPartitions = 2,
}

/// <summary>Represents the partitions that a member has. Immutable.</summary>
internal sealed record MemberAssignment
{
    // Before None, which has it.
    private static readonly Dictionary<TopicIdPartition, int> Nothing = [];

    /// <summary>The epoch of a static member that has left for a while.</summary>
    public const int AwayEpoch = -2;

    /// <summary>The assignment of a member that has just joined.</summary>
    public static readonly MemberAssignment None = new();

    public int Epoch { get; init; }

    /// <summary>Gets the epoch before, in which the member still is if the last response was lost.</summary>
    public int PreviousEpoch { get; init; } = -1;

    public MemberState State { get; init; }

    /// <summary>
    /// Gets the partitions that the member may use, each with the epoch in which it was assigned: commits of earlier epochs are stale
    /// (KIP-1251).
    /// </summary>
    public IReadOnlyDictionary<TopicIdPartition, int> Assigned { get; init; } = Nothing;

    /// <summary>Gets the partitions that the member has to give up.</summary>
    public IReadOnlyDictionary<TopicIdPartition, int> Revoking { get; init; } = Nothing;

    /// <summary>Gets all partitions that nobody else may have.</summary>
    public IEnumerable<TopicIdPartition> Held => Assigned.Keys.Concat(Revoking.Keys);

    public static MemberAssignment FromRecord(ConsumerGroupCurrentMemberAssignmentValue value)
    {
        IReadOnlyDictionary<TopicIdPartition, int> revoking = Read(value.PartitionsPendingRevocation, value.MemberEpoch);
        return new MemberAssignment
        {
            Epoch = value.MemberEpoch,
            PreviousEpoch = value.PreviousMemberEpoch,
            State = value.State switch
            {
                >= (sbyte)MemberState.Stable and <= (sbyte)MemberState.UnreleasedPartitions => (MemberState)value.State,

                // A state of a later release: the member goes on from what it holds.
                _ => revoking.Count > 0 ? MemberState.UnrevokedPartitions : MemberState.UnreleasedPartitions,
            },
            Assigned = Read(value.AssignedPartitions, value.MemberEpoch),
            Revoking = revoking,
        };
    }

    public ConsumerGroupCurrentMemberAssignmentValue ToRecord()
    {
        var value = new ConsumerGroupCurrentMemberAssignmentValue
        {
            MemberEpoch = Epoch,
            PreviousMemberEpoch = PreviousEpoch,
            State = (sbyte)State,
        };
        Write(Assigned, value.AssignedPartitions);
        Write(Revoking, value.PartitionsPendingRevocation);
        return value;
    }

    /// <summary>Returns whether the member has everything that it gets in an assignment epoch.</summary>
    public bool IsReconciledTo(int epoch) => State == MemberState.Stable && Epoch == epoch;

    /// <summary>Returns the epoch in which a partition was assigned; null if the member does not have it.</summary>
    public int? EpochOf(TopicIdPartition partition) =>
        Assigned.TryGetValue(partition, out int epoch) || Revoking.TryGetValue(partition, out epoch) ? epoch : null;

    public bool Equals(MemberAssignment? other) =>
        other is not null
        && Epoch == other.Epoch
        && PreviousEpoch == other.PreviousEpoch
        && State == other.State
        && AreSame(Assigned, other.Assigned)
        && AreSame(Revoking, other.Revoking);

    public override int GetHashCode() => HashCode.Combine(Epoch, PreviousEpoch, State, Assigned.Count, Revoking.Count);

    /// <summary>Returns whether two sets of partitions, or of tasks, are equal, with their epochs.</summary>
    public static bool AreSame<T>(IReadOnlyDictionary<T, int> one, IReadOnlyDictionary<T, int> other)
    {
        if (ReferenceEquals(one, other))
            return true;
        if (one.Count != other.Count)
            return false;
        foreach ((T partition, int epoch) in one)
        {
            if (!other.TryGetValue(partition, out int otherEpoch) || epoch != otherEpoch)
                return false;
        }

        return true;
    }

    private static Dictionary<TopicIdPartition, int> Read(MessageArray<Partitions> topics, int memberEpoch)
    {
        if (topics.Count == 0)
            return Nothing;
        var partitions = new Dictionary<TopicIdPartition, int>();
        foreach (Partitions topic in topics)
        {
            // Releases before 4.3 have not written the epochs.
            bool hasEpochs = topic.AssignmentEpochs?.Count == topic.Partitions.Count;
            for (int i = 0; i < topic.Partitions.Count; i++)
                partitions[new TopicIdPartition(topic.TopicId, topic.Partitions[i])] = hasEpochs
                    ? topic.AssignmentEpochs![i]
                    : Math.Max(memberEpoch, 0);
        }

        return partitions;
    }

    private static void Write(IReadOnlyDictionary<TopicIdPartition, int> partitions, MessageArray<Partitions> topics)
    {
        foreach (var topic in partitions.GroupBy(static pair => pair.Key.TopicId).OrderBy(static topic => topic.Key))
        {
            var written = new Partitions { TopicId = topic.Key, AssignmentEpochs = [] };
            foreach ((TopicIdPartition partition, int epoch) in topic.OrderBy(static pair => pair.Key.Partition))
            {
                written.Partitions.Add(partition.Partition);
                written.AssignmentEpochs.Add(epoch);
            }

            topics.Add(written);
        }
    }
}

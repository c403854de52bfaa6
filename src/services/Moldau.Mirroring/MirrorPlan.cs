using System.Text.Json.Serialization;

namespace Moldau.Mirroring;

/// <summary>Specifies an order that cannot be undone, and so has a plan.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<MirrorAction>))]
internal enum MirrorAction
{
    /// <summary>Makes topics writable once they have everything that the source has.</summary>
    Promote,

    /// <summary>Makes topics writable as they are, without asking the source.</summary>
    FailOver,

    /// <summary>Continues stopped partitions.</summary>
    Continue,
}

/// <summary>Represents an order.</summary>
/// <param name="Action">What to do.</param>
/// <param name="Topics">The patterns of the topics; none for the whole mirror.</param>
internal sealed record MirrorOrder(MirrorAction Action, IReadOnlyList<string> Topics)
{
    /// <summary>Gets whether a compacted topic that has lagged is continued instead of copied again.</summary>
    public bool KeepsCopy { get; init; }

    /// <summary>Gets the offsets that a failover leaves unused after the last known end of each source partition.</summary>
    public int OffsetGap { get; init; }

    /// <summary>Gets the code of the plan to carry out; null to plan only.</summary>
    public string? Consent { get; init; }
}

/// <summary>Specifies what an order does to a topic.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<TopicStep>))]
internal enum TopicStep
{
    /// <summary>The topic is promoted.</summary>
    Promote,

    /// <summary>The open transactions are aborted, and the topic becomes writable.</summary>
    FailOver,

    /// <summary>An earlier order has ended the topic, or is ending it.</summary>
    None,

    /// <summary>The copy goes on after the lost offsets, or although it may have missed tombstones.</summary>
    Continue,

    /// <summary>The topic is deleted here, and copied again.</summary>
    CopyAgain,
}

/// <summary>Describes what an order does, or has done.</summary>
/// <param name="Consent">The code that allows this plan in this cluster.</param>
/// <param name="Topics">The topics that the order concerns.</param>
internal sealed record MirrorPlan(string Consent, IReadOnlyList<PlannedTopic> Topics)
{
    /// <summary>Gets whether the order is recorded, so that the cluster completes it by itself.</summary>
    public bool IsDecided { get; init; }

    /// <inheritdoc cref="MirrorStatus.Point"/>
    public MirrorPoint? Point { get; init; }

    /// <inheritdoc cref="MirrorDefinition.ExcludedFromPoint"/>
    public IReadOnlyList<string> ExcludedFromPoint
    {
        get => field ?? [];
        init;
    }

    /// <summary>Gets the <see cref="MirrorOrder.OffsetGap"/> that the coordinator has understood.</summary>
    public int OffsetGap { get; init; }

    /// <summary>Gets the topics with records older than their <c>retention.ms</c>, which applies once they are writable.</summary>
    public IReadOnlyList<string> Expiring
    {
        get => field ?? [];
        init;
    }

    /// <summary>Gets what a promotion waits for, as clauses.</summary>
    public IReadOnlyList<string> Waits { get; init; } = [];

    /// <summary>Gets the transactions that a failover aborts here, and that have ended in other copied partitions.</summary>
    public IReadOnlyList<TornTransaction> Torn { get; init; } = [];

    /// <summary>Gets what the plan lacks because a broker has not answered, as clauses.</summary>
    public IReadOnlyList<string> Unknown { get; init; } = [];

    /// <summary>Gets what is not copied, and so is missing afterwards.</summary>
    public IReadOnlyList<NotCopied> NotCopied { get; init; } = [];

    /// <summary>Gets the state of offsets, ACLs and schemas.</summary>
    public IReadOnlyList<FollowerStatus> Followers { get; init; } = [];

    /// <summary>Gets whether clients can write to all topics of the order.</summary>
    [JsonIgnore]
    public bool IsComplete => IsDecided && Topics.All(static each => each.Status.State is TopicState.Promoted or TopicState.FailedOver);
}

/// <summary>Describes a topic in a plan.</summary>
/// <param name="Status">Its status, with the last known lag, the stops, and the transactions that were aborted.</param>
/// <param name="Step">What happens to it.</param>
/// <param name="Open">The transactions that are open here, and would be aborted.</param>
internal sealed record PlannedTopic(TopicStatus Status, TopicStep Step, IReadOnlyList<PartitionTransaction> Open);

/// <summary>Represents an open transaction in a partition of a topic.</summary>
internal sealed record PartitionTransaction(int Partition, OpenTransaction Transaction);

/// <summary>Represents a transaction that may be committed in some partitions and aborted in others.</summary>
/// <param name="ProducerId">The producer id at the source.</param>
/// <param name="Aborted">The partitions in which the failover aborts it, as <c>TOPIC-NUMBER</c>.</param>
/// <param name="Ended">The partitions in which this producer's copied transactions have ended later than that.</param>
internal sealed record TornTransaction(long ProducerId, IReadOnlyList<string> Aborted, IReadOnlyList<string> Ended);

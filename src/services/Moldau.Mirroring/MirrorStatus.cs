using System.Text.Json.Serialization;

namespace Moldau.Mirroring;

/// <summary>Describes a mirror, as far as the reader may see it.</summary>
/// <param name="Definition">Its definition. Without DescribeConfigs on the cluster, the source's properties are left out.</param>
/// <param name="Owner">The principal whose ACLs limit what the mirror does.</param>
/// <param name="SourceClusterId">The id of the source, which is pinned.</param>
internal sealed record MirrorStatus(MirrorDefinition Definition, string Owner, string SourceClusterId)
{
    /// <summary>Gets the id that the mirror got at its creation.</summary>
    public string Id { get; init; } = "";

    /// <summary>Gets whether the source's properties are left out.</summary>
    public bool IsConfigHidden { get; init; }

    /// <summary>Gets whether the operator has paused the mirror.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Gets whether the whole mirror was promoted or failed over, so that it takes no new topics.</summary>
    public bool IsEnded { get; init; }

    /// <summary>Gets why topics, configs and offsets do not follow; null if they do.</summary>
    public string? Problem { get; init; }

    /// <summary>Gets the time up to which the mirror is complete; null if the coordinator's release keeps none.</summary>
    public MirrorPoint? Point { get; init; }

    /// <summary>Gets its topics, by name.</summary>
    public IReadOnlyList<TopicStatus> Topics { get; init; } = [];

    /// <summary>Gets the number of topics that the reader may not describe.</summary>
    public int HiddenTopics { get; init; }

    /// <summary>Gets what follows besides the records.</summary>
    public IReadOnlyList<FollowerStatus> Followers { get; init; } = [];

    /// <summary>Gets what the definition names, and is not copied.</summary>
    public IReadOnlyList<NotCopied> NotCopied { get; init; } = [];
}

/// <summary>Specifies the state of a mirror's topic.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<TopicState>))]
internal enum TopicState
{
    /// <summary>It is read-only and follows the source, unless a partition has a problem.</summary>
    Copying,

    /// <summary>The mirror is paused.</summary>
    Paused,

    /// <summary>At least one partition waits for the operator's consent.</summary>
    Stopped,

    /// <summary>A promotion or failover is decided, and the leaders have not all finished it.</summary>
    Ending,

    /// <summary>It was promoted, and clients can write.</summary>
    Promoted,

    /// <summary>It was failed over, and clients can write.</summary>
    FailedOver,
}

/// <summary>Describes a topic of a mirror.</summary>
/// <param name="Name">The name on both sides.</param>
/// <param name="Id">The id in this cluster.</param>
/// <param name="State">The state.</param>
/// <param name="Partitions">The partitions, in order.</param>
internal sealed record TopicStatus(string Name, string Id, TopicState State, IReadOnlyList<PartitionStatus> Partitions)
{
    /// <summary>Gets when it was promoted or failed over; null before.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Gets how long the source keeps records and tombstones; null if for ever, or if that is unknown or hidden.</summary>
    public long? SourceKeepsMs { get; init; }
}

/// <summary>Describes a partition of a mirror's topic. Offsets are -1 while they are unknown.</summary>
/// <param name="Partition">The number.</param>
/// <param name="Leader">The broker that leads it here, and copies it; -1 if there is none.</param>
internal sealed record PartitionStatus(int Partition, int Leader)
{
    /// <summary>Gets the first offset that the mirror has copied.</summary>
    public long Start { get; init; } = -1;

    /// <summary>Gets the offset below which the copy is committed here.</summary>
    public long CopiedEnd { get; init; } = -1;

    /// <summary>Gets the offset below which the copied transactions are decided.</summary>
    public long StableEnd { get; init; } = -1;

    /// <summary>Gets the last known high watermark of the source.</summary>
    public long SourceEnd { get; init; } = -1;

    /// <summary>Gets the time since the copy was last known to be complete; null if it has not begun.</summary>
    public long? LagMs { get; init; }

    /// <summary>Gets why it waits for the operator's consent; null if it does not.</summary>
    public CopyStop? Stop { get; init; }

    /// <summary>Gets why it is not copied at the moment; null if it is. The mirror tries again.</summary>
    public string? Problem { get; init; }

    /// <summary>Gets the offsets that the source deleted before they were copied.</summary>
    public IReadOnlyList<LostRange> Gaps { get; init; } = [];

    /// <summary>Gets the offset below which the source may have had other records; 0 if there is none.</summary>
    public long UnconfirmedTo { get; init; }

    /// <summary>Gets the transactions that the mirror has aborted.</summary>
    public IReadOnlyList<OpenTransaction> Aborts { get; init; } = [];

    /// <summary>Gets whether the operator has kept the copy although it may have missed tombstones.</summary>
    public bool MayHaveDeletedKeys { get; init; }

    /// <summary>Gets the offsets that the source has got since the promotion, or has beyond the copy after a failover.</summary>
    public long LateRecords { get; init; }

    /// <summary>Gets whether the copy has never reached the end of the source.</summary>
    public bool IsFirstCopy { get; init; }

    /// <summary>Gets whether the copy has begun at a time, and the source had records before it.</summary>
    public bool LacksOlderRecords { get; init; }

    /// <summary>Gets whether the topic is compacted, and <see cref="LacksOlderRecords"/>.</summary>
    public bool LacksOlderKeys { get; init; }

    /// <summary>Gets whether the latest records were copied while the source's registry could not be read.</summary>
    public bool MayLackSchemas { get; init; }

    /// <summary>Gets the schema ids in records that were copied while the source's registry could not be read.</summary>
    public IReadOnlyList<int> MissingSchemaIds
    {
        get => field ?? [];
        init;
    }

    /// <summary>Gets the first offset for clients after a failover with a gap; null without a gap.</summary>
    public long? ResumesAt { get; init; }

    /// <summary>Gets the number of offsets that the source has beyond the copy; null if that is unknown.</summary>
    [JsonIgnore]
    public long? LagRecords => SourceEnd < 0 || CopiedEnd < 0 ? null : Math.Max(0, SourceEnd - Math.Max(Start, CopiedEnd));
}

/// <summary>Specifies why a partition needs the operator's consent.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<StopKind>))]
internal enum StopKind
{
    /// <summary>The source has deleted records that were not copied yet.</summary>
    Overtaken,

    /// <summary>The source has compacted records that were not copied, for longer than it keeps tombstones.</summary>
    Compacted,

    /// <summary>The source has lost or replaced records that were copied.</summary>
    Truncated,

    /// <summary>The source has another topic with this name.</summary>
    Recreated,

    /// <summary>The copy cannot be continued without a guess.</summary>
    Undecided,
}

/// <summary>Represents why a partition has stopped.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Offset">The first offset that is not copied.</param>
/// <param name="Reason">The facts, as a clause.</param>
internal sealed record CopyStop(StopKind Kind, long Offset, string Reason)
{
    /// <summary>Gets whether the operator has consented to continue with this copy.</summary>
    public bool IsAccepted { get; init; }
}

/// <summary>Represents the offsets from <paramref name="From"/> to before <paramref name="To"/>.</summary>
internal readonly record struct LostRange(long From, long To);

/// <summary>Represents a transaction of the source whose marker was not copied.</summary>
/// <param name="ProducerId">The producer id at the source.</param>
/// <param name="ProducerEpoch">The producer epoch.</param>
/// <param name="FirstOffset">The offset of its first record in this partition.</param>
/// <param name="LastTimestampMs">The timestamp of its last batch in this partition.</param>
internal readonly record struct OpenTransaction(long ProducerId, short ProducerEpoch, long FirstOffset, long LastTimestampMs);

/// <summary>Specifies what a mirror copies.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<CopiedKind>))]
internal enum CopiedKind
{
    /// <summary>A topic, or partitions of it.</summary>
    Topic,

    /// <summary>A key of a topic's configuration.</summary>
    Config,

    /// <summary>The committed offsets of a group.</summary>
    Group,

    /// <summary>An ACL.</summary>
    Acl,

    /// <summary>A subject of the schema registry.</summary>
    Schema,
}

/// <summary>Represents something that is not copied.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Name">The topic (also for a config), the group, the resource of the ACL or the subject.</param>
/// <param name="Reason">Why, as a clause.</param>
internal sealed record NotCopied(CopiedKind Kind, string Name, string Reason)
{
    /// <summary>Gets whether it needs attention. Otherwise it is left out by design, like the config of a vendor.</summary>
    public bool IsProblem { get; init; }

    /// <summary>Gets whether it is a topic for which the mirror's owner lacks an ACL.</summary>
    public bool IsDenied { get; init; }

    /// <summary>Gets whether it is a topic whose copy is created or extended once the mirror runs and reaches its source.</summary>
    public bool IsPending { get; init; }
}

/// <summary>Describes the last pass over offsets, ACLs or schemas.</summary>
/// <param name="Kind">What was copied.</param>
/// <param name="Count">The number of groups, ACLs or schemas that follow.</param>
/// <param name="At">The time of which the copy has the state; null if this node has copied none.</param>
/// <param name="Problem">Why the latest pass has failed; null if it has not.</param>
internal sealed record FollowerStatus(CopiedKind Kind, int Count, DateTimeOffset? At, string? Problem);

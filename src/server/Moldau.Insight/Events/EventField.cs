namespace Moldau.Insight;

/// <summary>The names of the fields of events. Scripts depend on them: do not change them.</summary>
public static class EventField
{
    /// <summary>The id of a member of a group.</summary>
    public const string Member = "member";

    /// <summary>The <c>group.instance.id</c> of a static member.</summary>
    public const string Instance = "instance";

    /// <summary>The <c>client.id</c>.</summary>
    public const string Client = "client";

    /// <summary>The name of the client's principal, without its type.</summary>
    public const string User = "user";

    /// <summary>The IP address of the client.</summary>
    public const string Address = "address";

    /// <summary>A second client, as a phrase with its id and address.</summary>
    public const string Other = "other";

    /// <summary>Why it happened, as a phrase.</summary>
    public const string Reason = "reason";

    /// <summary>The setting or quota that was exceeded, such as <c>max.poll.interval.ms</c>.</summary>
    public const string Setting = "setting";

    /// <summary>The value of <see cref="Setting"/>.</summary>
    public const string Limit = "limit";

    /// <summary>Kafka's name of an error code.</summary>
    public const string Error = "error";

    /// <summary>The generation of a classic group, or the epoch of another group or of a producer.</summary>
    public const string Epoch = "epoch";

    /// <summary>The number of members.</summary>
    public const string Members = "members";

    /// <summary>A duration in milliseconds.</summary>
    public const string DurationMs = "durationMs";

    /// <summary>The protocol of a group: <c>classic</c>, <c>consumer</c>, <c>share</c> or <c>streams</c>.</summary>
    public const string Protocol = "protocol";

    /// <summary>A number of committed offsets.</summary>
    public const string Offsets = "offsets";

    /// <summary>A producer id.</summary>
    public const string ProducerId = "producerId";

    /// <summary>The name of a topic.</summary>
    public const string Topic = "topic";

    /// <summary>The name of an Iceberg table.</summary>
    public const string Table = "table";

    /// <summary>The name of a mirror.</summary>
    public const string Mirror = "mirror";

    /// <summary>The number of a partition.</summary>
    public const string Partition = "partition";

    /// <summary>Partitions as a list for people, which may be cut.</summary>
    public const string Partitions = "partitions";

    /// <summary>A number of records.</summary>
    public const string Records = "records";

    /// <summary>A number of bytes.</summary>
    public const string Bytes = "bytes";

    /// <summary>What the tier was doing, as a phrase, such as one of <see cref="TierWork"/>.</summary>
    public const string Work = "work";

    /// <summary>The path of a file.</summary>
    public const string File = "file";

    /// <summary>A position in <see cref="File"/>, in bytes.</summary>
    public const string Position = "position";

    /// <summary>The first offset of a range.</summary>
    public const string FirstOffset = "firstOffset";

    /// <summary>A single offset.</summary>
    public const string Offset = "offset";

    /// <summary>The part of <see cref="Records"/> that the log still has.</summary>
    public const string Retained = "retained";

    /// <summary>An operation of ACLs, as <c>moldau acl</c> writes it.</summary>
    public const string Operation = "operation";

    /// <summary>A resource of ACLs, as <c>moldau acl</c> writes it: <c>topic:orders</c>.</summary>
    public const string Resource = "resource";

    /// <summary>The name of a listener.</summary>
    public const string Listener = "listener";

    /// <summary>The last offset of a range.</summary>
    public const string LastOffset = "lastOffset";

    /// <summary>What the node has done about damage, or what is still to do, as a phrase.</summary>
    public const string Remedy = "remedy";

    /// <summary>What was changed, as a phrase.</summary>
    public const string Change = "change";

    /// <summary>The id of a log directory, as in its <c>meta.properties</c>.</summary>
    public const string Directory = "directory";

    /// <summary>The median of <see cref="DurationMs"/> over all brokers.</summary>
    public const string PeerMs = "peerMs";

    /// <summary>Topics as a list for people, which may be cut.</summary>
    public const string Topics = "topics";

    /// <summary>The number of offsets by which a reset has moved partitions forward, summed.</summary>
    public const string Skipped = "skipped";

    /// <summary>The number of offsets by which a reset has moved partitions back, summed.</summary>
    public const string Repeated = "repeated";

    /// <summary>Whom a quota applies to, such as <c>user alice, client-id (default)</c>.</summary>
    public const string Entity = "entity";
}

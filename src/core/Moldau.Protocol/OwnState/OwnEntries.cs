namespace Moldau.Protocol;

/// <summary>Names the entries that Moldau adds to Kafka's files. Apache Kafka passes over them.</summary>
public static class OwnEntries
{
    /// <summary>The first topic in each offset checkpoint: a checksum of the name of the file and its other entries.</summary>
    /// <example>moldau:crc32c:CHECKSUM</example>
    public const string CheckpointChecksumPrefix = "moldau:crc32c:";

    /// <summary>A topic in an offset checkpoint: the topic id of the entries after it.</summary>
    /// <example>moldau@ID</example>
    public const string CheckpointTopicIdPrefix = "moldau@";

    /// <summary>
    /// In <c>meta.properties</c>: whether the cluster id is <c>proposed</c> or the node is <c>joining</c>,
    /// <see href="../design/replaced-voters.md#the-cluster-id">until it has caught up</see>.
    /// </summary>
    public const string Membership = "moldau.membership";
}

using Moldau.Client.Admin;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Node.Monitoring.Lag;

/// <summary>Represents a place in a partition to which a group has come. Compared by reference.</summary>
/// <param name="group">The group.</param>
/// <param name="topicId">The id of the topic.</param>
/// <param name="partition">The partition.</param>
/// <param name="registration">The partition in the metadata.</param>
/// <param name="offset">The offset of the next record for the group; <see cref="Uncommitted"/> if it has committed none.</param>
internal sealed class Place(string group, Uuid topicId, TopicPartition partition, PartitionRegistration registration, long offset)
{
    /// <summary>The offset in a partition that is assigned to a member, and has no committed offset.</summary>
    public const long Uncommitted = -1;

    public bool IsCommitted => offset != Uncommitted;

    public Uuid TopicId => topicId;

    public TopicPartition Partition => partition;

    public (string Group, Uuid TopicId, int Partition) Key => (group, topicId, partition.Partition);

    /// <summary>Gets the partition in the metadata.</summary>
    public PartitionRegistration Registration => registration;

    /// <summary>Gets the offset of the next record for the group.</summary>
    public long Offset => offset;
}

/// <summary>Represents what follows a <see cref="Place"/>.</summary>
/// <param name="End">The end of the committed records.</param>
/// <param name="NextRecordMs">The time of the first record at the place; <see cref="LagRule.NoRecord"/> if there is none, null if it
/// is not known.</param>
/// <param name="Start">The start of the log. Looked up only for a place without a committed offset.</param>
internal readonly record struct Following(long End, long? NextRecordMs, long Start = 0);

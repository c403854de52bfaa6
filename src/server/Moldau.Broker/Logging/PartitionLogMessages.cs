using Microsoft.Extensions.Logging;
using Moldau.Protocol;

namespace Moldau.Broker;

/// <summary>Defines the log messages about the partitions on this node and their log directories.</summary>
internal static partial class PartitionLogMessages
{
    [LoggerMessage(
        21,
        LogLevel.Error,
        "The log of partition {Partition} cannot be opened. If space or file descriptors are missing, it is opened once they are there. Otherwise check the log directory with 'moldau log verify' and restart the node"
    )]
    public static partial void PartitionFailed(this ILogger logger, string partition, Exception failure);

    [LoggerMessage(22, LogLevel.Error, "Log directory {Directory} is offline and its partitions are unavailable: {Reason}. {Advice}")]
    public static partial void DirectoryOffline(this ILogger logger, string directory, string reason, string advice);

    [LoggerMessage(
        23,
        LogLevel.Warning,
        "Partition {Partition} is unavailable, because its log may be in an offline log directory. Repair or replace the directory and restart the node"
    )]
    public static partial void PartitionOffline(this ILogger logger, string partition);

    [LoggerMessage(24, LogLevel.Information, "The controller refused the log directory assignments of this node: {Error}; retrying")]
    public static partial void AssignmentRefused(this ILogger logger, string error);

    [LoggerMessage(25, LogLevel.Information, "Moving partition {Partition} from {From} to {To}")]
    public static partial void MoveBegun(this ILogger logger, string partition, string from, string to);

    [LoggerMessage(
        37,
        LogLevel.Error,
        "Partition {Partition} is unavailable: {Folder} has records, but its partition.metadata does not tell to which topic they belong. If they belong to the current topic, "
            + "write the lines 'version: 0' and 'topic_id: {TopicId}' to the file, otherwise rename the folder to end in -stray; then restart the node"
    )]
    public static partial void TopicUnknown(this ILogger logger, string partition, string folder, string topicId);

    [LoggerMessage(
        38,
        LogLevel.Error,
        "Topic {Topic} has remote.storage.enable=true. This node has no object store, so it serves no partition of the topic, and leaves its logs as they are. "
            + "Start it with the object store of the cluster (--store, or remote.log.storage.system.enable and the object store settings)"
    )]
    public static partial void TieredTopic(this ILogger logger, string topic);

    [LoggerMessage(
        233,
        LogLevel.Warning,
        "{Count} replicas are suspended, because their log directory cannot store records: other brokers lead these partitions until it can"
    )]
    public static partial void ReplicasSuspended(this ILogger logger, int count);

    [LoggerMessage(234, LogLevel.Information, "{Count} suspended replicas return, and follow their leaders again")]
    public static partial void ReplicasReturned(this ILogger logger, int count);

    [LoggerMessage(9230, LogLevel.Information, "Partition {Partition} {Reason}")]
    public static partial void ReplicaOpening(this ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(9231, LogLevel.Warning, "Partition {Partition} {Reason}")]
    public static partial void ReplicaLacksRecords(this ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(9232, LogLevel.Warning, "Partition {Partition} {Reason}")]
    public static partial void ReplicaNeedsAttention(this ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(910, LogLevel.Warning, "{Partition} is damaged on this node, which hands the leadership to another replica")]
    public static partial void DamagedLeaderResigns(this ILogger logger, string partition);
}

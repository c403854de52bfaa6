using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Tiering;

namespace Moldau.Broker;

/// <summary>Defines the log messages about backups.</summary>
internal static partial class BackupLogMessages
{
    [LoggerMessage(4700, LogLevel.Information, "Node {NodeId} keeps a backup in {Address} that is at most {AgeMs} ms old")]
    public static partial void BackupStarted(this ILogger logger, int nodeId, string address, int ageMs);

    [LoggerMessage(
        4701,
        LogLevel.Warning,
        "The backup leaves out SCRAM users, delegation tokens and sensitive settings, because {Key} is not set"
    )]
    public static partial void BackupWithoutSecrets(this ILogger logger, string key);

    [LoggerMessage(4702, LogLevel.Warning, "{What} failed: {Reason} ({Times} failures of the backup since the last message)")]
    public static partial void BackupFailed(this ILogger logger, string what, string reason, int times);

    [LoggerMessage(4710, LogLevel.Warning, "The broker cannot fully check that the backup is no newer than its directories: {Reason}")]
    public static partial void BackupNotAsked(this ILogger logger, string reason);

    [LoggerMessage(4703, LogLevel.Warning, "The newest complete state in the backup is {Seconds} s old. Furthest behind is {Oldest}")]
    public static partial void BackupBehind(this ILogger logger, long seconds, string oldest);

    [LoggerMessage(4704, LogLevel.Information, "The backup has caught up")]
    public static partial void BackupCaughtUp(this ILogger logger);

    [LoggerMessage(
        4705,
        LogLevel.Warning,
        "{Partitions} partitions are not saved in the backup, because brokers of Apache Kafka lead them"
    )]
    public static partial void BackupLacksKafkaLeaders(this ILogger logger, int partitions);

    [LoggerMessage(
        4706,
        LogLevel.Warning,
        "The backup of {Partition} gives up records between offsets {From} and {End}, which its leader does not have"
    )]
    public static partial void BackupDiverged(this ILogger logger, RemotePartition partition, long from, long end);

    [LoggerMessage(
        4707,
        LogLevel.Information,
        "Deleted {Deleted} objects that the backup no longer needs; {Listed} more follow after the delay"
    )]
    public static partial void BackupSwept(this ILogger logger, int deleted, int listed);

    [LoggerMessage(4708, LogLevel.Information, "Restored {Partition} from the backup, with the offsets from {Start} to {End}")]
    public static partial void TopicRestored(this ILogger logger, RemotePartition partition, long start, long end);

    [LoggerMessage(4709, LogLevel.Error, "{Partition} is restored without some of its records: {Reason}")]
    public static partial void TopicRestoreDamaged(this ILogger logger, RemotePartition partition, string reason);

    [LoggerMessage(4720, LogLevel.Warning, "The last records of the deleted topic {Topic} are given up: the backup has failed for {Ms} ms")]
    public static partial void BackupGaveUpDeleted(this ILogger logger, string topic, long ms);

    [LoggerMessage(
        9200,
        LogLevel.Error,
        "The leader of {Partition} has none of the offsets {First} to {Last}, which the backup has. "
            + "The backup keeps them, and does not save the new records of the partition. See 'moldau doctor'"
    )]
    public static partial void BackupHeld(this ILogger logger, RemotePartition partition, long first, long last);

    [LoggerMessage(
        9201,
        LogLevel.Warning,
        "The backup has encrypted secrets, and this broker lacks {Key}. "
            + "It keeps them as they are, so changes of SCRAM users, delegation tokens and sensitive settings are not saved"
    )]
    public static partial void BackupCarriesSecrets(this ILogger logger, string key);

    [LoggerMessage(9202, LogLevel.Error, "This cluster has lost its object store, and has neither a backup nor tiered storage: {Reason}")]
    public static partial void StoreLost(this ILogger logger, string reason);

    [LoggerMessage(
        9203,
        LogLevel.Warning,
        "The backup keeps {Objects} objects that it does not need, because a salvage could not read everything. "
            + "Delete the objects below {Prefix} to release them"
    )]
    public static partial void BackupKeepsSalvaged(this ILogger logger, int objects, string prefix);

    [LoggerMessage(
        9204,
        LogLevel.Information,
        "The topic {Topic} is restored from {Source}, by the plan {Plan} with {Shortfalls} shortfalls"
    )]
    public static partial void TopicRestorePlanned(this ILogger logger, string topic, string source, string plan, int shortfalls);

    [LoggerMessage(
        9205,
        LogLevel.Warning,
        "All replicas of {Topic}-{Partition} are empty. One was elected, and gets what the object store has; any later records are lost"
    )]
    public static partial void EmptyPartitionElected(this ILogger logger, string topic, int partition);

    [LoggerMessage(
        9207,
        LogLevel.Warning,
        "The log of {Partition} has lost its end, or is from a directory that the cluster had given up, and the backup is ahead of it. "
            + "The log is put aside, and the partition is filled from the backup"
    )]
    public static partial void ReturnedLogOutdated(this ILogger logger, RemotePartition partition);

    [LoggerMessage(
        9209,
        LogLevel.Warning,
        "The offsets {From} to {To} of {Partition} have come back with a volume, and the backup does not have these records. "
            + "They are kept in a -stray folder in {Directory}, which 'moldau log dump --records' prints"
    )]
    public static partial void ReturnedRecordsUnsaved(this ILogger logger, RemotePartition partition, long from, long to, string directory);

    [LoggerMessage(
        9210,
        LogLevel.Warning,
        "The backup of {Partition} ends within {Count} transactions whose outcome is lost. "
            + "They are aborted in this partition, and may be committed in others"
    )]
    public static partial void RefillAborted(this ILogger logger, RemotePartition partition, int count);

    [LoggerMessage(
        9211,
        LogLevel.Warning,
        "At its shutdown this broker has not saved all records of {Count} partitions, such as {Partition}. "
            + "Keep its disks until a leader has saved them"
    )]
    public static partial void LastRoundIncomplete(this ILogger logger, int count, TopicPartition partition);

    [LoggerMessage(
        9220,
        LogLevel.Warning,
        "moldau.backup.window.ms has gone from {BeforeMs} to {WindowMs}. "
            + "In {Minutes} min the restore points outside the new window are deleted, unless it is set back"
    )]
    public static partial void BackupWindowShortened(this ILogger logger, long beforeMs, long windowMs, long minutes);

    [LoggerMessage(
        9221,
        LogLevel.Warning,
        "The object store belongs to this cluster again. The newest state of the cluster {Other} is a restore point now, and all "
            + "partitions are saved again"
    )]
    public static partial void BackupTakenBack(this ILogger logger, string other);
}

using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>Defines the log messages about the ISR, followers, and the comparison of logs after a crash.</summary>
internal static partial class ReplicationLogMessages
{
    [LoggerMessage(50, LogLevel.Information, "Partition {Partition}: the ISR is now {Isr} in partition epoch {PartitionEpoch}")]
    public static partial void IsrChanged(this ILogger logger, string partition, string isr, int partitionEpoch);

    [LoggerMessage(51, LogLevel.Debug, "Partition {Partition}: the controller has refused a change of the ISR: {Error}")]
    public static partial void IsrChangeRefused(this ILogger logger, string partition, string error);

    [LoggerMessage(52, LogLevel.Information, "The controller refuses changes of ISRs: {Error}. The broker tries again")]
    public static partial void IsrChangesRefused(this ILogger logger, string error);

    [LoggerMessage(
        70,
        LogLevel.Warning,
        "Fetching from broker {Leader} failed, {Times} times since the last warning: {Reason}. If this lasts, check that the broker runs and that this node can reach it"
    )]
    public static partial void ReplicaFetchFailed(this ILogger logger, int leader, int times, string reason);

    [LoggerMessage(
        71,
        LogLevel.Information,
        "Follower of {Partition}: broker {Leader} refused a fetch in leader epoch {Epoch}: {Error}; retrying"
    )]
    public static partial void ReplicaFetchRefused(this ILogger logger, string partition, int leader, int epoch, string error);

    [LoggerMessage(
        72,
        LogLevel.Error,
        "Follower of {Partition}: the records of broker {Leader} were not appended: {Reason}. They are fetched again; if this repeats, check the logs of both brokers with 'moldau log verify'"
    )]
    public static partial void ReplicaNotUpdated(this ILogger logger, string partition, int leader, string reason);

    [LoggerMessage(
        73,
        LogLevel.Information,
        "Follower of {Partition}: removes the records from offset {Offset} to {Last}, which broker {Leader} does not have in leader epoch {Epoch}"
    )]
    public static partial void ReplicaCut(this ILogger logger, string partition, int leader, int epoch, long offset, long last);

    [LoggerMessage(
        74,
        LogLevel.Warning,
        "Follower of {Partition}: the log continues at offset {Offset} instead of {End}, below its high watermark {HighWatermark}, as that of broker {Leader} in leader epoch {Epoch}. Acknowledged records may be lost: a replica that was not in sync has become the leader"
    )]
    public static partial void ReplicaCutBelowHighWatermark(
        this ILogger logger,
        string partition,
        int leader,
        int epoch,
        long end,
        long offset,
        long highWatermark
    );

    [LoggerMessage(
        75,
        LogLevel.Information,
        "Follower of {Partition}: the log begins again at offset {Offset}, because broker {Leader} has deleted the records from offset {End} on that would come next"
    )]
    public static partial void ReplicaRestarted(this ILogger logger, string partition, int leader, long end, long offset);

    [LoggerMessage(
        76,
        LogLevel.Information,
        "Follower of {Partition}: producers need the bandwidth of {Directory}, so its new replicas catch up by only {MegabytesPerSecond} MB/s. To choose another rate, give the reassignment a throttle"
    )]
    public static partial void ReassignmentYields(this ILogger logger, string partition, string directory, double megabytesPerSecond);

    [LoggerMessage(
        814,
        LogLevel.Information,
        "Follower of {Partition}: the empty log begins at offset {Offset} instead of {End}, because broker {Leader} has not deleted the records between them"
    )]
    public static partial void StartGivenUp(this ILogger logger, string partition, int leader, long end, long offset);

    [LoggerMessage(
        240,
        LogLevel.Information,
        "Follower of {Partition}: the log is copied again from offset {Offset}, because broker {Leader} has compacted the records from offset {End} on, "
            + "and may have removed tombstones or transaction markers that this replica lacks"
    )]
    public static partial void ReplicaCopiedAfresh(this ILogger logger, string partition, int leader, long end, long offset);

    [LoggerMessage(
        800,
        LogLevel.Information,
        "After the unclean stop, {Logs} logs were compared with their other replicas. {Grown} of them lacked records at their ends, and {Bytes} bytes were copied"
    )]
    public static partial void TailsCompared(this ILogger logger, int logs, int grown, long bytes);

    [LoggerMessage(
        813,
        LogLevel.Information,
        "{Partition}: other replicas have deleted the records before offset {Start}, so this one does too"
    )]
    public static partial void TailStartTaken(this ILogger logger, string partition, long start);

    [LoggerMessage(
        801,
        LogLevel.Information,
        "Before it registers, the broker waits up to {Ms} ms to compare the ends of {Logs} logs with their other replicas ({Brokers})"
    )]
    public static partial void TailsAwaited(this ILogger logger, int logs, long ms, string brokers);

    [LoggerMessage(807, LogLevel.Information, "The broker waits up to {Ms} ms more for brokers {Brokers}: {Reason}")]
    public static partial void BrokersAwaitedLonger(this ILogger logger, string brokers, long ms, string reason);

    [LoggerMessage(
        802,
        LogLevel.Warning,
        "The ends of {Logs} logs could not be compared with all their replicas ({Brokers}). The broker continues with what the others have"
    )]
    public static partial void TailsNotCompared(this ILogger logger, int logs, string brokers);

    [LoggerMessage(
        811,
        LogLevel.Warning,
        "The broker does not start until the ends of {Logs} logs have been compared with all their replicas ({Brokers}). To give up what "
            + "only they may have, start each waiting broker once with moldau.recovery.strict.enable=false, or unregister them through one that serves"
    )]
    public static partial void TailsAwaitedStrictly(this ILogger logger, int logs, string brokers);

    [LoggerMessage(
        803,
        LogLevel.Warning,
        "{Logs} logs lack records of another replica, such as {Example}: {Reason}. The broker registers as one that may have lost records, and copies them as a follower"
    )]
    public static partial void TailsIncomplete(this ILogger logger, int logs, string example, string reason);

    [LoggerMessage(
        805,
        LogLevel.Warning,
        "Follower of {Partition}: after a loss of metadata, the leader's log does not confirm the offsets {From} to {To}. They are kept in {Folder}, which 'moldau log dump --records' prints. If nodes were restored from copies or the metadata was recovered, it may have the only copy of acknowledged records"
    )]
    public static partial void OtherHistoryKept(this ILogger logger, string partition, long from, long to, string folder);

    [LoggerMessage(
        808,
        LogLevel.Warning,
        "Follower of {Partition}: the leader lacks the offsets {From} to {To}. They are kept in {Folder}, which "
            + "'moldau log dump --deep --records' prints. They may have been acknowledged, "
            + "if the leader has lost the end of its log or was not in sync"
    )]
    public static partial void CutRecordsKept(this ILogger logger, string partition, long from, long to, string folder);

    [LoggerMessage(
        812,
        LogLevel.Warning,
        "Follower of {Partition}: tiered storage has a damaged or unreadable copy of some of the offsets {From} to {To}. "
            + "They are kept in {Folder}, which 'moldau log dump --deep --records' prints"
    )]
    public static partial void LastCopyKept(this ILogger logger, string partition, long from, long to, string folder);

    [LoggerMessage(
        806,
        LogLevel.Warning,
        "Metadata was lost, and the log of {Partition} on {Replica} cannot be compared with that of broker {Other}, as after damage, or on Apache Kafka or an early Moldau 0.1.0. If restored nodes have accepted records, the two may differ: when all replicas are in sync, stop the former and move the partition's folder away, so that it is copied again"
    )]
    public static partial void HistoryNotCompared(this ILogger logger, string partition, string replica, int other);

    [LoggerMessage(
        9206,
        LogLevel.Warning,
        "Follower of {Partition}: the offsets {From} to {To} have come back with a volume, and the leader does not have these records. They are kept in {Folder}, which 'moldau log dump --records' prints"
    )]
    public static partial void ReturnedRecordsKept(this ILogger logger, string partition, long from, long to, string folder);

    [LoggerMessage(815, LogLevel.Information, "This broker registers as one that may have lost records, because {Reason}")]
    public static partial void LossAdmitted(this ILogger logger, string reason);
}

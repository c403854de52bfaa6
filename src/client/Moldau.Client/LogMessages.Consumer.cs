using Microsoft.Extensions.Logging;
using Moldau.Protocol;

namespace Moldau.Client;

internal static partial class LogMessages
{
    [LoggerMessage(
        2200,
        LogLevel.Warning,
        "The consumer has left group '{Group}' because it was not polled within {Limit} (ConsumerOptions.PollIntervalMax, max.poll.interval.ms). Other members take over its partitions; the next poll joins the group again. Increase the limit, or poll fewer records (PollRecordsMax)"
    )]
    public static partial void LeftForSlowness(this ILogger logger, string group, TimeSpan limit);

    [LoggerMessage(
        2201,
        LogLevel.Warning,
        "The coordinator has removed the consumer from group '{Group}' ({Reason}). The consumer has lost its partitions and joins again"
    )]
    public static partial void MembershipLost(this ILogger logger, string group, string reason);

    [LoggerMessage(2202, LogLevel.Warning, "The consumer could not join group '{Group}' in {Attempts} attempts; it retries: {Reason}")]
    public static partial void JoinFails(this ILogger logger, string group, int attempts, string reason);

    [LoggerMessage(2203, LogLevel.Warning, "Heartbeats to the coordinator of group '{Group}' fail; the consumer retries: {Reason}")]
    public static partial void HeartbeatsFail(this ILogger logger, string group, string reason);

    [LoggerMessage(2204, LogLevel.Warning, "The automatic commit for group '{Group}' has failed; records may be read again: {Reason}")]
    public static partial void AutoCommitFailed(this ILogger logger, string group, string reason);

    [LoggerMessage(2205, LogLevel.Information, "The offsets of topic '{Topic}' are not committed, because the topic was deleted")]
    public static partial void CommitOfDeletedTopic(this ILogger logger, string topic);

    [LoggerMessage(
        2206,
        LogLevel.Error,
        "The consumer was removed from group '{Group}', because another consumer has joined with the same GroupInstanceId '{Instance}'"
    )]
    public static partial void InstanceFenced(this ILogger logger, string group, string? instance);

    [LoggerMessage(
        2207,
        LogLevel.Warning,
        "The consumer could not leave group '{Group}' within {Limit} while closing; the coordinator removes it after the session timeout"
    )]
    public static partial void CloseTimedOut(this ILogger logger, string group, TimeSpan limit);

    [LoggerMessage(2208, LogLevel.Debug, "Group '{Group}', generation {Generation}: {Partitions} partitions")]
    public static partial void GroupJoined(this ILogger logger, string group, int generation, int partitions);

    [LoggerMessage(
        2209,
        LogLevel.Warning,
        "{Partition}: offset {Position} is not in the log; the consumer continues at its {Place} (auto.offset.reset)"
    )]
    public static partial void PositionReset(this ILogger logger, TopicPartition partition, long position, string place);

    [LoggerMessage(
        2210,
        LogLevel.Warning,
        "{Partition}: the log was truncated to offset {End} after the consumer had read up to offset {Position}; it continues at the end of the truncated log"
    )]
    public static partial void PositionTruncated(this ILogger logger, TopicPartition partition, long position, long end);

    [LoggerMessage(
        220,
        LogLevel.Warning,
        "{Partition} has records of transactions, and the consumer has no IsolationLevel (isolation.level). With the default, read_uncommitted, it also returns records of open and aborted transactions; the default of Confluent.Kafka is read_committed. Set ReadCommitted to leave them out, or ReadUncommitted to end this warning"
    )]
    public static partial void IsolationNotStated(this ILogger logger, TopicPartition partition);

    [LoggerMessage(
        221,
        LogLevel.Warning,
        "Share group '{Group}': the consumer loses the locks of the records of {Partition} that are not acknowledged (records: {Count}), so that they are delivered again: {Reason}"
    )]
    public static partial void LocksLost(this ILogger logger, string group, int count, TopicPartition partition, string reason);

    [LoggerMessage(
        2220,
        LogLevel.Error,
        "{Partition}: the records from offset {Offset} to before {Next} are lost: retention or DeleteRecords has removed them before they were read. The consumer continues at the start of the log"
    )]
    public static partial void RecordsLost(this ILogger logger, TopicPartition partition, long offset, long next);

    [LoggerMessage(
        2221,
        LogLevel.Warning,
        "The coordinator of group '{Group}' has accepted no heartbeat for {Seconds} s, so that other members may have the partitions. The consumer returns no records, and a worker cancels its handlers, until the coordinator answers"
    )]
    public static partial void LeaseExpired(this ILogger logger, string group, long seconds);

    [LoggerMessage(
        2222,
        LogLevel.Warning,
        "Group '{Group}': the topics cannot be listed, so that auto.offset.reset also applies to topics that are created later: {Reason}"
    )]
    public static partial void TopicsNotListed(this ILogger logger, string group, string reason);

    [LoggerMessage(
        2223,
        LogLevel.Information,
        "Group '{Group}': consumer.session.timeout.ms cannot be read, and the consumer assumes its SessionTimeout of {Session}: {Reason}"
    )]
    public static partial void SessionUnknown(this ILogger logger, string group, TimeSpan session, string reason);

    [LoggerMessage(
        2224,
        LogLevel.Warning,
        "The thread pool is blocked ({Threads} threads, {Waiting} waiting work items). The consumer stays in group '{Group}' with heartbeats from a thread of its own, but fetches and commits wait. Look for code that blocks on tasks"
    )]
    public static partial void PoolBlocked(this ILogger logger, string group, int threads, long waiting);

    [LoggerMessage(
        2225,
        LogLevel.Warning,
        "Group '{Group}' starts {Partition} at offset {Offset} without committing that, so that a restart before the first commit skips records. Set ConsumerOptions.CommitStart to true if the consumer commits by itself, and to false if it should start at auto.offset.reset each time"
    )]
    public static partial void StartNotCommitted(this ILogger logger, string group, TopicPartition partition, long offset);

    [LoggerMessage(2211, LogLevel.Debug, "Group '{Group}': the coordinator has assigned {Partitions} partitions")]
    public static partial void AssignmentChanged(this ILogger logger, string group, int partitions);

    [LoggerMessage(
        2212,
        LogLevel.Warning,
        "Share group '{Group}': the leader of {Partition} has refused acknowledgements; their records are delivered again: {Reason}"
    )]
    public static partial void AcknowledgementsRefused(this ILogger logger, string group, TopicPartition partition, string reason);
}

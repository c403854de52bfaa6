using Microsoft.Extensions.Logging;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Defines the log messages of the package. Event ids: 500-599.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(500, LogLevel.Information, "Outbox of {Context}: this instance is the active relay '{RelayId}'")]
    public static partial void RelayActive(this ILogger logger, string context, string relayId);

    [LoggerMessage(
        501,
        LogLevel.Information,
        "Outbox of {Context}: the lease has ended: another instance took it, or parked records were released"
    )]
    public static partial void LeaseLost(this ILogger logger, string context);

    [LoggerMessage(502, LogLevel.Warning, "Outbox of {Context}: {Work} has failed, and is tried again")]
    public static partial void WorkFailed(this ILogger logger, Exception failure, string context, string work);

    [LoggerMessage(503, LogLevel.Critical, "Outbox of {Context}: the relay has stopped: {Reason}")]
    public static partial void RelayStopped(this ILogger logger, string context, string reason);

    [LoggerMessage(
        504,
        LogLevel.Warning,
        "Outbox of {Context}: the relay resumes as it was told to, and sends records again (records: {Records})"
    )]
    public static partial void RelayResumed(this ILogger logger, string context, int records);

    [LoggerMessage(
        505,
        LogLevel.Error,
        "Outbox of {Context}: parked records for topic '{Topic}' (records: {Records}), the first with message id {MessageId}: {Error}. Their keys wait for {Awaited}"
    )]
    public static partial void RecordsParked(
        this ILogger logger,
        string context,
        int records,
        string topic,
        Guid messageId,
        string error,
        string awaited
    );

    [LoggerMessage(506, LogLevel.Warning, "Outbox of {Context}: dropped the parked record with message id {MessageId}")]
    public static partial void RecordDropped(this ILogger logger, string context, Guid messageId);

    [LoggerMessage(507, LogLevel.Warning, "Outbox of {Context}: the lease was not released, so that the next relay waits for its end")]
    public static partial void ReleaseFailed(this ILogger logger, Exception failure, string context);

    [LoggerMessage(508, LogLevel.Warning, "Outbox of {Context}: {Error}. Its records are parked until it has one")]
    public static partial void PartitionOffline(this ILogger logger, string context, string error);

    [LoggerMessage(
        509,
        LogLevel.Information,
        "Outbox of {Context}: the parked records for topic '{Topic}' are tried again (records: {Records})"
    )]
    public static partial void RecordsReleased(this ILogger logger, string context, int records, string topic);

    [LoggerMessage(
        510,
        LogLevel.Error,
        "Outbox of {Context}: records were added but never saved, and are not sent (records: {Records}); the first has topic '{Topic}' and message id {MessageId}. Call SaveChanges after Add, on the context of the Outbox: a factory or AddScoped<IYours, YourContext>() creates a second one. To discard records on purpose, call ChangeTracker.Clear()"
    )]
    public static partial void RecordsUnsaved(this ILogger logger, string context, int records, string topic, Guid messageId);

    [LoggerMessage(
        10210,
        LogLevel.Error,
        "Outbox of {Context}: records were added after a save and then cleared from the change tracker (records: {Records}). The changes are committed, but the records are not sent; the first has topic '{Topic}' and message id {MessageId}. Add records in SavingChanges instead of SavedChanges, or save again before ChangeTracker.Clear()"
    )]
    public static partial void RecordsDiscarded(this ILogger logger, string context, int records, string topic, Guid messageId);

    [LoggerMessage(511, LogLevel.Warning, "Outbox or inbox of {Context}: {Problem}")]
    public static partial void NotGuaranteed(this ILogger logger, string context, string problem);

    [LoggerMessage(
        512,
        LogLevel.Warning,
        "Outbox of {Context}: the transaction of '{Blocked}' cannot end, as when one of its partitions is offline. The relay continues with the transactional id '{Next}'"
    )]
    public static partial void TransactionBlocked(this ILogger logger, string context, string blocked, string next);

    [LoggerMessage(520, LogLevel.Debug, "Inbox of group '{Group}': {Partition}, offset {Offset} was handled before")]
    public static partial void DuplicateSkipped(this ILogger logger, string group, TopicPartition partition, long offset);

    [LoggerMessage(521, LogLevel.Warning, "Inbox of group '{Group}': pruning has failed")]
    public static partial void PruningFailed(this ILogger logger, Exception failure, string group);

    [LoggerMessage(
        522,
        LogLevel.Warning,
        "Inbox of group '{Group}': the topic of {Partition} was created again, and its records count as new"
    )]
    public static partial void TopicRecreated(this ILogger logger, string group, TopicPartition partition);

    [LoggerMessage(523, LogLevel.Warning, "Inbox of group '{Group}': forgot {Rows} rows of topic '{Topic}' for a replay")]
    public static partial void ReplayAllowed(this ILogger logger, string group, string topic, int rows);

    [LoggerMessage(
        524,
        LogLevel.Warning,
        "Inbox of group '{Group}': the database lacks records of {Partition} that were handled, as after a restore or a failover. The worker reads again from offset {Offset}, and skips the records that the database has"
    )]
    public static partial void DatabaseWentBack(this ILogger logger, string group, TopicPartition partition, long offset);

    [LoggerMessage(
        525,
        LogLevel.Error,
        "Inbox of group '{Group}': the database needs {Partition} from offset {Offset}, but the log starts at {LogStart}. The changes of the records in between may be lost"
    )]
    public static partial void RecordsGone(this ILogger logger, string group, TopicPartition partition, long offset, long logStart);

    [LoggerMessage(
        526,
        LogLevel.Warning,
        "Inbox of group '{Group}': a checkpoint in the database has failed. Offsets are committed when it succeeds"
    )]
    public static partial void CheckpointFailed(this ILogger logger, Exception failure, string group);
}

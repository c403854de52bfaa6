using Microsoft.Extensions.Logging;

namespace Moldau.Connect.Postgres;

internal static partial class LogMessages
{
    [LoggerMessage(11200, LogLevel.Warning, "{Key}: {Problem}")]
    public static partial void Caution(this ILogger logger, string key, string problem);

    [LoggerMessage(11201, LogLevel.Information, "Running: {Statement}")]
    public static partial void Altering(this ILogger logger, string statement);

    [LoggerMessage(
        11202,
        LogLevel.Information,
        "Creating the replication slot {Slot}. PostgreSQL first waits for open transactions to end"
    )]
    public static partial void CreatingSlot(this ILogger logger, string slot);

    [LoggerMessage(11203, LogLevel.Warning, "Changes may be missing: {Gap}. The connector continues because of {Setting}")]
    public static partial void GapAccepted(this ILogger logger, string gap, string setting);

    [LoggerMessage(11204, LogLevel.Information, "Reading the snapshot of {Table}, {Part}")]
    public static partial void ReadingTable(this ILogger logger, string table, string part);

    [LoggerMessage(11205, LogLevel.Information, "The snapshot is complete, after {Rows} rows since the task started")]
    public static partial void SnapshotComplete(this ILogger logger, long rows);

    [LoggerMessage(11206, LogLevel.Information, "Streaming from the replication slot {Slot} at {Lsn}")]
    public static partial void Streaming(this ILogger logger, string slot, string lsn);

    [LoggerMessage(
        11207,
        LogLevel.Information,
        "Disconnected from the replication slot {Slot} until the next poll, after {Seconds} s without one"
    )]
    public static partial void SlotLeft(this ILogger logger, string slot, double seconds);

    [LoggerMessage(
        11208,
        LogLevel.Warning,
        "Could not drop the replication slot {Slot}, which holds back WAL until it is dropped: {Cause}"
    )]
    public static partial void SlotNotDropped(this ILogger logger, string slot, string cause);

    [LoggerMessage(11210, LogLevel.Warning, "The column {Column} {Problem}")]
    public static partial void Column(this ILogger logger, string column, string problem);

    [LoggerMessage(EventId = 11211, Message = "Dropped an update of the outbox in {Topic}. An outbox takes only inserts and deletes")]
    public static partial void OutboxUpdated(this ILogger logger, LogLevel level, string topic);

    [LoggerMessage(11212, LogLevel.Warning, "A payload in {Topic} stays a string: {Cause}")]
    public static partial void PayloadNotExpanded(this ILogger logger, string topic, string cause);

    [LoggerMessage(11213, LogLevel.Warning, "{Key} is not in effect: {Cause}")]
    public static partial void NotInEffect(this ILogger logger, string key, string cause);

    [LoggerMessage(12200, LogLevel.Warning, "The table {Table} is incomplete. {Cause}")]
    public static partial void TableIncomplete(this ILogger logger, string table, string? cause);

    [LoggerMessage(12201, LogLevel.Information, "The incremental snapshot of {Table} is complete")]
    public static partial void TableRead(this ILogger logger, string table);

    [LoggerMessage(12202, LogLevel.Warning, "Gave up the incremental snapshot of {Table}. {Cause}")]
    public static partial void SnapshotGivenUp(this ILogger logger, string table, string cause);

    [LoggerMessage(12203, LogLevel.Information, "Carried out the signal {Id} of the type {Type}")]
    public static partial void SignalAccepted(this ILogger logger, string id, string type);

    [LoggerMessage(12204, LogLevel.Warning, "Refused the signal {Id}: {Cause}")]
    public static partial void SignalRefused(this ILogger logger, string id, string cause);

    [LoggerMessage(12205, LogLevel.Information, "The signal {Id} says: {Text}")]
    public static partial void SignalLogged(this ILogger logger, string id, string text);
}

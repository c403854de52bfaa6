using Microsoft.Extensions.Logging;

namespace Moldau.Tables;

internal static partial class LogMessages
{
    [LoggerMessage(9700, LogLevel.Warning, "The table worker cannot work, and tries again: {Reason}")]
    public static partial void WorkerFailed(this ILogger logger, string reason);

    [LoggerMessage(9701, LogLevel.Warning, "The definition of the table {Table} at offset {Offset} is ignored: {Reason}")]
    public static partial void DefinitionIgnored(this ILogger logger, string table, long offset, string reason);

    [LoggerMessage(9702, LogLevel.Information, "Table {Table} is written to {Location}")]
    public static partial void TableOpened(this ILogger logger, string table, string location);

    [LoggerMessage(9703, LogLevel.Warning, "Table {Table}: {Problem}")]
    public static partial void TableHindered(this ILogger logger, Exception? defect, string table, string problem);

    [LoggerMessage(9704, LogLevel.Warning, "Table {Table} differs from its topic: {Gap}")]
    public static partial void GapFound(this ILogger logger, string table, TableGap gap);

    [LoggerMessage(9705, LogLevel.Information, "Table {Table} drops what it has not committed, and continues at its offsets: {Reason}")]
    public static partial void Superseded(this ILogger logger, string table, string reason);

    [LoggerMessage(
        9706,
        LogLevel.Warning,
        "Table {Table}: records do not fit, and are in {Destination} with the reasons (records: {Count})"
    )]
    public static partial void ErrorRowsCommitted(this ILogger logger, string table, long count, string destination);

    [LoggerMessage(9707, LogLevel.Debug, "Table {Table} has committed {Rows} rows in {Files} files")]
    public static partial void Committed(this ILogger logger, string table, long rows, int files);

    [LoggerMessage(9708, LogLevel.Information, "Table {Table} cannot {Task}: {Reason}")]
    public static partial void ChoreFailed(this ILogger logger, string table, string task, string reason);

    [LoggerMessage(9709, LogLevel.Information, "The table at {Location} has the schema {SchemaId} now")]
    public static partial void SchemaChanged(this ILogger logger, string location, int schemaId);

    [LoggerMessage(9710, LogLevel.Information, "A request for the table at {Location} has failed, and is repeated: {Reason}")]
    public static partial void Retrying(this ILogger logger, string location, string reason);

    [LoggerMessage(
        9711,
        LogLevel.Warning,
        "Table {Table}: queries of its columns miss values at '{Field}', which are only in _kafka_rescued"
    )]
    public static partial void ValueRescued(this ILogger logger, string table, string field);

    [LoggerMessage(9712, LogLevel.Information, "The file {Path} is not merged: {Reason}")]
    public static partial void FileLeftAlone(this ILogger logger, string path, string reason);

    [LoggerMessage(9713, LogLevel.Debug, "The table at {Location} has removed {Count} {Things}")]
    public static partial void Removed(this ILogger logger, string location, int count, string things);

    [LoggerMessage(9714, LogLevel.Warning, "The column {Column} of the table at {Location} does not become {Type}: {Reason}")]
    public static partial void NotWidened(this ILogger logger, string location, string column, string type, string reason);

    [LoggerMessage(9715, LogLevel.Warning, "Rows of {Path} are deleted by equality, which not all readers apply: {Reason}")]
    public static partial void DeletedByEquality(this ILogger logger, string path, string reason);

    [LoggerMessage(
        9716,
        LogLevel.Warning,
        "{Count} rows of the table at {Location} keep Debezium's placeholder, as in {Field}: the table has no earlier row of their key"
    )]
    public static partial void ValuesUnavailable(this ILogger logger, string location, int count, string field);

    [LoggerMessage(
        9717,
        LogLevel.Warning,
        "{Count} error rows of the table at {Location} are not replayed: the topic no longer shows whether their keys were deleted since"
    )]
    public static partial void NotReplayed(this ILogger logger, string location, int count);

    [LoggerMessage(9718, LogLevel.Information, "Table {Table} has taken records from its errors (taken: {Count}, remaining: {Remaining})")]
    public static partial void Retried(this ILogger logger, string table, long count, long remaining);

    [LoggerMessage(9719, LogLevel.Information, "Table {Table}: {User} has asked to {Change}")]
    public static partial void ChangeAccepted(this ILogger logger, string table, string user, string change);

    [LoggerMessage(9720, LogLevel.Warning, "Table {Table} would keep running if its owner lost access to the topic: {Reason}")]
    public static partial void OwnerUnchecked(this ILogger logger, string table, string reason);

    [LoggerMessage(9721, LogLevel.Warning, "The change of the table {Table} at offset {Offset} waits for access to its proof: {Reason}")]
    public static partial void ChangeUnchecked(this ILogger logger, string table, long offset, string reason);

    [LoggerMessage(9722, LogLevel.Warning, "The topic {Topic} has lost the accepted definitions of tables. The worker restores them")]
    public static partial void LedgerLost(this ILogger logger, string topic);

    [LoggerMessage(9723, LogLevel.Warning, "Tables are at risk: {Problem}")]
    public static partial void LedgerAtRisk(this ILogger logger, string problem);

    [LoggerMessage(
        9724,
        LogLevel.Warning,
        "Records of {Topic} are skipped, because it has more than {Limit} names of tables (records: {Count})"
    )]
    public static partial void DefinitionsSkipped(this ILogger logger, long count, string topic, int limit);

    [LoggerMessage(9725, LogLevel.Warning, "The table at {Location} forgets {Count} deleted keys early: {Reason}")]
    public static partial void DeletionsForgotten(this ILogger logger, string location, long count, string reason);

    [LoggerMessage(
        9726,
        LogLevel.Warning,
        "The table at {Location} expires snapshots early: its catalog refuses more than {Limit} bytes of metadata"
    )]
    public static partial void MetadataCrowded(this ILogger logger, string location, long limit);

    [LoggerMessage(
        9727,
        LogLevel.Warning,
        "The table at {Location} forgets the TRUNCATE of {Source} while it is behind: earlier changes in other partitions can bring rows back"
    )]
    public static partial void TruncationForgotten(this ILogger logger, string location, string source);
}

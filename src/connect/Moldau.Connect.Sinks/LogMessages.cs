using Microsoft.Extensions.Logging;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks;

internal static partial class LogMessages
{
    [LoggerMessage(EventId = 11300, Level = LogLevel.Information, Message = "Ran {Statement}")]
    public static partial void TableChanged(this ILogger logger, string statement);

    [LoggerMessage(
        EventId = 12300,
        Level = LogLevel.Warning,
        Message = "The offset of {Partition} was reset, so the task does not continue at the offset " + "{Stored} that the database has"
    )]
    public static partial void OffsetReset(this ILogger logger, TopicPartition partition, long stored);

    [LoggerMessage(EventId = 11310, Level = LogLevel.Debug, Message = "Wrote {Key} (records: {Records})")]
    public static partial void FileWritten(this ILogger logger, string key, int records);

    [LoggerMessage(EventId = 11311, Level = LogLevel.Error, Message = "The work '{Work}' of the object store has failed")]
    public static partial void StoreFailed(this ILogger logger, string work, Exception failure);

    [LoggerMessage(EventId = 11308, Level = LogLevel.Warning, Message = "The records for {Table} have no field {Field}, which {Key} names")]
    public static partial void FieldAbsent(this ILogger logger, string table, string field, string key);

    [LoggerMessage(
        EventId = 11320,
        Level = LogLevel.Warning,
        Message = "Skipped the record at offset {Offset} of {Partition}, as {Key} allows: {Reason}"
    )]
    public static partial void RecordSkipped(this ILogger logger, long offset, TopicPartition partition, string key, string reason);

    [LoggerMessage(
        EventId = 11321,
        Level = LogLevel.Warning,
        Message = "Elasticsearch has a later version of {Count} documents, the first from offset {Offset} of {Partition}, and keeps it. That is "
            + "expected while records are repeated after a restart or a reset of the offsets"
    )]
    public static partial void VersionsOutdated(this ILogger logger, int count, long offset, TopicPartition partition);

    [LoggerMessage(
        EventId = 11322,
        Level = LogLevel.Warning,
        Message = "The index {Index} keeps its mapping, which differs from the schema of the records: {Reason}"
    )]
    public static partial void MappingKept(this ILogger logger, string index, string reason);
}

using Microsoft.Extensions.Logging;
using Moldau.Protocol;

namespace Moldau.Connect;

internal static partial class LogMessages
{
    [LoggerMessage(12400, LogLevel.Warning, "{Partition}, offset {Offset}: the schedule is not delivered, and goes to {Topic}: {Reason}")]
    public static partial void ScheduleRefused(this ILogger logger, TopicPartition partition, long offset, string topic, string reason);

    [LoggerMessage(12401, LogLevel.Warning, "{Partition}, offset {Offset}: the schedule stays pending, but is at risk: {Reason}")]
    public static partial void ScheduleEndangered(this ILogger logger, TopicPartition partition, long offset, string reason);

    [LoggerMessage(
        12402,
        LogLevel.Warning,
        "{Count} pending schedules of {Topic} are due after its retention ends, or cannot be written to their targets"
    )]
    public static partial void SchedulesEndangered(this ILogger logger, long count, string topic);

    [LoggerMessage(
        12403,
        LogLevel.Information,
        "{Partition}, offset {Offset}: the cancellation finds no pending schedule with its id. It was delivered, or is in another partition"
    )]
    public static partial void NothingToCancel(this ILogger logger, TopicPartition partition, long offset);

    [LoggerMessage(12404, LogLevel.Warning, "{Topic} has retention.bytes={Bytes}, which can remove schedules before they are due")]
    public static partial void SchedulesLimitedBySize(this ILogger logger, string topic, long bytes);

    [LoggerMessage(
        12405,
        LogLevel.Warning,
        "{Partition} ends at offset {End}, but was read up to {Read}. An unclean election has removed the schedules between"
    )]
    public static partial void SchedulesTruncated(this ILogger logger, TopicPartition partition, long end, long read);
}

using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>Defines the log messages about share groups and their dead letter queues.</summary>
internal static partial class ShareGroupLogMessages
{
    [LoggerMessage(
        260,
        LogLevel.Warning,
        "Share group {GroupId} could not process record {Offset} of {Partition}, and its dead letter in {Topic} lacks its {Omitted}. Where a size is given, it exceeds max.message.bytes of that topic even when it is compressed"
    )]
    public static partial void DeadLetterIncomplete(
        this ILogger logger,
        string groupId,
        string partition,
        long offset,
        string topic,
        string omitted
    );

    [LoggerMessage(261, LogLevel.Warning, "{Count} more warnings about dead letters of share groups were not logged")]
    public static partial void DeadLetterWarningsDropped(this ILogger logger, int count);

    [LoggerMessage(
        262,
        LogLevel.Information,
        "The offsets of share group {GroupId} for {Topic}-{Partition} were changed or deleted: its locks end, and the next fetch loads them"
    )]
    public static partial void ShareStateReplaced(this ILogger logger, string groupId, string topic, int partition);

    [LoggerMessage(
        263,
        LogLevel.Warning,
        "Share group {GroupId} gets no records of {Partition} until its share coordinator answers: {Error} ({Times} times since the last warning)"
    )]
    public static partial void ShareStateNotConfirmed(this ILogger logger, string groupId, string partition, string error, int times);

    [LoggerMessage(
        3005,
        LogLevel.Warning,
        "Share group {GroupId} keeps records of {Partition} (records: {Records}) until it can write them to its dead letter topic, and stalls "
            + "meanwhile: {Reason} ({Times} times since the last warning)"
    )]
    public static partial void DeadLettersWaiting(
        this ILogger logger,
        string groupId,
        long records,
        string partition,
        string reason,
        int times
    );

    [LoggerMessage(3006, LogLevel.Warning, "Group {GroupId} was given a dead letter topic that does not work yet: {Reason}")]
    public static partial void DeadLetterTopicUnusable(this ILogger logger, string groupId, string reason);

    [LoggerMessage(3001, LogLevel.Error, "The state of share group {GroupId} for {Partition} could not be loaded")]
    public static partial void SharePartitionNotLoaded(this ILogger logger, Exception error, string groupId, string partition);

    [LoggerMessage(
        3003,
        LogLevel.Warning,
        "Share group {GroupId}: the log of {Partition} was truncated to offset {End} after the group had come to offset {Reached}. It continues at offset {Start}"
    )]
    public static partial void ShareStateTruncated(
        this ILogger logger,
        string groupId,
        string partition,
        long end,
        long reached,
        long start
    );

    [LoggerMessage(
        3004,
        LogLevel.Warning,
        "Share group {GroupId} has come to offset {Start} of {Partition}. An unclean election may have replaced "
            + "the records from offset {End} on: to deliver them, reset the group's offset of the partition to that one"
    )]
    public static partial void ShareStartInDoubt(this ILogger logger, string groupId, string partition, long start, long end);

    [LoggerMessage(
        3007,
        LogLevel.Warning,
        "Share group {GroupId} may have lost records of {Partition} before offset {Start}: those that were written after an unclean "
            + "election, and deleted before a member fetched. Their number is unknown"
    )]
    public static partial void ShareTruncationDeleted(this ILogger logger, string groupId, string partition, long start);
}

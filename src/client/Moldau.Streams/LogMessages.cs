using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Streams.Contract;

namespace Moldau.Streams;

/// <summary>Defines the log messages of the package. Event ids: 600-699.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(600, LogLevel.Information, "{Application}: instance {Instance} starts, with its state in {Folder}")]
    public static partial void InstanceStarts(this ILogger logger, string application, Guid instance, string folder);

    [LoggerMessage(601, LogLevel.Warning, "{Application}: {Problem}")]
    public static partial void ProblemLasts(this ILogger logger, string application, string problem);

    [LoggerMessage(602, LogLevel.Information, "{Application}: resolved: {Problem}")]
    public static partial void ProblemEnded(this ILogger logger, string application, string problem);

    [LoggerMessage(603, LogLevel.Information, "Created the internal topic {Topic} with {Partitions} partitions")]
    public static partial void TopicCreated(this ILogger logger, string topic, int partitions);

    [LoggerMessage(604, LogLevel.Information, "{Application}: the instance starts again, because {Reason}")]
    public static partial void SessionEnds(this ILogger logger, string application, string reason);

    [LoggerMessage(
        605,
        LogLevel.Information,
        "{Application}: thread {Thread} has the tasks [{Tasks}]; standbys of the instance: [{Standbys}]"
    )]
    public static partial void TasksAssigned(this ILogger logger, string application, int thread, string tasks, string standbys);

    [LoggerMessage(606, LogLevel.Information, "{Application}: restoring (tasks: {Tasks}, records left: {Records})")]
    public static partial void Restoring(this ILogger logger, string application, int tasks, long records);

    [LoggerMessage(607, LogLevel.Information, "{Application}: task {Task} runs, after {Time} for its offsets and its state")]
    public static partial void TaskRuns(this ILogger logger, string application, TaskId task, TimeSpan time);

    [LoggerMessage(608, LogLevel.Warning, "The store {Store} is restored from the start of {Topic}: {Reason}")]
    public static partial void StoreRebuilt(this ILogger logger, string store, string topic, string reason);

    [LoggerMessage(
        609,
        LogLevel.Information,
        "{Application}: deleted the local state of {What}, which this instance does not need any more"
    )]
    public static partial void StateDeleted(this ILogger logger, string application, string what);

    [LoggerMessage(
        610,
        LogLevel.Warning,
        "{Application}: task {Task} has state, but neither its offsets nor a checkpoint have its clocks. Records that it reads again count twice, and closed windows may be sent again; StreamsInstance.ResetAsync begins without state"
    )]
    public static partial void StateWithoutOffsets(this ILogger logger, string application, TaskId task);

    [LoggerMessage(
        611,
        LogLevel.Warning,
        "{Application}: '{Operator}', {Partition}, offset {Offset}: {What}. The metric kafka.streams.incidents counts all such records"
    )]
    public static partial void RecordIncident(
        this ILogger logger,
        Exception? failure,
        string application,
        string @operator,
        TopicPartition partition,
        long offset,
        string what
    );

    [LoggerMessage(612, LogLevel.Warning, "{Application}: {Step} has failed, which loses no records: {Reason}")]
    public static partial void StepFailed(this ILogger logger, string application, string step, string reason);

    [LoggerMessage(
        613,
        LogLevel.Warning,
        "The changelog {Topic} has retention.ms={Actual}, and its windows need {Needed}: a restoration may miss windows. Set it to -1, and the application purges the topic by event time"
    )]
    public static partial void RetentionTooShort(this ILogger logger, string topic, long actual, long needed);

    [LoggerMessage(
        614,
        LogLevel.Warning,
        "{Application}: the committed offset of {Partition} {Change}. Its task continues at offset {Offset}, with the clocks of its checkpoint"
    )]
    public static partial void OffsetRecovered(
        this ILogger logger,
        string application,
        TopicPartition partition,
        string change,
        long offset
    );

    [LoggerMessage(615, LogLevel.Warning, "{Application}: {Loss}. The application goes on without that, because Forget names '{Name}'")]
    public static partial void LossAccepted(this ILogger logger, string application, string loss, string name);

    [LoggerMessage(616, LogLevel.Information, "Changed {Keys} of the internal topic {Topic}")]
    public static partial void TopicConfigured(this ILogger logger, string keys, string topic);

    [LoggerMessage(
        617,
        LogLevel.Warning,
        "{Application}: runs without its checkpoint topic {Topic}, which it may not create or describe ({Error}). If its offsets expire or are moved, records can count twice. Stop all instances, create the topic with one partition and cleanup.policy=compact, and allow Read and Write on it"
    )]
    public static partial void CheckpointsMissing(this ILogger logger, string application, string topic, ErrorCode error);

    [LoggerMessage(
        618,
        LogLevel.Warning,
        "{Application}: runs without its changelog {Topic}, which it may not create or describe ({Error}). Delayed records are joined with the current rows, and not with those of their time. Create the topic with the partitions of the table, cleanup.policy=compact,delete and retention.ms=-1, allow Read, Write and Delete on it, and restart all instances"
    )]
    public static partial void ReplacedRowsMissing(this ILogger logger, string application, string topic, ErrorCode error);

    [LoggerMessage(
        619,
        LogLevel.Warning,
        "{Application}: the retention.ms of {Changelog} may have deleted windows that were still open. Its task continues, and stops if a record needs one of them. Set it to -1"
    )]
    public static partial void WindowsMayBeMissing(this ILogger logger, string application, TopicPartition changelog);

    [LoggerMessage(
        620,
        LogLevel.Information,
        "{Application}: windows and timers wait for {Partition}, which gets no records but may be behind the others. IdlePartitionsAfter sets for how long"
    )]
    public static partial void InputAwaited(this ILogger logger, string application, TopicPartition partition);

    [LoggerMessage(621, LogLevel.Warning, "{Application}: {Loss}")]
    public static partial void StateIncomplete(this ILogger logger, string application, string loss);

    [LoggerMessage(
        622,
        LogLevel.Warning,
        "{Application}: runs without its changelog {Topic}, which it may not create or describe ({Error}). If the delegates before that GroupBy change, it subtracts other values than it has added. Create the topic with the partitions of the table and cleanup.policy=compact, allow Read and Write on it, and restart all instances"
    )]
    public static partial void GroupedRowsMissing(this ILogger logger, string application, string topic, ErrorCode error);
}

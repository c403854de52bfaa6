using Microsoft.Extensions.Logging;
using Moldau.Protocol;

namespace Moldau.Client.Hosting;

/// <summary>Defines the log messages of the package. Event ids: 300-399.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(
        300,
        LogLevel.Warning,
        "{Partition}, offset {Offset}: the handler has failed, failure {Failures}; retries: {Retries}, the next one after {Delay}"
    )]
    public static partial void RecordFailed(
        this ILogger logger,
        Exception failure,
        TopicPartition partition,
        long offset,
        int failures,
        int retries,
        TimeSpan delay
    );

    [LoggerMessage(
        301,
        LogLevel.Warning,
        "The handler has failed for a batch (records: {Records}) that begins at {Partition}, offset {Offset}; its records are handled one by one"
    )]
    public static partial void BatchFailed(this ILogger logger, Exception failure, int records, TopicPartition partition, long offset);

    [LoggerMessage(302, LogLevel.Error, "{Partition}, offset {Offset}: the record is given up and written to topic '{Topic}'")]
    public static partial void RecordGivenUp(this ILogger logger, Exception failure, TopicPartition partition, long offset, string topic);

    [LoggerMessage(303, LogLevel.Warning, "The worker of group '{Group}' cannot read at the moment; it retries: {Reason}")]
    public static partial void PollFailed(this ILogger logger, string group, string reason);

    [LoggerMessage(
        304,
        LogLevel.Warning,
        "Offsets of group '{Group}' are not committed. Unless a later commit succeeds, their records are handled again: {Reason}"
    )]
    public static partial void CommitFailed(this ILogger logger, string group, string reason);

    [LoggerMessage(
        305,
        LogLevel.Warning,
        "Handlers of group '{Group}' have not ended within {Limit} (DrainWithin) and were cancelled; their records are handled again"
    )]
    public static partial void DrainTimedOut(this ILogger logger, string group, TimeSpan limit);

    [LoggerMessage(
        308,
        LogLevel.Warning,
        "{Partition}, offset {Offset}: records are damaged; the worker reads them again, because another replica may have an undamaged copy: {Reason}"
    )]
    public static partial void RecordsDamaged(this ILogger logger, TopicPartition partition, long offset, string reason);

    [LoggerMessage(
        309,
        LogLevel.Error,
        "{Partition}: the damaged records from offset {Offset} to before {Next} are skipped; a dead letter in topic '{Topic}' names their place"
    )]
    public static partial void RecordsSkipped(this ILogger logger, TopicPartition partition, long offset, long next, string topic);

    [LoggerMessage(307, LogLevel.Debug, "Group '{Group}' revokes {Partitions}; the worker commits {Offsets}")]
    public static partial void PartitionsRevoked(this ILogger logger, string group, string partitions, string offsets);

    [LoggerMessage(
        310,
        LogLevel.Warning,
        "The worker of group '{Group}' is paused at {Partition}, offset {Offset}, and tries again after {Interval}: {Reason}"
    )]
    public static partial void WorkerPaused(
        this ILogger logger,
        Exception failure,
        string group,
        TopicPartition partition,
        long offset,
        TimeSpan interval,
        string reason
    );

    [LoggerMessage(340, LogLevel.Warning, "The worker of group '{Group}' for topic '{Topic}' makes no progress: {Reason}")]
    public static partial void WorkerStalls(this ILogger logger, string group, string topic, string reason);

    [LoggerMessage(311, LogLevel.Information, "The worker of group '{Group}' for topic '{Topic}' continues after a pause of {Time}")]
    public static partial void WorkerResumed(this ILogger logger, string group, string topic, TimeSpan time);

    [LoggerMessage(
        312,
        LogLevel.Warning,
        "{Partition}, offset {Offset}: the worker of group '{Group}' has been handling the record for {Seconds} s. TimeLimit cancels slow handlers; WarnAfter allows more time"
    )]
    public static partial void HandlerHangs(this ILogger logger, TopicPartition partition, long offset, string group, long seconds);

    [LoggerMessage(
        313,
        LogLevel.Error,
        "{Partition}, offset {Offset}: the handler of group '{Group}' has been running for {Seconds} s, although its token was cancelled after {Limit} (TimeLimit). The worker waits for it; pass the token to the calls of the handler"
    )]
    public static partial void HandlerIgnoresLimit(
        this ILogger logger,
        TopicPartition partition,
        long offset,
        string group,
        long seconds,
        TimeSpan limit
    );

    [LoggerMessage(
        314,
        LogLevel.Error,
        "{Partition}, offset {Offset}: the record is too large for topic '{Topic}', also when compressed; its dead letter lacks {Omitted} and cannot be sent back. Raise max.message.bytes of the topic and max.request.size of the client"
    )]
    public static partial void DeadLetterIncomplete(
        this ILogger logger,
        TopicPartition partition,
        long offset,
        string topic,
        string omitted
    );

    [LoggerMessage(
        315,
        LogLevel.Warning,
        "{Partition}, offset {Offset}: the record is too large for retry topic '{Topic}', also when compressed, and skips it. Raise max.message.bytes of the topic and max.request.size of the client"
    )]
    public static partial void RetryTooLarge(this ILogger logger, TopicPartition partition, long offset, string topic);

    [LoggerMessage(
        316,
        LogLevel.Warning,
        "{Partition}, offset {Offset}: the record has failed in delivery {Delivery} and is released; share group '{Group}' delivers it again, up to its share.delivery.count.limit"
    )]
    public static partial void RecordReleased(
        this ILogger logger,
        Exception failure,
        TopicPartition partition,
        long offset,
        int delivery,
        string group
    );

    [LoggerMessage(
        317,
        LogLevel.Error,
        "{Partition}, offset {Offset}: the record is rejected; share group '{Group}' does not deliver it again"
    )]
    public static partial void RecordRejected(this ILogger logger, Exception failure, TopicPartition partition, long offset, string group);

    [LoggerMessage(
        318,
        LogLevel.Warning,
        "Share group '{Group}': properties without effect on its worker: {Names}. A share group has settings of its own, such as share.auto.offset.reset"
    )]
    public static partial void PropertiesNotShared(this ILogger logger, string group, string names);

    [LoggerMessage(330, LogLevel.Warning, "The worker of group '{Group}' ignores the property {Name}: {Reason}")]
    public static partial void PropertyOverruled(this ILogger logger, string group, string name, string reason);

    [LoggerMessage(
        331,
        LogLevel.Warning,
        "The worker of group '{Group}' leaves records in its retry topic '{Topic}' to group '{Owner}', which has written them. If that is its former name, nobody handles them: add AdoptRetries(group: \"{Owner}\"), and reset the offsets of the retry topic"
    )]
    public static partial void RetriesOfOtherGroup(this ILogger logger, string group, string topic, string owner);

    [LoggerMessage(
        332,
        LogLevel.Warning,
        "Failed records of group '{Group}' (at most {Count}) wait in '{Topic}', which is no longer a retry topic of its worker. To handle them, add FormerRetryTopic(\"{Topic}\")"
    )]
    public static partial void RetriesStranded(this ILogger logger, long count, string group, string topic);

    [LoggerMessage(333, LogLevel.Debug, "The worker of group '{Group}' cannot look for former retry topics at the moment: {Reason}")]
    public static partial void RetriesNotChecked(this ILogger logger, string group, string reason);

    [LoggerMessage(
        334,
        LogLevel.Warning,
        "{Partition}, offset {Offset}: a record that the handler has enqueued was not delivered. The partition is handled again from its first uncommitted record"
    )]
    public static partial void OutputNotDelivered(this ILogger logger, Exception failure, TopicPartition partition, long offset);

    [LoggerMessage(306, LogLevel.Warning, "Client '{Client}': properties without effect: {Names}")]
    public static partial void PropertiesIgnored(this ILogger logger, string client, string names);

    [LoggerMessage(10200, LogLevel.Information, "The application has {Change} the worker of group '{Group}' for topic '{Topic}'")]
    public static partial void WorkerSwitched(this ILogger logger, string change, string group, string topic);
}

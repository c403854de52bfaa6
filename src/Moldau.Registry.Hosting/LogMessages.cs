using Microsoft.Extensions.Logging;

namespace Moldau.Registry.Hosting;

/// <summary>Defines the log messages of the schema registry.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(406, LogLevel.Warning, "The schema registry ignores a record of {Problem}")]
    public static partial void SchemaRecordIgnored(this ILogger logger, string problem);

    [LoggerMessage(400, LogLevel.Debug, "The schema registry has not read its topic yet: {Reason}")]
    public static partial void TopicNotRead(this ILogger logger, string reason);

    [LoggerMessage(
        401,
        LogLevel.Warning,
        "The schema registry cannot follow its topic, and serves only the schemas that it knows by id: {Reason}"
    )]
    public static partial void TopicLost(this ILogger logger, string reason);

    [LoggerMessage(402, LogLevel.Information, "The schema registry follows its topic again")]
    public static partial void TopicRegained(this ILogger logger);

    [LoggerMessage(403, LogLevel.Information, "The schema registry reads its topic from the beginning: {Reason}")]
    public static partial void TopicReadAgain(this ILogger logger, string reason);

    [LoggerMessage(
        404,
        LogLevel.Warning,
        "The schema registry cannot write the records that keep ids from being given out again after compaction; it retries: {Reason}"
    )]
    public static partial void IdsNotProtected(this ILogger logger, string reason);

    [LoggerMessage(EventId = 405, Message = "The schema registry begins a change again: {Reason}")]
    public static partial void ChangeRepeated(this ILogger logger, LogLevel level, string reason);
}

using Microsoft.Extensions.Logging;

namespace Moldau.Registry.Hosting;

/// <summary>Defines the log messages of the schema registry.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(6, LogLevel.Warning, "The schema registry ignores a record of {Problem}")]
    public static partial void SchemaRecordIgnored(this ILogger logger, string problem);

    [LoggerMessage(400, LogLevel.Debug, "The schema registry has not read its topic yet: {Reason}")]
    public static partial void TopicNotRead(this ILogger logger, string reason);
}

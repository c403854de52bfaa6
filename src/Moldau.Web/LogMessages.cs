using Microsoft.Extensions.Logging;

namespace Moldau.Web;

/// <summary>Defines the log messages of the web console and the schema registry.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(432, LogLevel.Information, "The web console is at {Url}")]
    public static partial void ServingConsole(this ILogger logger, string url);

    [LoggerMessage(434, LogLevel.Information, "The schema registry is at {Url}")]
    public static partial void ServingSchemas(this ILogger logger, string url);

    [LoggerMessage(
        433,
        LogLevel.Error,
        "The web console or the schema registry failed to answer a request. Clients of the node are not affected. This is a bug: please report it"
    )]
    public static partial void WebFailed(this ILogger logger, Exception failure);

    [LoggerMessage(435, LogLevel.Warning, "The schema registry cannot answer: {Reason}")]
    public static partial void SchemasUnavailable(this ILogger logger, string reason);

    [LoggerMessage(430, LogLevel.Warning, "{Method} {Path} was not answered within {Seconds} s; its connection is closed")]
    public static partial void AnswerTooLate(this ILogger logger, string method, string path, double seconds);

    [LoggerMessage(
        9111,
        LogLevel.Warning,
        "The HTTP connection from {Remote} is closed: it is too slow to send the rest of a body of up to {Bytes} bytes, while other requests wait for memory"
    )]
    public static partial void SlowUploadClosed(this ILogger logger, string remote, int bytes);

    [LoggerMessage(
        431,
        LogLevel.Warning,
        "The cluster does not confirm permissions. The schema registry has served a schema to {User} by earlier ones, and {Times} schemas since the last warning"
    )]
    public static partial void ServedByEarlierPermissions(this ILogger logger, string user, int times);
}

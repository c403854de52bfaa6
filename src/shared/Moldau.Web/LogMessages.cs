using Microsoft.Extensions.Logging;

namespace Moldau.Web;

/// <summary>Defines the log messages of the web server.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(
        433,
        LogLevel.Error,
        "A web server failed to answer a request. Kafka clients are not affected. This is a bug: please report it"
    )]
    public static partial void WebFailed(this ILogger logger, Exception failure);

    [LoggerMessage(430, LogLevel.Warning, "{Method} {Path} was not answered within {Seconds} s; its connection is closed")]
    public static partial void AnswerTooLate(this ILogger logger, string method, string path, double seconds);

    [LoggerMessage(
        9111,
        LogLevel.Warning,
        "The HTTP connection from {Remote} is closed: it is too slow to send the rest of a body of up to {Bytes} bytes, while other requests wait for memory"
    )]
    public static partial void SlowUploadClosed(this ILogger logger, string remote, int bytes);
}

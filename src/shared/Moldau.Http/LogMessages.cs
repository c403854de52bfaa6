using System.Net;
using Microsoft.Extensions.Logging;

namespace Moldau.Http;

/// <summary>Defines the log messages of HTTP servers. They go to the log of a node, and share its event ids.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(
        87,
        LogLevel.Warning,
        "Listener {Listener} failed to accept connections, {Times} times since the last warning: {Reason}"
    )]
    public static partial void AcceptFailed(this ILogger logger, string listener, int times, string reason);

    [LoggerMessage(
        81,
        LogLevel.Error,
        "An HTTP request failed; its connection is closed. Clients of the node are not affected. This is a bug: please report it"
    )]
    public static partial void MonitoringFailed(this ILogger logger, Exception failure);

    [LoggerMessage(
        88,
        LogLevel.Warning,
        "The HTTP server at {Address} has its maximum of {Limit} connections. {Times} new ones since the last warning have waited, or taken the place of an idle one"
    )]
    public static partial void HttpConnectionsExhausted(this ILogger logger, EndPoint address, int limit, int times);
}

using Microsoft.Extensions.Logging;

namespace Moldau.Hosting;

/// <summary>The messages that the host of the nodes logs.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(440, LogLevel.Warning, "{Warning}")]
    public static partial void ConfigurationWarning(this ILogger logger, string warning);

    [LoggerMessage(441, LogLevel.Warning, "A copy of {Directory} will not be recognized as one: {Reason}")]
    public static partial void AddressNotRemembered(this ILogger logger, string directory, string reason);

    [LoggerMessage(442, LogLevel.Warning, "The service '{Name}' has not stopped within {Seconds} s; the shutdown continues without it")]
    public static partial void ServiceNotStopped(this ILogger logger, string name, double seconds);

    [LoggerMessage(443, LogLevel.Information, "On node {NodeId}, {Reason}")]
    public static partial void ServiceOff(this ILogger logger, int nodeId, string reason);

    [LoggerMessage(
        444,
        LogLevel.Warning,
        "Could not check whether the original of this node's data still runs at {Host}:{Port}: {Reason}. If it does, stop this node"
    )]
    public static partial void OriginalNotRuledOut(this ILogger logger, string host, int port, string reason);
}

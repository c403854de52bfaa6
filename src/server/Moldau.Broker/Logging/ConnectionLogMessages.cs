using System.Net;
using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>Defines the log messages about connections, requests and the metrics that clients push.</summary>
internal static partial class ConnectionLogMessages
{
    [LoggerMessage(
        1,
        LogLevel.Error,
        "{Api} request (version {Version}) from {Remote} failed; {Consequence}. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void RequestFailed(
        this ILogger logger,
        string api,
        short version,
        EndPoint remote,
        string consequence,
        Exception failure
    );

    [LoggerMessage(2, LogLevel.Debug, "The connection from {Remote} ended: {Reason}")]
    public static partial void ConnectionEnded(this ILogger logger, EndPoint remote, string reason);

    [LoggerMessage(3, LogLevel.Warning, "Listener {Listener} failed to accept connections, {Times} times since the last warning: {Reason}")]
    public static partial void AcceptFailed(this ILogger logger, string listener, int times, string reason);

    [LoggerMessage(
        4,
        LogLevel.Warning,
        "Listener {Listener} refused {Times} connections since the last warning, the latest from {Remote}: the address has reached max.connections.per.ip. Raise it, or let the clients there share connections"
    )]
    public static partial void ConnectionRefused(this ILogger logger, string listener, int times, EndPoint remote);

    [LoggerMessage(5, LogLevel.Warning, "Listener {Listener} refused {Times} connections since the last warning: {Reason}")]
    public static partial void ConnectionsRefused(this ILogger logger, string listener, int times, string reason);

    [LoggerMessage(
        6,
        LogLevel.Warning,
        "Listener {Listener} delays new connections, because max.connections is reached. Raise it, or close connections that are not needed"
    )]
    public static partial void ConnectionsWait(this ILogger logger, string listener);

    [LoggerMessage(
        7,
        LogLevel.Error,
        "The connection from {Remote} failed and is closed. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void ConnectionFailed(this ILogger logger, EndPoint remote, Exception failure);

    [LoggerMessage(
        8,
        LogLevel.Warning,
        "max.connections.per.ip.overrides: host {Host} cannot be resolved, so its limit does not apply. Names are resolved again when the node's configuration changes"
    )]
    public static partial void HostUnknown(this ILogger logger, string host);

    [LoggerMessage(
        9,
        LogLevel.Warning,
        "The quota of host {Host} does not apply, because its name cannot be resolved. Names are resolved again when a quota changes; use an IP address to be sure"
    )]
    public static partial void QuotaHostUnknown(this ILogger logger, string host);

    [LoggerMessage(
        206,
        LogLevel.Warning,
        "The metrics of {Times} clients were dropped since the last warning, because those of others take {Bytes} bytes. Subscribe to fewer metrics, or to fewer clients"
    )]
    public static partial void TelemetryDropped(this ILogger logger, int times, int bytes);

    [LoggerMessage(207, LogLevel.Debug, "Client {ClientId} ({Software} {Version}) has pushed {Count} metrics")]
    public static partial void TelemetryPushed(this ILogger logger, string clientId, string software, string version, int count);
}

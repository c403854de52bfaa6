using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>Defines the log messages about the start, registration and shutdown of a node, and its monitoring.</summary>
internal static partial class NodeLogMessages
{
    [LoggerMessage(30, LogLevel.Information, "Broker {NodeId} is registered with epoch {Epoch}")]
    public static partial void Registered(this ILogger logger, int nodeId, long epoch);

    [LoggerMessage(31, LogLevel.Information, "The controller refused the registration of broker {NodeId}: {Error}; retrying")]
    public static partial void RegistrationRefused(this ILogger logger, int nodeId, string error);

    [LoggerMessage(32, LogLevel.Information, "Node {NodeId} accepts connections on {Listeners}")]
    public static partial void Serving(this ILogger logger, int nodeId, string listeners);

    [LoggerMessage(
        10500,
        LogLevel.Information,
        "Listener {Listener} accepts IPv6 connections on port {Port} too, because its advertised host {Host} has an IPv6 address"
    )]
    public static partial void ServingIPv6(this ILogger logger, string listener, int port, string host);

    [LoggerMessage(10501, LogLevel.Information, "Listener {Listener} accepts only IPv4 connections: {Reason}")]
    public static partial void NotServingIPv6(this ILogger logger, string listener, string reason);

    [LoggerMessage(33, LogLevel.Warning, "The controller refused a heartbeat of broker {NodeId}: {Error}")]
    public static partial void HeartbeatRefused(this ILogger logger, int nodeId, string error);

    [LoggerMessage(34, LogLevel.Information, "Node {NodeId} is stopping")]
    public static partial void Stopping(this ILogger logger, int nodeId);

    [LoggerMessage(35, LogLevel.Critical, "Node {NodeId} stops after a fatal error: {Reason}")]
    public static partial void NodeFailed(this ILogger logger, int nodeId, string reason, Exception? bug);

    [LoggerMessage(80, LogLevel.Information, "Node {NodeId} serves metrics and health on http://{Address}")]
    public static partial void ServingMetrics(this ILogger logger, int nodeId, string address);

    [LoggerMessage(
        86,
        LogLevel.Warning,
        "moldau.metrics.listener has no effect on node {NodeId}: a BrokerNode serves no HTTP. Start the node with KafkaServer of Moldau.Hosting, or with 'moldau start'"
    )]
    public static partial void MetricsNotServed(this ILogger logger, int nodeId);

    [LoggerMessage(12500, LogLevel.Warning, "Cannot read when topics were last used, so 'moldau usage' counts from now: {Reason}")]
    public static partial void ActivityNotRead(this ILogger logger, string reason);

    [LoggerMessage(12501, LogLevel.Warning, "Cannot save when topics were last used, and will try again: {Reason}")]
    public static partial void ActivityNotSaved(this ILogger logger, string reason);

    [LoggerMessage(
        1000,
        LogLevel.Warning,
        "{Times} events of the kind {Kind} were neither logged nor kept: there are too many different ones"
    )]
    public static partial void EventsLost(this ILogger logger, long times, string kind);
}

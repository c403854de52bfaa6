using System.Net;
using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>Defines the log messages about authentication, certificates and the audit log.</summary>
internal static partial class SecurityLogMessages
{
    [LoggerMessage(
        84,
        LogLevel.Warning,
        "Listener {Listener} closed {Times} connections since the last warning, the latest from {Remote}: too many clients of the address have not logged in (moldau.login.max.connections.per.ip)"
    )]
    public static partial void LoginsRefused(this ILogger logger, string listener, int times, EndPoint remote);

    [LoggerMessage(
        90,
        LogLevel.Information,
        "Listener {Listener} refused a login from {Remote} ({Times} since the last message): {Reason}"
    )]
    public static partial void LoginRefused(this ILogger logger, string listener, EndPoint remote, int times, string reason);

    [LoggerMessage(91, LogLevel.Error, "Listener {Listener} keeps its SASL configuration, because the new one is invalid: {Reason}")]
    public static partial void SaslNotReconfigured(this ILogger logger, string listener, string reason);

    [LoggerMessage(
        92,
        LogLevel.Warning,
        "Listener {Listener} accepts unsecured access tokens: anyone can log in as anyone. Set sasl.oauthbearer.jwks.endpoint.url to accept signed ones only"
    )]
    public static partial void UnsecuredTokensAccepted(this ILogger logger, string listener);

    [LoggerMessage(
        93,
        LogLevel.Warning,
        "Listener {Listener} has accepted a login from {Remote} that Apache Kafka 4 would refuse: {Reason}. Update the client before the cluster goes back to Apache Kafka"
    )]
    public static partial void LoginTolerated(this ILogger logger, string listener, EndPoint remote, string reason);

    [LoggerMessage(
        94,
        LogLevel.Error,
        "Listener {Listener} refuses all access tokens: it has no keys to check them. Set sasl.oauthbearer.jwks.endpoint.url, or for development sasl.server.callback.handler.class={Unsecured}, which lets anyone log in as anyone"
    )]
    public static partial void TokensUncheckable(this ILogger logger, string listener, string unsecured);

    [LoggerMessage(3020, LogLevel.Error, "Listener {Listener} refuses all access tokens: {Reason}")]
    public static partial void TokenKeysMissing(this ILogger logger, string listener, string reason);

    [LoggerMessage(3021, LogLevel.Warning, "Listener {Listener} checks access tokens with the keys that it has read earlier: {Reason}")]
    public static partial void TokenKeysOutdated(this ILogger logger, string listener, string reason);

    [LoggerMessage(208, LogLevel.Warning, "Listener {Listener} refused the client at {Remote} ({Times} since the last warning): {Reason}")]
    public static partial void ClientRefused(this ILogger logger, string listener, EndPoint remote, int times, string reason);

    [LoggerMessage(
        230,
        LogLevel.Error,
        "The audit log {Path} cannot be written: {Reason}. What the node refuses is not recorded until it can; check the path and the space of the disk"
    )]
    public static partial void AuditLogFailed(this ILogger logger, string path, string reason);

    [LoggerMessage(
        231,
        LogLevel.Error,
        "The audit log cannot be written to the topic {Topic}: {Reason}. The node tries again; what does not fit into its memory meanwhile is only counted"
    )]
    public static partial void AuditTopicFailed(this ILogger logger, string topic, string reason);

    [LoggerMessage(232, LogLevel.Warning, "The audit log was not written completely before the node stopped (lost records: {Count})")]
    public static partial void AuditIncomplete(this ILogger logger, int count);
}

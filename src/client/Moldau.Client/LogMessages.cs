using Microsoft.Extensions.Logging;
using Moldau.Protocol;

namespace Moldau.Client;

/// <summary>
/// Defines the log messages of the client. Event ids: connections and metadata 2001-2099, producer 2100-2199, consumer 2200-2299, 220 and 221.
/// </summary>
internal static partial class LogMessages
{
    [LoggerMessage(2001, LogLevel.Warning, "No broker responds to metadata requests (bootstrap.servers: {Bootstrap}): {Reason}")]
    public static partial void MetadataRefreshFailed(this ILogger logger, string bootstrap, string reason);

    [LoggerMessage(2002, LogLevel.Information, "Metadata requests succeed again")]
    public static partial void MetadataRefreshed(this ILogger logger);

    [LoggerMessage(2003, LogLevel.Warning, "Consumers are waiting for topics that cannot be read yet ({Count}): {Topics}")]
    public static partial void TopicsMissing(this ILogger logger, int count, string topics);

    [LoggerMessage(2004, LogLevel.Error, "The client is closed because of an unhandled exception in its loop '{Loop}'")]
    public static partial void LoopFailed(this ILogger logger, Exception failure, string loop);

    [LoggerMessage(
        2005,
        LogLevel.Warning,
        "{Partition} is read from the beginning: the topic was deleted and created again, so that the position {Position} is invalid"
    )]
    public static partial void TopicRecreated(this ILogger logger, TopicPartition partition, long position);

    [LoggerMessage(
        2008,
        LogLevel.Warning,
        "The broker at {Host}:{Port} does not answer, and the cluster has replaced it. Its connections are closed, and the requests are retried"
    )]
    public static partial void SilentBrokerAbandoned(this ILogger logger, string host, int port);

    [LoggerMessage(
        2007,
        LogLevel.Information,
        "The brokers refuse the metrics of the client, which sends no more (enable.metrics.push): {Reason}"
    )]
    public static partial void MetricsRefused(this ILogger logger, string reason);

    [LoggerMessage(
        2006,
        LogLevel.Warning,
        "No new access token. The current one is used until {Expiry:u}, and the request is repeated: {Reason}"
    )]
    public static partial void TokenNotRenewed(this ILogger logger, DateTimeOffset expiry, string reason);

    [LoggerMessage(2050, LogLevel.Error, "A broker is not used: {Reason}")]
    public static partial void ClusterRefused(this ILogger logger, string reason);

    [LoggerMessage(2051, LogLevel.Warning, "The client leaves cluster {Former} for cluster {Current}, which it has found at {Host}:{Port}")]
    public static partial void ClusterChanged(this ILogger logger, string former, string current, string host, int port);

    [LoggerMessage(2052, LogLevel.Warning, "Records of topic '{Topic}' are not read completely as {Type}: {Reason}")]
    public static partial void ValuesNotRead(this ILogger logger, string topic, Type type, string reason);

    [LoggerMessage(2053, LogLevel.Warning, "A login that has worked before fails, and is retried for {Limit}: {Reason}")]
    public static partial void LoginRetried(this ILogger logger, TimeSpan limit, string reason);

    [LoggerMessage(2054, LogLevel.Information, "A connection is replaced, because its re-authentication has failed: {Reason}")]
    public static partial void SessionNotRenewed(this ILogger logger, string reason);

    [LoggerMessage(2055, LogLevel.Warning, "These properties are unknown, or replaced by another name, and have no effect: {Names}")]
    public static partial void PropertiesHaveNoEffect(this ILogger logger, string names);
}

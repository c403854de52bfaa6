using System.Collections.ObjectModel;
using System.Net;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Configuration;

/// <summary>The configuration of connections.</summary>
internal sealed record NetworkOptions
{
    private const string ListenerPrefix = "listener.name.",
        MaxConnectionsKey = "max.connections",
        RateKey = "max.connection.creation.rate";

    /// <summary><c>socket.request.max.bytes</c>.</summary>
    public int SocketRequestMaxBytes { get; init; } = 104857600;

    /// <summary><c>queued.max.request.bytes</c>; 0 or less: no limit.</summary>
    public long QueuedMaxRequestBytes { get; init; } = -1;

    /// <summary><c>max.connections</c>.</summary>
    public int MaxConnections { get; init; } = int.MaxValue;

    /// <summary><c>max.connection.creation.rate</c>, per second.</summary>
    public int MaxConnectionCreationRate { get; init; } = int.MaxValue;

    /// <summary><c>max.connections.per.ip</c>.</summary>
    public int MaxConnectionsPerIp { get; init; } = int.MaxValue;

    /// <summary><c>max.connections.per.ip.overrides</c>, by host name or address.</summary>
    public IReadOnlyDictionary<string, int> MaxConnectionsPerHost { get; init; } = ReadOnlyDictionary<string, int>.Empty;

    /// <summary><see cref="MaxConnectionsPerHost"/> with the hosts resolved; empty until the network server has done so.</summary>
    public IReadOnlyDictionary<IPAddress, int> MaxConnectionsPerIpOverrides { get; init; } = ReadOnlyDictionary<IPAddress, int>.Empty;

    /// <summary>The limits of single listeners by their full keys, <c>listener.name.NAME.KEY</c>.</summary>
    public IReadOnlyDictionary<string, int> ListenerLimits { get; init; } = ReadOnlyDictionary<string, int>.Empty;

    /// <summary>The name of the listener that brokers use to connect to each other; null if none is configured.</summary>
    public string? InterBrokerListener { get; init; }

    /// <summary>The time over which the rate of new connections is measured.</summary>
    public QuotaWindows Windows { get; init; } = new(11, 1000);

    /// <summary><c>moldau.login.timeout.ms</c>.</summary>
    public TimeSpan LoginTime { get; init; } = TimeSpan.FromMilliseconds(MoldauKeys.LoginTimeoutMs.Default);

    /// <summary><c>moldau.login.max.connections.per.ip</c>.</summary>
    public int LoginsPerIp { get; init; } = MoldauKeys.LoginMaxConnectionsPerIp.Default;

    /// <summary><c>connections.max.idle.ms</c>.</summary>
    public TimeSpan ConnectionsMaxIdle { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Reads the options from the configuration of a node.</summary>
    /// <exception cref="ConfigException">The overrides or the limit of a listener are malformed.</exception>
    public static NetworkOptions From(ConfigValues values) =>
        new()
        {
            SocketRequestMaxBytes = values.Get(ListenerKeys.SocketRequestMaxBytes),
            QueuedMaxRequestBytes = values.Get(NodeKeys.QueuedMaxRequestBytes),
            MaxConnections = values.Get(ListenerKeys.MaxConnections),
            MaxConnectionCreationRate = values.Get(ListenerKeys.MaxConnectionCreationRate),
            MaxConnectionsPerIp = values.Get(ListenerKeys.MaxConnectionsPerIp),
            MaxConnectionsPerHost = ParseOverrides(values.Get(ListenerKeys.MaxConnectionsPerIpOverrides)),
            ListenerLimits = values
                .Others.Where(pair => IsListenerLimit(pair.Key))
                .ToDictionary(
                    pair => pair.Key,
                    // Both keys take the same numbers.
                    pair =>
                        ListenerKeys.MaxConnections.Takes(pair.Value)
                            ? ListenerKeys.MaxConnections.Parse(pair.Value)
                            : throw new ConfigException(pair.Key, pair.Value, "a number from 0 is needed"),
                    StringComparer.OrdinalIgnoreCase
                ),
            InterBrokerListener = (
                values.Get(ListenerKeys.InterBrokerListenerName) ?? values.Get(ListenerKeys.SecurityInterBrokerProtocol)
            )?.ToUpperInvariant(),
            Windows = new QuotaWindows(values.Get(QuotaKeys.QuotaWindowNum), values.Get(QuotaKeys.QuotaWindowSizeSeconds) * 1000L),
            LoginTime = TimeSpan.FromMilliseconds(values.Get(MoldauKeys.LoginTimeoutMs)),
            LoginsPerIp = values.Get(MoldauKeys.LoginMaxConnectionsPerIp),
            ConnectionsMaxIdle = values.Get(ListenerKeys.ConnectionsMaxIdleMs) is var idle and >= 0
                ? TimeSpan.FromMilliseconds(Math.Min(idle, int.MaxValue))
                : Timeout.InfiniteTimeSpan,
        };

    /// <summary>Returns <c>max.connections</c> of a listener: its own limit, else the limit of the node.</summary>
    public int MaxConnectionsOf(string listener) => Of(listener, MaxConnectionsKey, MaxConnections);

    /// <summary>Returns <c>max.connection.creation.rate</c> of a listener: its own limit, else the limit of the node.</summary>
    public int MaxConnectionCreationRateOf(string listener) => Of(listener, RateKey, MaxConnectionCreationRate);

    /// <summary>Returns whether a key sets one of these limits for a single listener.</summary>
    public static bool IsListenerLimit(string key) =>
        key.StartsWith(ListenerPrefix, StringComparison.Ordinal)
        && key.IndexOf('.', ListenerPrefix.Length) is var end and > 0
        && key[(end + 1)..] is (MaxConnectionsKey or RateKey);

    private static IReadOnlyDictionary<string, int> ParseOverrides(string? text) =>
        ConnectionOverrides.TryParse(text ?? "", out IReadOnlyDictionary<string, int> overrides)
            ? overrides
            : throw new ConfigException(ListenerKeys.MaxConnectionsPerIpOverrides.Name, text, "host:count pairs are needed");

    private int Of(string listener, string key, int common) =>
        ListenerLimits.GetValueOrDefault($"{ListenerPrefix}{listener}.{key}", common);
}

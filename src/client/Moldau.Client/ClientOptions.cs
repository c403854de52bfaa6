using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client.Security;
using Moldau.Client.Waiting;

namespace Moldau.Client;

/// <summary>
/// Represents the options of a <see cref="KafkaClient"/>, which its producers, consumers and admin calls share. Names and defaults follow
/// Kafka's client configuration.
/// </summary>
/// <remarks><see cref="Timeout.InfiniteTimeSpan"/> stands for no time limit, which is 24 days in fact. Negative time spans are
/// refused.</remarks>
public sealed record ClientOptions
{
    /// <summary>
    /// Gets the addresses of some brokers of the cluster as <c>host:port</c>, through which the client finds the others
    /// (<c>bootstrap.servers</c>).
    /// </summary>
    public required IReadOnlyList<string> BootstrapServers { get; init; }

    /// <summary>
    /// Gets whether the client continues with another cluster that it finds at one of its addresses, for example after a failover by DNS
    /// (<c>moldau.follow.cluster.change</c>). Offsets and records of the first cluster mean nothing there. Default false: the client refuses
    /// brokers whose cluster id is not the one that it has seen first.
    /// </summary>
    public bool FollowClusterChange { get; init; }

    /// <summary>
    /// Gets whether each new connection asks the broker to confirm its cluster and node id (<c>metadata.cluster.check.enable</c>, KIP-1242). If
    /// an address leads to another node, the client gets new metadata. Brokers before Kafka 4.4 do not check. Default true.
    /// </summary>
    public bool ClusterCheck { get; init; } = true;

    /// <summary>Gets the name of the client in the logs, metrics and quotas of brokers (<c>client.id</c>). Default <c>moldau</c>.</summary>
    public string ClientId { get; init; } = "moldau";

    /// <summary>
    /// Gets how long a request waits for the response before the connection is closed (<c>request.timeout.ms</c>). Default 30 s.
    /// </summary>
    public TimeSpan RequestTimeout
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(30);

    /// <summary>Gets how long connecting to a broker may take (<c>socket.connection.setup.timeout.ms</c>). Default 10 s.</summary>
    public TimeSpan ConnectTimeout
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(10);

    /// <summary>Gets how long an operation is retried (<c>default.api.timeout.ms</c>). Default 60 s.</summary>
    public TimeSpan OperationTimeout
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(60);

    /// <summary>Gets the age at which metadata is refreshed (<c>metadata.max.age.ms</c>). Default 5 minutes.</summary>
    public TimeSpan MetadataMaxAge
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Gets the pause before the first retry, which doubles with each further retry (<c>retry.backoff.ms</c>, KIP-580). Default 100 ms.
    /// </summary>
    public TimeSpan RetryBackoff
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets the longest pause between retries (<c>retry.backoff.max.ms</c>). Default 1 s.</summary>
    public TimeSpan RetryBackoffMax
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Gets the pause before the first attempt to reconnect, which doubles with each further attempt (<c>reconnect.backoff.ms</c>). Default
    /// 50 ms.
    /// </summary>
    public TimeSpan ReconnectBackoff
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromMilliseconds(50);

    /// <summary>Gets the longest pause between attempts to reconnect (<c>reconnect.backoff.max.ms</c>). Default 1 s.</summary>
    public TimeSpan ReconnectBackoffMax
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Gets the time without a request after which a connection is closed (<c>connections.max.idle.ms</c>). The next request opens another
    /// one. Default 9 minutes, because brokers close idle connections after 10.
    /// </summary>
    public TimeSpan ConnectionIdleMax
    {
        get;
        init => field = TimeLimit.Positive(value);
    } = TimeSpan.FromMinutes(9);

    /// <summary>
    /// Gets how connections are encrypted and authenticated (<c>security.protocol</c>, <c>ssl.*</c>, <c>sasl.*</c>). Default: not at all.
    /// </summary>
    public ClientSecurity Security { get; init; } = new();

    /// <summary>
    /// Gets the factory of the logger to which the client reports problems that its results do not show, such as unreachable brokers and
    /// lost partitions. Default: no logging.
    /// </summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>
    /// Gets whether the client sends its metrics to the brokers, if these ask for them (<c>enable.metrics.push</c>, KIP-714). Default true.
    /// </summary>
    public bool MetricsPush { get; init; } = true;

    /// <summary>
    /// Gets the names of the application's meters (<see cref="System.Diagnostics.Metrics.Meter.Name"/>) whose counters and gauges are sent with the
    /// metrics of the client (KIP-1076). Default: none.
    /// </summary>
    public IReadOnlyCollection<string> PushedMeters { get; init; } = [];

    /// <summary>
    /// Gets how long admin calls wait for one broker, in a client that prefers a partial answer to a late one (see
    /// <see cref="Connections.BrokerPatience"/>). Default null: they retry until <see cref="OperationTimeout"/>.
    /// </summary>
    internal TimeSpan? BrokerWaitMax { get; init; }

    /// <summary>Gets the clock for the timestamps of records; null for that of the client.</summary>
    internal TimeProvider? RecordClock { get; init; }

    /// <summary>Gets whether a refused login that has worked before is retried. False for the client of a user who can log in again.</summary>
    internal bool RetriesLogins { get; init; } = true;

    /// <summary>Gets the properties that <see cref="KafkaProperties"/> has not applied, for a warning; null if there are none.</summary>
    internal string? IgnoredProperties { get; init; }

    /// <summary>Creates options for a comma-separated list of brokers.</summary>
    /// <exception cref="FormatException">The list is empty, or an item is not <c>host:port</c>.</exception>
    public static ClientOptions For(string bootstrapServers)
    {
        string[] servers = bootstrapServers.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (servers.Length == 0)
            throw new FormatException("at least one bootstrap server is needed, as host:port");
        foreach (string server in servers)
            HostAndPort.Parse(server);
        return new ClientOptions { BootstrapServers = servers };
    }

    /// <exception cref="ArgumentException">The scheme of an address promises more than <see cref="Security"/> does.</exception>
    internal void CheckSchemes()
    {
        foreach (string server in BootstrapServers)
        {
            if (HostAndPort.SchemeOf(server) is not { } scheme)
                continue;
            bool needsTls = scheme.Spells("SSL") || scheme.Spells("SASL_SSL"),
                needsSasl = scheme.Spells("SASL_PLAINTEXT") || scheme.Spells("SASL_SSL");
            if ((needsTls && !Security.UsesTls) || (needsSasl && !Security.UsesSasl))
                throw new ArgumentException(
                    $"the address '{server}' does not choose the security protocol, which is {Security.Protocol}: set ClientOptions.Security (security.protocol={scheme.ToUpperInvariant()})"
                );
        }
    }
}

using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Scheduling;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures the connections of clients, and how busy the threads are that serve them.</summary>
internal sealed class ConnectionMetrics(ListenersPart listeners, NodeContext node)
{
    /// <summary>Maximum number of series for client software, whose names clients choose.</summary>
    private const int ClientSoftwareSeries = 50;

    private const string Prefix = "kafka.server.socket_server_metrics.";

    private readonly SocketThreads threads = new();

    /// <summary>Returns the metrics.</summary>
    public IEnumerable<MetricFamily> Create() =>
        [
            new($"{Prefix}connection_count", MetricKind.Gauge, "{connection}", "Open connections by listener.", AddConnections),
            MetricFamily.Single($"{Prefix}connection_creation", MetricKind.Counter, "{connection}", "Connections that were accepted.", () =>
                listeners.Network.Accepted
            ),
            new(
                $"{Prefix}failed_authentication_total",
                MetricKind.Counter,
                "{login}",
                "Failed authentications by listener, TLS included.",
                AddRefused
            ),
            new(
                $"{Prefix}connections_software",
                MetricKind.Gauge,
                "{connection}",
                "Open connections by client software, as the clients name it.",
                AddSoftware
            ),
            Idle("kafka.network.SocketServer.NetworkProcessorAvgIdlePercent"),
            Idle("kafka.server.KafkaRequestHandlerPool.RequestHandlerAvgIdlePercent"),
            MetricFamily.Single(
                "kafka.server.DelayedOperationPurgatory.NumDelayedOperations",
                MetricKind.Gauge,
                "{request}",
                "Requests that wait: for records, followers or flushes.",
                () => node.Purgatory.Count
            ),
            new(
                "kafka.server.DelayedOperationPurgatory.PurgatorySize",
                MetricKind.Gauge,
                "{request}",
                "Requests that wait: Produce until records are committed, Fetch for records, DeleteRecords for other replicas.",
                AddPurgatories
            ),
            MetricFamily.Single(
                "kafka.network.RequestChannel.RequestQueueSize",
                MetricKind.Gauge,
                "{connection}",
                "Connections whose requests wait for a socket thread.",
                () => node.Transport.WaitingConnections
            ),
            MetricFamily.Single(
                "kafka.network.RequestChannel.ResponseQueueSize",
                MetricKind.Gauge,
                "{response}",
                "Responses that the clients have not taken yet.",
                () => listeners.Network.Connections.Sum(static connection => connection.WaitingResponses)
            ),
        ];

    private void AddConnections(MetricSink sink)
    {
        ILookup<string, ClientConnection> open = listeners.Network.Connections.ToLookup(static connection => connection.Listener.Name);
        foreach (ListenerOptions listener in listeners.Bound)
            sink.Add(open[listener.Name].Count(), "listener", listener.Name);
    }

    private void AddRefused(MetricSink sink)
    {
        foreach (ListenerOptions listener in listeners.Bound)
            sink.Add(listeners.Network.RefusedLogins(listener.Name), "listener", listener.Name);
    }

    private void AddPurgatories(MetricSink sink)
    {
        foreach (DelayedOperation operation in Enum.GetValues<DelayedOperation>())
            sink.Add(node.Purgatory.CountOf(operation), "delayedOperation", operation.ToString());
    }

    // Clients choose the names.
    private void AddSoftware(MetricSink sink)
    {
        foreach (
            IGrouping<(string Name, string Version), ClientConnection> software in listeners
                .Network.Connections.GroupBy(static connection => (connection.SoftwareName, connection.SoftwareVersion))
                .OrderByDescending(static group => group.Count())
                .ThenBy(static group => group.Key.SoftwareName, StringComparer.Ordinal)
                .ThenBy(static group => group.Key.SoftwareVersion, StringComparer.Ordinal)
                .Take(ClientSoftwareSeries)
        )
        {
            sink.Add(
                software.Count(),
                [new MetricLabel("clientSoftwareName", software.Key.Name), new MetricLabel("clientSoftwareVersion", software.Key.Version)]
            );
        }
    }

    // One kind of thread does what Kafka has two pools for.
    private MetricFamily Idle(string name) =>
        MetricFamily.Single(
            name,
            MetricKind.Gauge,
            "1",
            "Share of time, from 0 to 1, in which the threads that receive and handle requests had nothing to do, since the last scrape.",
            () => threads.IdleShare()
        );
}

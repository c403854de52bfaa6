using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Scheduling;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures the connections of clients, and how busy the threads are that serve them.</summary>
internal sealed class ConnectionMetrics(ListenersPart listeners, NodeContext node)
{
    /// <summary>Maximum number of series for client software, whose names clients choose.</summary>
    private const int ClientSoftwareSeries = 50;

    private const string Prefix = "kafka.server.socket_server_metrics.";

    private readonly SocketThreads threads = new();

    public IEnumerable<MetricFamily> Create() =>
        [
            Gauge($"{Prefix}connection_count", "{connection}", "Open connections by listener.", AddConnections),
            Counter($"{Prefix}connection_creation", "{connection}", "Connections that were accepted.", () => listeners.Network.Accepted),
            Rate("creation", "Connections that were accepted per second, by listener.", static totals => totals.Opened),
            Rate("close", "Connections that were closed per second, by listener.", static totals => totals.Closed),
            Counter($"{Prefix}failed_authentication_total", "{login}", "Failed authentications by listener, TLS included.", sink =>
                AddByListener(sink, listener => listeners.Network.RefusedLogins(listener))
            ),
            BySoftware($"{Prefix}connections_software", "clientSoftwareName", "clientSoftwareVersion"),
            BySoftware("kafka.server.SocketServerMetrics.connections", "client_software_name", "client_software_version"),
            Idle("kafka.network.SocketServer.NetworkProcessorAvgIdlePercent"),
            Idle("kafka.server.KafkaRequestHandlerPool.RequestHandlerAvgIdlePercent"),
            Gauge(
                "kafka.server.DelayedOperationPurgatory.NumDelayedOperations",
                "{request}",
                "Requests that wait: for records, followers or flushes.",
                () => node.Purgatory.Count
            ),
            Gauge(
                "kafka.server.DelayedOperationPurgatory.PurgatorySize",
                "{request}",
                "Requests that wait: Produce until records are committed, Fetch for records, DeleteRecords for other replicas.",
                AddPurgatories
            ),
            Gauge(
                "kafka.network.RequestChannel.RequestQueueSize",
                "{connection}",
                "Connections whose requests wait for a socket thread.",
                () => node.Transport.WaitingConnections
            ),
            Gauge("kafka.network.RequestChannel.ResponseQueueSize", "{response}", "Responses that the clients have not taken yet.", () =>
                listeners.Network.Connections.Sum(static connection => connection.WaitingResponses)
            ),
        ];

    private void AddConnections(MetricSink sink)
    {
        ILookup<string, ClientConnection> open = listeners.Network.Connections.ToLookup(static connection => connection.Listener.Name);
        AddByListener(sink, listener => open[listener].Count());
    }

    private void AddByListener(MetricSink sink, Func<string, double?> value) =>
        sink.AddEach(listeners.Bound, each => value(each.Name), "listener", static each => each.Name);

    private void AddPurgatories(MetricSink sink)
    {
        foreach (DelayedOperation operation in Enum.GetValues<DelayedOperation>())
            sink.Add(node.Purgatory.CountOf(operation), "delayedOperation", operation.ToString());
    }

    private MetricFamily Rate(string name, string help, Func<(long Opened, long Closed), long> total)
    {
        var rates = listeners.Bound.ToDictionary(static each => each.Name, _ => new RecentRate(node.Scheduler.Time));
        return Gauge($"{Prefix}connection_{name}_rate", "{connection}", help, sink =>
            AddByListener(sink, listener => rates[listener].Of(total(listeners.Network.TotalsOf(listener))))
        );
    }

    private MetricFamily BySoftware(string name, string nameLabel, string versionLabel) =>
        Gauge(name, "{connection}", "Open connections by client software, as the clients name it.", sink =>
            AddSoftware(sink, nameLabel, versionLabel)
        );

    // Clients choose the names.
    private void AddSoftware(MetricSink sink, string nameLabel, string versionLabel)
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
            sink.Add(software.Count(), [new(nameLabel, software.Key.Name), new(versionLabel, software.Key.Version)]);
        }
    }

    // One kind of thread does what Kafka has two pools for.
    private MetricFamily Idle(string name) =>
        Gauge(
            name,
            "1",
            "Share of time, from 0 to 1, in which the threads that receive and handle requests had nothing to do, since the last scrape.",
            () => threads.IdleShare()
        );
}

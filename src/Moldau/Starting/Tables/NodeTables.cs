using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node.Parts;
using Moldau.Client;
using Moldau.Metadata.Configuration;

namespace Moldau.Starting.Tables;

/// <summary>
/// Runs a worker for tables beside a broker, as a client with the login of the nodes. Without <c>moldau.tables.places</c> there is none, and
/// the assembly of the tables is not loaded.
/// </summary>
internal sealed class NodeTables
{
    // A store that hangs must not keep the node from its clean stop. Rows without a commit are read again.
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(10);

    private readonly TableService service;
    private readonly TimeProvider time;
    private readonly TaskCompletionSource stopRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task work = Task.CompletedTask;

    private NodeTables(TableService service, TimeProvider time) => (this.service, this.time) = (service, time);

    /// <summary>Returns the places of a node that runs a worker; null for other nodes.</summary>
    public static TableOptions? OptionsOf(NodeOptions node) =>
        NodeRoles.OrBoth(node.Values).IsBroker ? TableOptions.Find(node.Values) : null;

    /// <summary>Checks the settings before the node starts. Returns null if it runs no worker.</summary>
    /// <exception cref="ConfigException">A setting is wrong, or the worker could not connect to the node.</exception>
    public static async Task<NodeTables?> PrepareAsync(NodeOptions node, TimeProvider time, ILoggerFactory loggers)
    {
        if (OptionsOf(node) is not { } options)
            return null;
        // A node that is alone starts without a listener or login for other brokers.
        string listener = NodeSecurity.ListenerOfBrokers(node.Values);
        if (!ListenerOptions.From(node.Values).Any(each => each.Name.Equals(listener, StringComparison.OrdinalIgnoreCase)))
            throw ConfigException.Missing(
                ListenerKeys.InterBrokerListenerName.Name,
                $"the worker for tables connects as a broker, and this node has no listener {listener}"
            );
        NodeSecurity.ToBrokers(node.Values);
        return new NodeTables(await TableService.PrepareAsync(options, $"broker-{node.NodeId}", time, loggers), time);
    }

    /// <summary>Begins to work when the node has started. That ends with the node.</summary>
    public void Start(BrokerNode node)
    {
        NodeOptions options = node.Context.Options;
        ClientOptions connection = NodeClients.AsNode(node, options.Values) with { ClientId = $"broker-{options.NodeId}-tables" };
        node.Part<MonitoringPart>().Metrics.AddForScrapes(service.Metrics);
        work = node.Context.Scheduler.Start("tables", () => RunAsync(connection, node.Completion));
    }

    /// <summary>Stops the worker. Called before the node stops, it hands the tables to the other workers at once.</summary>
    public async Task StopAsync()
    {
        stopRequested.TrySetResult();
        await Task.WhenAny(work.WaitAsync(StopTime, time));
    }

    private async Task RunAsync(ClientOptions connection, Task nodeEnded)
    {
        using var stopping = new CancellationTokenSource();
        Task running = service.RunAsync(connection, stopping.Token);
        await Task.WhenAny(running, nodeEnded, stopRequested.Task);
        stopping.Cancel();
        await running;
    }
}

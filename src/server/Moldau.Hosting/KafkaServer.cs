using System.Globalization;
using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.ServiceSupport.Providers;
using Moldau.Storage;

namespace Moldau.Hosting;

/// <summary>
/// Runs a Kafka node, or a cluster of several, in this process. The data is durable and stays in its folder for the next start.
/// Thread-safe, except that a node is stopped and started by one caller at a time.
/// </summary>
public sealed class KafkaServer : IAsyncDisposable
{
    private const int NodesMax = 9;

    private readonly ClusterNodes nodes;
    private readonly IReadOnlyList<PortReservation> ports;

    private KafkaServer(ClusterNodes nodes, IReadOnlyList<PortReservation> ports) => (this.nodes, this.ports) = (nodes, ports);

    /// <summary>Gets the addresses of the running nodes for clients (<c>bootstrap.servers</c>), separated by commas.</summary>
    public string BootstrapServers => string.Join(',', nodes.Running.Select(ClientAddress.Of));

    /// <summary>Gets the id of the cluster; empty when no node is running.</summary>
    public string ClusterId => nodes.Running.FirstOrDefault()?.ClusterId ?? "";

    /// <summary>Gets a task that completes when the last running node has ended because of an error, which is in the log.</summary>
    public Task Failed => nodes.AllFailed;

    /// <summary>Starts the nodes. Completes when they accept clients.</summary>
    /// <exception cref="KafkaServerException">An option, a configuration key or the data does not allow a start.</exception>
    /// <exception cref="IOException">The disk failed, an address is in use, or another process uses the folder.</exception>
    public static async Task<KafkaServer> StartAsync(KafkaServerOptions options, CancellationToken cancellation = default)
    {
        List<PortReservation> ports = [];
        try
        {
            NodeConfiguration[] configurations = Configure(options, ports);
            ILogger logger = options.LoggerFactory.CreateLogger("Moldau.Hosting");
            NodeConfiguration first = configurations[0];
            foreach (string warning in first.Warnings.Concat(BuiltInServices.All.SelectMany(each => each.WarningsOf(first.Options.Values))))
                logger.ConfigurationWarning(warning);
#pragma warning disable RS0030 // The composition root chooses the clock.
            TimeProvider time = TimeProvider.System;
#pragma warning restore RS0030
            var host = new NodeHost(time, options.Nodes, LogLevel.Information)
            {
                Files = options.Files,
                StoreProviders = options.StoreProviders,
                Store = options.Store,
            };
            var nodes = new ClusterNodes(
                options.Nodes,
                node =>
                    host.Create(
                        configurations[node - 1].Options,
                        options.Nodes == 1 ? options.LoggerFactory : new NodeLog(options.LoggerFactory, node)
                    ),
                new ServiceCatalog(time, options.LoggerFactory, BuiltInServices.All)
            );
            await nodes.StartAllAsync(cancellation);
            return new KafkaServer(nodes, ports);
        }
        catch (Exception e)
        {
            ports.ForEach(static port => port.Dispose());
            if (e is ConfigException or NodeStartException)
                throw new KafkaServerException(e.Message, e);
            throw;
        }
    }

    /// <summary>Stops a node, counted from 1. The others take over its partitions. Does nothing if it is stopped.</summary>
    public Task StopNodeAsync(int node) => nodes.StopAsync(Check(node));

    /// <summary>Starts a node that was stopped, counted from 1, with its data. Does nothing if it is running.</summary>
    /// <exception cref="IOException">The disk failed, or the address is in use.</exception>
    public Task StartNodeAsync(int node, CancellationToken cancellation = default) =>
        nodes.IsRunning(Check(node)) ? Task.CompletedTask : nodes.StartAsync(node, cancellation);

    /// <summary>Stops all nodes: completes the requests that are being handled and flushes the data.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await nodes.StopAllAsync();
        }
        finally
        {
            foreach (PortReservation port in ports)
                port.Dispose();
        }
    }

    private static NodeConfiguration[] Configure(KafkaServerOptions options, List<PortReservation> ports)
    {
        if (options.Nodes is < 1 or > NodesMax)
            throw new KafkaServerException($"Nodes = {options.Nodes}: expected 1 to {NodesMax}");
        if (options.DataDirectory is null && (options.Nodes > 1 || !options.Configuration.ContainsKey("log.dirs")))
            throw new KafkaServerException("set DataDirectory, the folder for the data");
        // The nodes would begin without it, as if all topics were gone.
        if (options is { Nodes: > 1, DataDirectory: { } folder } && File.Exists(Path.Join(folder, MetaProperties.FileName)))
            throw new KafkaServerException($"{folder} has the data of a single node: set Nodes = 1, or another DataDirectory");
        NodeAddress[] addresses = Addresses(options, ports);
        return
        [
            .. addresses.Select(
                (_, i) => NodeConfiguration.Load(null, Settings(options, addresses, i + 1), new HostConfigSources(), BuiltInServices.All)
            ),
        ];
    }

    private static IEnumerable<KeyValuePair<string, string>> Settings(KafkaServerOptions options, NodeAddress[] addresses, int node)
    {
        // Kafka's default of 3 s lets all members of a new group join before the first assignment.
        yield return new("group.initial.rebalance.delay.ms", "0");
        if (options.DataDirectory is { } folder)
            yield return new("log.dirs", Path.GetFullPath(addresses.Length == 1 ? folder : Path.Join(folder, $"node{node}")));
        if (addresses is [var only])
            yield return new("listeners", $"PLAINTEXT://{only.Host}:{only.Port}");
        else
            foreach (KeyValuePair<string, string> setting in ClusterSettings.Of(node, addresses))
                yield return setting;
        foreach (KeyValuePair<string, string> setting in options.Configuration)
            yield return setting;
    }

    private static NodeAddress[] Addresses(KafkaServerOptions options, List<PortReservation> ports)
    {
        int colon = options.Listen.LastIndexOf(':');
        if (
            colon <= 0
            || !int.TryParse(options.Listen.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int first)
            || first + options.Nodes - 1 > 65535
        )
            throw new KafkaServerException($"Listen = {options.Listen}: expected HOST:PORT, for example 127.0.0.1:9092");
        string host = options.Listen[..colon];
        return
        [
            .. Enumerable
                .Range(first, options.Nodes)
                .Select(port =>
                    first == 0
                        ? new NodeAddress(host, Reserve(), Reserve())
                        : new NodeAddress(host, port, ClusterSettings.ControllerPort(port))
                ),
        ];

        int Reserve()
        {
            var port = new PortReservation();
            ports.Add(port);
            return port.Port;
        }
    }

    private int Check(int node) =>
        node >= 1 && node <= nodes.Count
            ? node
            : throw new ArgumentOutOfRangeException(nameof(node), node, $"expected a node from 1 to {nodes.Count}");
}

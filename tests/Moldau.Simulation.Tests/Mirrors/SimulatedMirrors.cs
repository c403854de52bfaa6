using Moldau.Broker;
using Moldau.Client;
using Moldau.Mirroring;
using Moldau.Mirroring.Hosting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Runs the mirror service on a broker of the destination, as the program does.</summary>
internal sealed class SimulatedMirrors : IAsyncDisposable
{
    private static readonly Dictionary<ApiKey, short> VersionsOfKafka28 = new()
    {
        [ApiKey.Fetch] = 12,
        [ApiKey.ListOffsets] = 6,
        [ApiKey.Metadata] = 11,
        [ApiKey.OffsetFetch] = 7,
        [ApiKey.FindCoordinator] = 3,
        [ApiKey.ListGroups] = 4,
        [ApiKey.DescribeGroups] = 5,
    };

    private MirrorService? service;

    private SimulatedMirrors(SimulatedNode machine, BrokerNode node)
    {
        var asNode = new ClientOptions
        {
            BootstrapServers = [$"{machine.Host.Name}:{SimulatedNode.Port}"],
            ClientId = $"{machine.Host.Name}-mirrors",
            Security = node.Context.PeerSecurity.ToBrokers,
        };
        service = new MirrorService(node, asNode, node.Memory.Replication);
        node.Desk.Endpoints[MirrorRequest.Service] = (caller, request) => Service.AnswerUserAsync(caller, request);
        node.Desk.Endpoints[NodeRequest.Service] = (caller, request) => Service.AnswerNodeAsync(caller, request);
    }

    private MirrorService Service => service ?? throw new MirrorException(ErrorCode.CoordinatorLoadInProgress, "the broker is stopping");

    /// <summary>Gives each process of a node the service.</summary>
    /// <param name="machine">The node.</param>
    /// <param name="isSourceOld">Whether the source seems to have the versions of Kafka 2.8.</param>
    /// <param name="lie">Changes the messages between the node and the source; null if nothing does.</param>
    public static void AddTo(SimulatedNode machine, bool isSourceOld, MessageLie? lie)
    {
        machine.Service = node => new SimulatedMirrors(machine, node);
        machine.Seam = network =>
        {
            ITransport toSource = isSourceOld
                ? new LyingTransport(network, new MessageLie(ApiKey.ApiVersions) { Answered = Age })
                : network;
            return new TwoWays(network, lie is null ? toSource : new LyingTransport(toSource, lie));
        };
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref service, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static void Age(IRequest request, IResponse response)
    {
        foreach (var api in ((ApiVersionsResponse)response).ApiKeys)
            api.MaxVersion = VersionsOfKafka28.GetValueOrDefault((ApiKey)api.ApiKey, api.MaxVersion);
    }

    private sealed class TwoWays(ITransport network, ITransport toSource) : ITransport
    {
        public ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            (host.StartsWith(MirrorSetup.SourcePrefix, StringComparison.Ordinal) ? toSource : network).ConnectAsync(
                host,
                port,
                cancellation
            );

        public IReadOnlyList<System.Net.IPAddress> AddressesOf(string host) => network.AddressesOf(host);

        public IListener Listen(string host, int port) => network.Listen(host, port);
    }
}

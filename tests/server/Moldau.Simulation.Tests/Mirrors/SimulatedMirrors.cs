using Moldau.Broker;
using Moldau.Client;
using Moldau.Mirroring;
using Moldau.Mirroring.Service;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Runs the mirror service on a broker of the destination, as the program does.</summary>
internal sealed class SimulatedMirrors : IAsyncDisposable
{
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
    public static void AddTo(SimulatedNode machine) => machine.Service = node => new SimulatedMirrors(machine, node);

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref service, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
}

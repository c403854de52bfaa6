using System.Net;
using Moldau.Runtime;

namespace Moldau.Simulation.Network;

/// <summary>The network as one process sees it.</summary>
internal sealed class SimulatedTransport(SimulatedProcess owner) : ITransport
{
    public ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        owner.World.Network.ConnectAsync(owner, host, port, cancellation);

    public IReadOnlyList<IPAddress> AddressesOf(string host) =>
        owner
            .World.Hosts.Where(candidate => candidate.Name == host || candidate.Address.ToString() == host)
            .Select(candidate => candidate.Address)
            .ToArray();

    public IListener Listen(string host, int port) => owner.World.Network.Listen(owner, host, port);
}

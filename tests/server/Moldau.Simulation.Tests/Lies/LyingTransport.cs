using System.Net;
using Moldau.Runtime;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>A network that changes messages on the connections that a process opens.</summary>
internal sealed class LyingTransport(ITransport network, MessageLie lie) : ITransport
{
    public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        new LyingConnection(await network.ConnectAsync(host, port, cancellation), lie);

    public IReadOnlyList<IPAddress> AddressesOf(string host) => network.AddressesOf(host);

    public IListener Listen(string host, int port) => network.Listen(host, port);
}

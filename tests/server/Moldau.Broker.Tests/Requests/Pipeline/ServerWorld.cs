using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Requests.Pipeline;

/// <summary>The network side of a node with handlers and steps of a test's choice, on a simulated network.</summary>
internal sealed class ServerWorld
{
    private const string Host = "driver";

    private readonly SimulatedWorld world;
    private readonly int port;

    private ServerWorld(SimulatedWorld world, int port)
    {
        this.world = world;
        this.port = port;
    }

    public IScheduler Scheduler => world.Driver.Scheduler;

    public ITransport Transport => world.Driver.Transport;

    /// <summary>Gets the address of the server.</summary>
    public (string Host, int Port) Address => (Host, port);

    /// <summary>Runs a scenario against a server.</summary>
    /// <param name="scenario">The clients.</param>
    /// <param name="handlers">Served beside SaslHandshake.</param>
    /// <param name="steps">Replaces steps of the pipeline.</param>
    /// <param name="listener">Replaces parts of the listener.</param>
    public static void Run(
        Func<ServerWorld, Task> scenario,
        ApiHandler[] handlers,
        Func<ServerParts, ServerParts>? steps = null,
        Func<ListenerEndpoint, ListenerEndpoint>? listener = null
    )
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            IScheduler scheduler = world.Driver.Scheduler;
            var parts = new ServerParts(
                new NetworkOptions(),
                new HandlerTable([new SaslHandshakeHandler(), .. handlers]),
                scheduler,
                new BufferPool(),
                new ResponseWriters(),
                NullLogger.Instance,
                failure => throw failure
            );
            var server = new NetworkServer(steps?.Invoke(parts) ?? parts, world.Driver.Transport);
            var endpoint = new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", Host, 0, ListenerKind.Broker);
            endpoint = server.Bind(listener?.Invoke(endpoint) ?? endpoint);
            server.Start(parts.Handlers, static _ => true);
            await scenario(new ServerWorld(world, endpoint.Port));
            await server.StopAsync();
        });
    }

    public async Task<RawClient> ConnectAsync() => new(await world.Driver.Transport.ConnectAsync(Host, port, default), Scheduler);

    /// <summary>Asks a SaslHandshake, which PLAINTEXT listeners answer with ILLEGAL_SASL_STATE.</summary>
    public static Task<SaslHandshakeResponse> HandshakeAsync(RawClient client) =>
        client.AskAsync(new SaslHandshakeRequest { Mechanism = "TEST" }, 1);
}

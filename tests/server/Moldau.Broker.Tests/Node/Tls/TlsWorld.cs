using Moldau.Broker.Configuration;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Tests.Replication;
using Moldau.Broker.Tests.Requests.Pipeline;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Client.Security;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.ServiceSupport.Tls;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node.Tls;

/// <summary>The network side of a node with one SSL listener and one PLAINTEXT listener, on a simulated network.</summary>
internal sealed class TlsWorld
{
    private const string Host = "driver";

    private readonly SimulatedWorld world;
    private readonly Dictionary<string, int> ports = [];

    private TlsWorld(SimulatedWorld world) => this.world = world;

    /// <summary>Gets what the node has logged.</summary>
    public List<string> Lines { get; } = [];

    /// <summary>Gets the principal of the client that was served last.</summary>
    public string? Principal { get; private set; }

    public IScheduler Scheduler => world.Driver.Scheduler;

    /// <summary>Runs a scenario against a listener with the given keys.</summary>
    public static void Run(
        IEnumerable<(string Key, string Value)> settings,
        Func<TlsWorld, Task> scenario,
        IAuthenticator? authenticator = null
    )
    {
        using var simulated = new SimulatedWorld(1);
        var world = new TlsWorld(simulated);
        simulated.Run(async () =>
        {
            var lines = new BrokerLines(world.Lines, "node");
            ConfigValues values = ConfigValues.Parse(
                ConfigCatalog.Broker,
                settings.ToDictionary(static pair => pair.Key, static pair => pair.Value)
            );
            var tls = new ListenerTls(TlsListenerKeys.Read(values, "SSL", "SSL"), world.Scheduler.Time, lines);
            var versions = new ScriptedHandler<ApiVersionsRequest, ApiVersionsResponse>(ApiKey.ApiVersions, world.Answer);
            var parts = new ServerParts(
                new NetworkOptions(),
                new HandlerTable([versions]),
                world.Scheduler,
                new BufferPool(),
                new ResponseWriters(),
                lines,
                failure => throw failure
            );
            var server = new NetworkServer(parts, simulated.Driver.Transport);
            world.ports["SSL"] = server
                .Bind(
                    new ListenerEndpoint("SSL", "SSL", Host, 0, ListenerKind.Broker)
                    {
                        Tls = tls,
                        Authenticator = authenticator ?? new CertificateAuthenticator(tls),
                    }
                )
                .Port;
            world.ports["PLAINTEXT"] = server.Bind(new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", Host, 0, ListenerKind.Broker)).Port;
            server.Start(parts.Handlers, static _ => true);
            await scenario(world);
            await server.StopAsync();
        });
    }

    /// <summary>Opens a connection without a client.</summary>
    public ValueTask<IConnection> OpenAsync() => world.Driver.Transport.ConnectAsync(Host, ports["SSL"], default);

    /// <summary>Connects a client, which asks for the API versions.</summary>
    public async Task ConnectAsync(ClientSecurity security, string host = Host, string listener = "SSL")
    {
        var options = new ClientOptions { BootstrapServers = [], Security = security };
        await using KafkaConnection connection = await KafkaConnection.OpenAsync(
            world.Driver.Transport,
            Scheduler,
            host,
            ports[listener],
            options
        );
    }

    /// <summary>Connects a client that is refused, and returns its message with the last warning of the node.</summary>
    public async Task<(string Client, string Node)> RefusedAsync(ClientSecurity security, string host = Host, string listener = "SSL")
    {
        Lines.Clear();
        KafkaException refused = await Assert.ThrowsAnyAsync<KafkaException>(() => ConnectAsync(security, host, listener));
        // Warnings about refused clients are limited to one in ten seconds.
        await Scheduler.Delay(TimeSpan.FromSeconds(11));
        return (refused.Message, string.Join('\n', Lines));
    }

    private ValueTask Answer(RequestContext<ApiVersionsRequest, ApiVersionsResponse> context)
    {
        Principal = context.Access.Principal.ToString();
        context.Response.ApiKeys.Add().ApiKey = (short)ApiKey.ApiVersions;
        return ValueTask.CompletedTask;
    }
}

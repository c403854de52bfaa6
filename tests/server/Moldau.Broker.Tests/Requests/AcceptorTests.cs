using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Tests.Node;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Requests;

/// <summary>A listener accepts connections again after the system has refused some, and none after its server has stopped.</summary>
public sealed class AcceptorTests
{
    private static readonly ListenerEndpoint Endpoint = new("PLAINTEXT", "PLAINTEXT", "driver", 0, ListenerKind.Broker);

    [Fact]
    public void Connections_are_accepted_after_failures_even_of_the_first_accept()
    {
        using var world = new SimulatedWorld(1);
        IScheduler scheduler = world.Driver.Scheduler;
        List<IConnection> admitted = [];
        var listener = new FailingListener(
            new IOException("Too many open files"),
            new OutOfDescriptorsException(1024),
            null,
            new OutOfDescriptorsException(1024),
            new IOException("Out of memory"),
            null
        );
        ServerParts parts = PartsOn(scheduler);
        var connections = new ConnectionTable(parts.Options, scheduler.Time);
        connections.Add(Endpoint);
        var acceptor = new Acceptor(listener, Endpoint, parts, connections, (connection, _) =>
        {
            admitted.Add(connection);
            return true;
        });
        world.Run(() => acceptor.RunAsync(CancellationToken.None));
        Assert.Equal(2, admitted.Count);
        // Two pauses: after a refused connection the next one may be admitted at once.
        Assert.InRange(TimeSpan.FromTicks(world.NowTicks), Limits.AcceptRetry * 2, Limits.AcceptRetry * 2.5);
    }

    /// <summary>A new node starts again in its process to join a cluster. A voter that kept this connection would never reach it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_connection_that_is_accepted_while_the_server_stops_is_closed(bool isClean)
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            ServerParts parts = PartsOn(world.Driver.Scheduler);
            var transport = new SlowTransport(world.Driver.Transport);
            var server = new NetworkServer(parts, transport);
            int port = server.Bind(Endpoint).Port;
            server.Start(parts.Handlers, static _ => true);
            var client = new RawClient(await transport.ConnectAsync(Endpoint.Host, port, default), parts.Scheduler);
            await transport.Accepted.Task;
            if (!isClean)
                server.Abort();
            Task stopped = isClean ? server.StopAsync() : Task.CompletedTask;
            transport.Released.SetResult();
            await stopped;

            Assert.False(await client.IsSilentForAsync(TimeSpan.FromSeconds(1)));
            Assert.Null(await client.ReadFrameAsync());
        });
    }

    [Fact]
    public void A_warning_is_logged_once_in_an_interval_with_the_number_of_occurrences()
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            IScheduler scheduler = world.Driver.Scheduler;
            var limiter = new WarningLimiter(scheduler.Time, TimeSpan.FromMinutes(1));
            Assert.Equal((true, 1), (limiter.ShouldLog(out int times), times));
            for (int i = 0; i < 5; i++)
                Assert.False(limiter.ShouldLog(out _));
            await scheduler.Delay(TimeSpan.FromMinutes(2));
            Assert.Equal((true, 6), (limiter.ShouldLog(out times), times));
        });
    }

    private static ServerParts PartsOn(IScheduler scheduler) =>
        new(new NetworkOptions(), new HandlerTable([]), scheduler, new BufferPool(), new ResponseWriters(), NullLogger.Instance, failure =>
            throw failure
        );

    // Its one listener keeps an accepted connection from the server until it is released.
    private sealed class SlowTransport(ITransport real) : ITransport, IListener
    {
        private IListener listener = null!;

        public TaskCompletionSource Accepted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IPEndPoint Local => listener.Local;

        public ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            real.ConnectAsync(host, port, cancellation);

        public IListener Listen(string host, int port)
        {
            listener = real.Listen(host, port);
            return this;
        }

        public async ValueTask<IConnection?> AcceptAsync(CancellationToken cancellation)
        {
            IConnection? connection = await listener.AcceptAsync(cancellation);
            Accepted.TrySetResult();
            await Released.Task;
            return connection;
        }

        public void Dispose() => listener.Dispose();
    }

    // Fails or accepts in the given order, and is disposed afterwards.
    private sealed class FailingListener(params Exception?[] outcomes) : IListener
    {
        private int next;

        public IPEndPoint Local { get; } = new(IPAddress.Loopback, 1);

        public ValueTask<IConnection?> AcceptAsync(CancellationToken cancellation) =>
            next == outcomes.Length ? ValueTask.FromResult<IConnection?>(null)
            : outcomes[next++] is { } failure ? ValueTask.FromException<IConnection?>(failure)
            : ValueTask.FromResult<IConnection?>(new ScriptedConnection([], 0));

        public void Dispose() { }
    }
}

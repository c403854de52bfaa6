using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Protocol.Transport;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Requests;

/// <summary>A listener accepts connections again after the system has refused some.</summary>
public sealed class AcceptorTests
{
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
        var parts = new ServerParts(
            new NetworkOptions(),
            new HandlerTable([]),
            scheduler,
            new BufferPool(),
            new ResponseWriters(),
            NullLogger.Instance,
            failure => throw failure
        );
        var endpoint = new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", "", 0, ListenerKind.Broker);
        var connections = new ConnectionTable(parts.Options, scheduler.Time);
        connections.Add(endpoint);
        var acceptor = new Acceptor(listener, endpoint, parts, connections, (connection, _) =>
        {
            admitted.Add(connection);
            return true;
        });
        world.Run(() => acceptor.RunAsync(CancellationToken.None));
        Assert.Equal(2, admitted.Count);
        // Two pauses: after a refused connection the next one may be admitted at once.
        Assert.InRange(TimeSpan.FromTicks(world.NowTicks), Limits.AcceptRetry * 2, Limits.AcceptRetry * 2.5);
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

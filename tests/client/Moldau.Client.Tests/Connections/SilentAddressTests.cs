using System.Net;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Connections;

/// <summary>Tests a host name with several addresses, one of which accepts connections but does not answer.</summary>
public sealed class SilentAddressTests
{
    [Theory, InlineData(false), InlineData(true)]
    public void A_silent_server_behind_a_name_does_not_fail_the_client(bool recovers)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world, brokers: 2);
        cluster.Brokers[0].IsSilent = true;
        world.Run(async () =>
        {
            var names = new RoundRobinName(world.Driver.Transport);
            await using var client = new KafkaClient(ClientOptions.For("kafka:9092"), names, world.Driver.Scheduler);
            Task connecting = client.ConnectAsync();
            if (recovers)
            {
                await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(1900));
                cluster.Brokers[0].IsSilent = false;
            }

            await connecting;
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(5));
            // The slower connection is closed. A silent server does not notice that.
            Assert.Equal(1, names.Open);
            Assert.Equal(recovers ? (1, 0) : (1, 1), (cluster.Brokers[0].Connections, cluster.Brokers[1].Connections));
            cluster.Brokers[0].IsSilent = false;
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(20));
            Assert.Equal(1, cluster.Brokers.Sum(static broker => broker.Connections));
        });
    }

    [Fact]
    public void A_broker_that_accepts_connections_but_does_not_answer_may_wait_for_the_quorum()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world, brokers: 1);
        cluster.Brokers[0].IsSilent = true;
        world.Run(async () =>
        {
            await using var client = new KafkaClient(ClientOptions.For("broker-1:9092"), world.Driver.Transport, world.Driver.Scheduler);
            var error = await Assert.ThrowsAsync<KafkaTimeoutException>(() => client.ConnectAsync());
            Assert.Contains("accepts connections: a broker that is starting", error.Message, StringComparison.Ordinal);
        });
    }

    /// <summary>Resolves each name to two brokers, and begins with the second one after the first was silent.</summary>
    private sealed class RoundRobinName(ITransport inner) : ITransport
    {
        private readonly HashSet<IConnection> open = [];
        private int first = 1;

        /// <summary>Gets the number of connections that the client has not closed.</summary>
        public int Open => open.Count;

        public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
        {
            IConnection connected = await inner.ConnectAsync($"broker-{first}", port, cancellation);
            open.Add(connected);
            return new Connection(connected, () => first = 2, () => open.Remove(connected));
        }

        public IListener Listen(string host, int port) => inner.Listen(host, port);
    }

    private sealed class Connection(IConnection inner, Action silent, Action closed) : IConnection
    {
        public EndPoint Remote => inner.Remote;

        public EndPoint Local => inner.Local;

        public bool HasOtherAddresses => true;

        public void MarkSilent() => silent();

        public ValueTask WaitReadableAsync(CancellationToken cancellation) => inner.WaitReadableAsync(cancellation);

        public ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation) => inner.ReceiveAsync(target, cancellation);

        public ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation) =>
            inner.SendAsync(segments, cancellation);

        public void Abort()
        {
            closed();
            inner.Abort();
        }

        public ValueTask DisposeAsync()
        {
            closed();
            return inner.DisposeAsync();
        }
    }
}

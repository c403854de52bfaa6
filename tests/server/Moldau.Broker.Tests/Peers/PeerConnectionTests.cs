using Moldau.Broker.Peers;
using Moldau.Broker.Tests.Node;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Peers;

public sealed class PeerConnectionTests
{
    private static readonly ClientOptions Options = new() { BootstrapServers = [] };

    [Fact]
    public void A_connection_is_shared_until_it_fails_and_is_then_opened_again() =>
        NodeWorld.Run(async world =>
        {
            var peer = new PeerConnection(world.World.Driver.Transport, world.Scheduler, static () => Options);
            KafkaConnection first = await peer.ToAsync("node", 9092);
            Assert.Same(first, await peer.ToAsync("node", 9092));
            Assert.Same(first, peer.Open);
            peer.Disconnect();
            Assert.Null(peer.Open);
            KafkaConnection second = await peer.ToAsync("node", 9092);
            Assert.NotSame(first, second);
            await Assert.ThrowsAsync<KafkaConnectionException>(() => peer.ToAsync("node", 1));
            Assert.True(second.IsClosed);
            Assert.False((await peer.ToAsync("node", 9092)).IsClosed);
            await peer.CloseAsync();
            await Assert.ThrowsAsync<KafkaConnectionException>(() => peer.ToAsync("node", 9092));
        });

    [Fact]
    public void A_stop_does_not_wait_for_a_connection_that_is_being_opened()
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            var peer = new PeerConnection(new SilentTransport(), world.Driver.Scheduler, static () => Options);
            Task<KafkaConnection> opening = peer.ToAsync("node", 9092);
            await peer.CloseAsync();
            await Assert.ThrowsAsync<KafkaConnectionException>(() => opening);
        });
    }

    [Fact]
    public void A_connection_that_is_given_up_is_not_waited_for_by_the_next_request()
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            var peer = new PeerConnection(new SilentTransport(), world.Driver.Scheduler, static () => Options);
            Task<KafkaConnection> first = peer.ToAsync("node", 9092);
            peer.GiveUp(first);
            await Assert.ThrowsAsync<KafkaConnectionException>(() => first);
            Task<KafkaConnection> second = peer.ToAsync("node", 9092);
            peer.GiveUp(first);
            Assert.False(second.IsCompleted);
            await peer.CloseAsync();
        });
    }

    [Fact]
    public void An_attempt_that_runs_out_of_memory_fails_and_is_replaced() =>
        NodeWorld.Run(async world =>
        {
            int attempts = 0;
            var peer = new PeerConnection(world.World.Driver.Transport, world.Scheduler, NextOptions);
            await Assert.ThrowsAsync<OutOfMemoryException>(() => peer.ToAsync("node", 9092));
            Task<KafkaConnection> second = peer.ToAsync("node", 9092);
            Assert.Equal(2, attempts);
            Assert.False((await second).IsClosed);
            await peer.CloseAsync();

            ClientOptions NextOptions() => ++attempts == 1 ? throw new OutOfMemoryException() : Options;
        });

    [Fact]
    public void A_request_that_races_with_the_close_of_its_channel_opens_no_connection()
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            BrokerChannel? channel = null;
            Task? closing = null;
            channel = new BrokerChannel(CloseAndFind, new SilentTransport(), world.Driver.Scheduler, static () => Options);
            Task<MetadataResponse> response = channel.SendAsync(new BrokerId(2), new MetadataRequest());
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            Assert.True(response.IsCompleted);
            await Assert.ThrowsAsync<KafkaConnectionException>(() => response);

            Endpoint CloseAndFind(BrokerId broker)
            {
                closing ??= channel!.CloseAsync();
                return new Endpoint("PLAINTEXT", $"node{broker}", 9092, 0);
            }
        });
    }

    /// <summary>Never opens a connection, and does not care whether it is cancelled.</summary>
    private sealed class SilentTransport : ITransport
    {
        public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            await new TaskCompletionSource<IConnection>().Task;

        public IListener Listen(string host, int port) => throw new NotSupportedException();
    }
}

using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Connections;

/// <summary>Tests that closing ends in time while the host name of the partition's leader is looked up, which never ends.</summary>
public sealed class EndlessLookupTests
{
    [Fact]
    public void A_client_is_closed_in_time() =>
        Run(
            async (client, isClosedInTime) =>
            {
                await client.Cluster.RefreshAsync(CancellationToken.None);
                Task call = client.Cluster.BrokerAsync(2, CancellationToken.None);
                await isClosedInTime(client);
                Assert.False(call.IsCompleted);
            }
        );

    [Fact]
    public void A_producer_is_closed_in_time() =>
        Run(
            async (client, isClosedInTime) =>
            {
                var producer = new Producer(client, new ProducerOptions { Idempotence = false, DeliveryTimeout = TimeSpan.FromSeconds(1) });
                await Assert.ThrowsAsync<KafkaTimeoutException>(() => producer.ProduceAsync(new ProducerRecord("t", new byte[1])));
                await isClosedInTime(producer);
            }
        );

    [Fact]
    public void A_consumer_is_closed_in_time() =>
        Run(
            async (client, isClosedInTime) =>
            {
                var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g" });
                consumer.Assign([new("t", 0)]);
                consumer.Seek(new("t", 0), 0);
                await consumer.PollAsync(TimeSpan.FromSeconds(1));
                await isClosedInTime(consumer);
            }
        );

    private static void Run(Func<KafkaClient, Func<IAsyncDisposable, Task>, Task> scenario)
    {
        using SimulatedWorld world = new(6);
        var cluster = new ScriptedCluster(world, brokers: 2);
        cluster.Add("t").Partitions[0].Leader = 2;
        world.Run(async () =>
        {
            await using var client = new KafkaClient(
                ClientOptions.For($"broker-1:{ScriptedCluster.Port}"),
                new EndlessLookup(world.Driver.Transport, "broker-2"),
                world.Driver.Scheduler
            );
            await scenario(client, async closed =>
            {
                long start = world.NowTicks;
                await closed.DisposeAsync();
                Assert.InRange(TimeSpan.FromTicks(world.NowTicks - start).TotalSeconds, 0, 2);
            });
        });
    }

    /// <summary>Never finds one of the hosts, and ignores cancellation, like the resolver of the operating system.</summary>
    private sealed class EndlessLookup(ITransport inner, string missing) : ITransport
    {
        public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
        {
            if (host == missing)
                await new TaskCompletionSource().Task;
            return await inner.ConnectAsync(host, port, cancellation);
        }

        public IListener Listen(string host, int port) => inner.Listen(host, port);
    }
}

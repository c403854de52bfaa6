using Moldau.Client.Consuming;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

/// <summary>Tests that a consumer refuses a call during another one, except from its listener.</summary>
public sealed class ConcurrentCallsTests
{
    private const string Topic = "orders";
    private static readonly TopicPartition Partition = new(Topic, 0);

    [Fact]
    public void A_call_during_a_poll_is_refused_and_does_not_disturb_it() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, Topic, partitions: 1, records: 1);
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g", OffsetReset = OffsetReset.Earliest });
            consumer.Subscribe([Topic]);
            Task<IReadOnlyList<ConsumedRecord>> poll = consumer.PollAsync(TimeSpan.FromSeconds(5));
            await Refuses(() => consumer.PollAsync(TimeSpan.Zero));
            await Refuses(() => consumer.CommitAsync());
            await Refuses(() => consumer.CloseAsync());
            await Refuses(() => Task.FromResult(consumer.Position(Partition)));
            await Refuses(async () =>
            {
                await foreach (ConsumedRecord _ in consumer.ReadAsync())
                    break;
            });
            Assert.Single(await poll);
            Assert.Equal(1, consumer.Position(Partition));
        });

    [Fact]
    public void The_listener_may_call_the_consumer() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, Topic, partitions: 1, records: 5);
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g" });
            var listener = new RebalanceCounter
            {
                Assigning = async (_, cancellation) =>
                {
                    await cluster.Delay(TimeSpan.FromMilliseconds(1), cancellation);
                    consumer.Seek(Partition, 3);
                },
            };
            consumer.Subscribe([Topic], listener);
            Assert.Equal(3, (await consumer.PollAsync(TimeSpan.FromSeconds(5)))[0].Offset);
        });

    private static async Task Refuses(Func<Task> call) =>
        Assert.Contains(
            "one call at a time",
            (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message,
            StringComparison.Ordinal
        );
}

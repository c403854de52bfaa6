using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Tests.Simulated;
using Moldau.Processes;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Blocks the thread pool of this process, and so runs alone, with a node in a process of its own.</summary>
[CollectionDefinition(nameof(BlockedPoolTests), DisableParallelization = true), Collection(nameof(BlockedPoolTests))]
public sealed class BlockedPoolTests
{
    private static readonly TimeSpan Session = TimeSpan.FromSeconds(10);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact, Trait("category", "full")]
    public async Task A_blocked_thread_pool_does_not_cost_the_membership()
    {
        await using var node = new TemporaryNode();
        await node.LaunchAsync(
            new Dictionary<string, string>
            {
                ["group.initial.rebalance.delay.ms"] = "0",
                ["offsets.topic.num.partitions"] = "1",
                ["group.consumer.min.session.timeout.ms"] = "10000",
                ["group.consumer.session.timeout.ms"] = "10000",
            }
        );
        await using KafkaClient client = KafkaClient.Create(node.Node.Setup.Bootstrap);
        await client.Admin.Topics.CreateAsync([new NewTopic("orders", 1)], cancellation: Cancellation);
        var listener = new RebalanceCounter();
        await using Consumer classic = await JoinAsync(GroupProtocol.Classic),
            modern = await JoinAsync(GroupProtocol.Consumer);

        BlockPool(1.5 * Session);

        foreach (Consumer consumer in new[] { classic, modern })
        {
            await consumer.PollAsync(TimeSpan.FromSeconds(1), Cancellation);
            await consumer.CommitAsync(Cancellation);
        }

        Assert.Equal(0, listener.Losses);

        async Task<Consumer> JoinAsync(GroupProtocol protocol)
        {
            var options = new ConsumerOptions
            {
                GroupId = $"{protocol}",
                GroupProtocol = protocol,
                SessionTimeout = Session,
            };
            var consumer = new Consumer(client, options);
            consumer.Subscribe(["orders"], listener);
            while (consumer.Assignment is not [var partition] || consumer.Position(partition) is null)
                await consumer.PollAsync(TimeSpan.FromMilliseconds(50), Cancellation);
            return consumer;
        }
    }

    // More blocked work than the pool adds threads for.
    private static void BlockPool(TimeSpan time)
    {
        var released = new ManualResetEventSlim();
        for (int i = 0; i < 1000; i++)
            ThreadPool.UnsafeQueueUserWorkItem(static over => over.Wait(), released, preferLocal: false);
        Thread.Sleep(time);
        released.Set();
    }
}

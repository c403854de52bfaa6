using System.Collections.Concurrent;
using System.Diagnostics;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Client.Tests.Clusters;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Connections;

/// <summary>Tests that what the first request of an application starts in the client does not keep the context of that request.</summary>
public sealed class CallerContextTests(Peers peers)
{
    private static readonly AsyncLocal<object> Request = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Loops_timers_and_connections_do_not_keep_the_context_of_the_first_caller()
    {
        var observer = new Observer();
        FirstUse first = await UseAsync(observer);
        await using KafkaClient client = first.Client;
        await using Producer producer = first.Producer;
        await using Consumer consumer = first.Consumer;
        await using ShareConsumer shares = first.Shares;
        // Requests of the first caller may be in progress for a while.
        for (int i = 0; i < 100 && first.Context.IsAlive; i++)
        {
            await producer.ProduceAsync(new ProducerRecord(first.Topic, "later"u8.ToArray()), Cancellation);
            await consumer.PollAsync(TimeSpan.FromSeconds(1), Cancellation);
            await shares.PollAsync(TimeSpan.FromMilliseconds(200), Cancellation);
            GC.Collect();
        }

        Assert.False(first.Context.IsAlive);
        Assert.Equal([false], observer.HadContext.Distinct());
    }

    private async Task<FirstUse> UseAsync(Observer observer)
    {
        // The node starts outside of the context.
        await (await peers.ClientAsync("moldau")).DisposeAsync();
        Request.Value = new object();
        using Activity activity = new Activity("first request").Start();
        KafkaClient client = await peers.ClientAsync("moldau");
        var first = new FirstUse(
            new WeakReference(Request.Value),
            Names.New("topic"),
            client,
            new Producer(client, new ProducerOptions { Interceptors = [observer] }),
            new Consumer(
                client,
                new ConsumerOptions
                {
                    GroupId = Names.New("group"),
                    GroupProtocol = GroupProtocol.Consumer,
                    OffsetReset = OffsetReset.Earliest,
                }
            ),
            new ShareConsumer(client, new ShareConsumerOptions { GroupId = Names.New("share") })
        );
        await first.Producer.ProduceAsync(new ProducerRecord(first.Topic, "first"u8.ToArray()), Cancellation);
        first.Consumer.Subscribe([first.Topic]);
        first.Shares.Subscribe([first.Topic]);
        await first.Shares.PollAsync(TimeSpan.FromMilliseconds(10), Cancellation);
        Assert.Single(await first.Consumer.PollAsync(TimeSpan.FromMinutes(1), Cancellation));
        return first;
    }

    private sealed record FirstUse(
        WeakReference Context,
        string Topic,
        KafkaClient Client,
        Producer Producer,
        Consumer Consumer,
        ShareConsumer Shares
    );

    private sealed class Observer : IProducerInterceptor
    {
        public ConcurrentQueue<bool> HadContext { get; } = new();

        public void OnCompleted(TopicPartition partition, long firstOffset, int records, KafkaException? failure) =>
            HadContext.Enqueue(Request.Value is not null || Activity.Current is not null);
    }
}

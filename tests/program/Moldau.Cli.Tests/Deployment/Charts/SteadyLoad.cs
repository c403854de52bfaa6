using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Produces numbered records with <c>acks=all</c> and consumes them in a group, until it is stopped.</summary>
internal sealed class SteadyLoad : IAsyncDisposable
{
    private const int RecordsPerTick = 10;

    private readonly CancellationTokenSource producing = new(),
        consuming = new();
    private readonly ConcurrentQueue<long> consumed = new();
    private readonly Task<int> producer;
    private readonly Task consumer;

    public SteadyLoad(KafkaClient client, string topic, string group)
    {
        producer = ProduceAsync(client, topic);
        consumer = ConsumeAsync(client, topic, group);
    }

    /// <summary>Stops, and asserts that no record has failed and that each was consumed exactly once. Returns their number.</summary>
    public async Task<int> VerifyAsync()
    {
        await producing.CancelAsync();
        int count = await producer;
        await Waiting.UntilAsync(
            () => Task.FromResult(consumed.Count >= count || consumer.IsCompleted),
            () => $"{consumed.Count} of {count} records were consumed"
        );
        await consuming.CancelAsync();
        await consumer;
        Assert.NotEqual(0, count);
        Assert.Equal(Enumerable.Range(0, count).Select(static number => (long)number), consumed.Order());
        return count;
    }

    public async ValueTask DisposeAsync()
    {
        await producing.CancelAsync();
        await consuming.CancelAsync();
        await Task.WhenAll(producer, consumer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        producing.Dispose();
        consuming.Dispose();
    }

    private async Task<int> ProduceAsync(KafkaClient client, string topic)
    {
        await using var sender = new Producer(client);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        List<Task<DeliveryReport>> deliveries = [];
        while (await pace.WaitForNextTickAsync() && !producing.IsCancellationRequested)
        {
            for (int i = 0; i < RecordsPerTick; i++)
            {
                byte[] number = BitConverter.GetBytes((long)deliveries.Count);
                deliveries.Add(sender.ProduceAsync(new ProducerRecord(topic, number) { Key = number }));
            }
        }

        return (await Task.WhenAll(deliveries)).Length;
    }

    private async Task ConsumeAsync(KafkaClient client, string topic, string group)
    {
        await using var reader = new Consumer(client, new ConsumerOptions { GroupId = group, OffsetReset = OffsetReset.Earliest });
        reader.Subscribe([topic]);
        while (!consuming.IsCancellationRequested)
        {
            foreach (ConsumedRecord record in await reader.PollAsync(TimeSpan.FromMilliseconds(200)))
                consumed.Enqueue(BitConverter.ToInt64(record.Value.Span));
        }
    }
}

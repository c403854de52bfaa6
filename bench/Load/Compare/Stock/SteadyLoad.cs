using System.Diagnostics;
using Confluent.Kafka;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Stock;

/// <summary>
/// Writes records to all partitions of a topic at a steady rate, with acks=all and idempotence, and keeps the longest time from the
/// intended send of a record to its acknowledgement.
/// </summary>
internal sealed class SteadyLoad : IAsyncDisposable
{
    private const int RecordsPerSecond = 500;

    private static readonly byte[] Value = new byte[200];

    private readonly Lock gate = new();
    private readonly Func<int, Task> produce;
    private readonly Func<ValueTask> close;
    private readonly Task<int> running;
    private TimeSpan longest;
    private volatile bool isEnding;

    private SteadyLoad(TestTopic topic, Func<int, Task> produce, Func<ValueTask> close)
    {
        (this.produce, this.close) = (produce, close);
        running = Task.Run(() => RunAsync(topic.Partitions));
    }

    /// <summary>Starts librdkafka.</summary>
    /// <param name="bootstrap">The brokers.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="isImpatient">Whether it gets the timeouts for frozen brokers from docs/operations/tuning.md.</param>
    public static SteadyLoad OfLibrdkafka(string bootstrap, TestTopic topic, bool isImpatient)
    {
        _ = PackagedLibrdkafka.Version;
        var config = new ProducerConfig { BootstrapServers = bootstrap, EnableIdempotence = true };
        if (isImpatient)
            (config.SocketTimeoutMs, config.SocketConnectionSetupTimeoutMs) = (3000, 2000);
        var producer = new ProducerBuilder<Null, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        return new SteadyLoad(topic, ProduceAsync, CloseAsync);

        async Task ProduceAsync(int partition)
        {
            try
            {
                await producer.ProduceAsync(new TopicPartition(topic.Name, partition), new Message<Null, byte[]> { Value = Value });
            }
            catch (ProduceException<Null, byte[]> failure)
            {
                throw new ReplayException($"a record of librdkafka was not acknowledged: {failure.Message}");
            }
        }

        ValueTask CloseAsync()
        {
            producer.Dispose();
            return ValueTask.CompletedTask;
        }
    }

    /// <summary>Starts Moldau.Client, with its defaults.</summary>
    public static SteadyLoad OfMoldau(string bootstrap, TestTopic topic)
    {
        var client = KafkaClient.Create(bootstrap);
        var producer = new Producer(client);
        return new SteadyLoad(topic, partition => producer.ProduceAsync(new(topic.Name, Value) { Partition = partition }), CloseAsync);

        async ValueTask CloseAsync()
        {
            await producer.DisposeAsync();
            await client.DisposeAsync();
        }
    }

    /// <summary>Returns the longest wait of the records that were acknowledged since the last call.</summary>
    public TimeSpan TakeLongest()
    {
        lock (gate)
        {
            TimeSpan taken = longest;
            longest = default;
            return taken;
        }
    }

    /// <summary>Stops writing, waits for all acknowledgements, and returns their number.</summary>
    public Task<int> EndAsync()
    {
        isEnding = true;
        return running.WaitAsync(Limits.StockRun);
    }

    public ValueTask DisposeAsync()
    {
        isEnding = true;
        return close();
    }

    private async Task<int> RunAsync(int partitions)
    {
        List<Task> sent = [];
        long began = Stopwatch.GetTimestamp();
        while (!isEnding)
        {
            long due = began + sent.Count * Stopwatch.Frequency / RecordsPerSecond;
            if (Stopwatch.GetTimestamp() < due)
                await Task.Delay(1);
            else
                sent.Add(SendAsync(sent.Count % partitions, due));
        }

        await Task.WhenAll(sent);
        return sent.Count;
    }

    private async Task SendAsync(int partition, long due)
    {
        await produce(partition);
        TimeSpan waited = Stopwatch.GetElapsedTime(due);
        lock (gate)
            longest = waited > longest ? waited : longest;
    }
}

using System.Diagnostics;
using Confluent.Kafka;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Stock;

/// <summary>
/// Writes records to all partitions of a topic at a steady rate, with acks=all and idempotence, and keeps the time from the intended
/// send of each record to its acknowledgement.
/// </summary>
internal sealed class SteadyLoad : IAsyncDisposable
{
    private const int RecordsPerSecond = 500;

    private static readonly byte[] Value = new byte[200];

    private readonly Lock gate = new();
    private readonly Func<int, Task> produce;
    private readonly Func<ValueTask> close;
    private readonly Task<int> running;
    private readonly List<(long Due, TimeSpan Wait)> waits = [];
    private volatile bool isEnding;

    private SteadyLoad(TestTopic topic, Func<int, Task> produce, Func<ValueTask> close)
    {
        (this.produce, this.close) = (produce, close);
        Begun = produce(0);
        running = Task.Run(() => RunAsync(topic.Partitions));
    }

    /// <summary>Gets a task that completes when the first record is acknowledged. The steady rate begins then.</summary>
    public Task Begun { get; }

    /// <summary>Starts librdkafka.</summary>
    /// <param name="bootstrap">The brokers.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="isImpatient">Whether it gets the timeouts for frozen brokers from docs/monitoring/tuning.md.</param>
    public static SteadyLoad OfLibrdkafka(string bootstrap, TestTopic topic, bool isImpatient)
    {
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

    /// <summary>Starts Apache Kafka's producer, with the same choice of timeouts as <see cref="OfLibrdkafka"/>.</summary>
    public static SteadyLoad OfJava(KafkaPeer tools, string bootstrap, TestTopic topic, bool isImpatient)
    {
        string[] timeouts = isImpatient
            ? ["request.timeout.ms=3000", "socket.connection.setup.timeout.ms=1000", "socket.connection.setup.timeout.max.ms=2000"]
            : [];
        var producer = new JavaProducer(tools, [bootstrap, topic.Name, $"{Value.Length}", .. timeouts]);
        return new SteadyLoad(topic, producer.ProduceAsync, producer.DisposeAsync);
    }

    /// <summary>Returns a percentile of the waits of the acknowledged records that were due between two timestamps.</summary>
    public TimeSpan Percentile(int percent, long from, long to)
    {
        lock (gate)
        {
            TimeSpan[] sorted = [.. waits.Where(each => each.Due >= from && each.Due < to).Select(static each => each.Wait).Order()];
            return sorted.Length > 0
                ? sorted[(sorted.Length * percent - 1) / 100]
                : throw new ReplayException("no record was due in that time");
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
        await Begun;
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
        return 1 + sent.Count;
    }

    private async Task SendAsync(int partition, long due)
    {
        await produce(partition);
        TimeSpan waited = Stopwatch.GetElapsedTime(due);
        lock (gate)
            waits.Add((due, waited));
    }
}

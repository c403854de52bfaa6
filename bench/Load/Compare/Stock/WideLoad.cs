using System.Diagnostics;
using Confluent.Kafka;
using HdrHistogram;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Stock;

/// <summary>A modest load over many partitions, as most clusters have it: librdkafka writes 1 MB/s of keyed records with acks=all.</summary>
internal sealed class WideLoad : IDisposable
{
    private const int RecordsPerSecond = 5000;

    private readonly byte[] value = new byte[200];
    private readonly IProducer<int, byte[]> producer;
    private readonly string topic;
    private volatile string? failure;

    public WideLoad(string bootstrap, string topic)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = bootstrap,
            Acks = Acks.All,
            LingerMs = 5,
        };
        producer = new ProducerBuilder<int, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        this.topic = topic;
    }

    /// <summary>Gets the number of records that were sent.</summary>
    public int Records { get; private set; }

    /// <summary>Returns the load in words.</summary>
    public static string Describe(int partitions) =>
        FormattableString.Invariant(
            $"librdkafka writes 5,000 keyed records/s of 200 B to {partitions:N0} partitions, linger.ms=5, acks=all"
        );

    /// <summary>Writes a first record to each partition, and warms the broker up.</summary>
    public async Task BeginAsync(int partitions, TimeSpan warmup)
    {
        await WriteToEachAsync(partitions);
        await RunAsync(warmup);
    }

    /// <summary>Writes one record to each partition, and waits for the acknowledgements.</summary>
    public Task WriteToEachAsync(int partitions)
    {
        for (int partition = 0; partition < partitions; partition++)
            producer.Produce(new TopicPartition(topic, partition), Next(), Check);
        return Task.Run(Flush);
    }

    /// <summary>Writes for a time, and returns the times from the intended send to the acknowledgement.</summary>
    public Task<LongHistogram> RunAsync(TimeSpan time) => Task.Run(() => Run((int)(RecordsPerSecond * time.TotalSeconds)));

    public void Dispose() => producer.Dispose();

    private LongHistogram Run(int records)
    {
        LongHistogram latency = Latencies.New();
        long began = Stopwatch.GetTimestamp();
        for (int i = 0; i < records; i++)
        {
            long due = began + i * Stopwatch.Frequency / RecordsPerSecond;
            while (Stopwatch.GetTimestamp() < due)
                Thread.Sleep(1);
            // One thread of the client reports all deliveries.
            producer.Produce(topic, Next(), report =>
            {
                latency.RecordValue(Math.Clamp((long)Stopwatch.GetElapsedTime(due).TotalNanoseconds, 1, Limits.LatencyTicksMax));
                Check(report);
            });
        }

        Flush();
        return latency;
    }

    private Message<int, byte[]> Next() => new() { Key = Records++, Value = value };

    private void Check(DeliveryReport<int, byte[]> report)
    {
        if (report.Error.IsError)
            failure = report.Error.Reason;
    }

    private void Flush()
    {
        if (producer.Flush(Limits.StockRun) > 0 || failure != null)
            throw new ReplayException($"librdkafka's records were not acknowledged: {failure ?? $"none came within {Limits.StockRun}"}");
    }
}

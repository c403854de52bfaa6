using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;
using HdrHistogram;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Stock;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// A modest load over many partitions, as most clusters have it: librdkafka writes 1 MB/s of keyed records with acks=all. Moldau's durable
/// default is compared with Kafka's default, which flushes nothing.
/// </summary>
internal sealed class WideCell(int partitions, FlushTier tier)
    : ServedCell(
        tier == FlushTier.Synced ? $"wide-{partitions}-synced" : $"wide-{partitions}",
        $"librdkafka, 5,000 records/s of 200 B to {partitions} partitions, linger.ms=5, acks=all, from the intended send to the acknowledgement",
        tier,
        FiguresOf(partitions, tier)
    )
{
    private const int RecordsPerSecond = 5000,
        RecordBytes = 200;

    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, partitions);
        _ = PackagedLibrdkafka.Version;
        var config = new ProducerConfig
        {
            BootstrapServers = topic.EndPoint.ToString(),
            Acks = Acks.All,
            LingerMs = 5,
        };
        using IProducer<int, byte[]> producer = new ProducerBuilder<int, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        // Long enough for each partition to get its first record, and then for a checkpoint and the system's writeback.
        int warm = RecordsPerSecond * (int)scale.LatencyTime.TotalSeconds,
            measured = 3 * warm;
        await Task.Run(() => Produce(producer, topic.Name, warm));
        (long writes, long began) = (Disk.Writes(), Stopwatch.GetTimestamp());
        LongHistogram latency = await Task.Run(() => Produce(producer, topic.Name, measured));
        double perSecond = (Disk.Writes() - writes) / Stopwatch.GetElapsedTime(began).TotalSeconds;
        await StockReadback.RequireAllAsync(topic, warm + measured);
        return [Latencies.Milliseconds(latency, 50), Latencies.Milliseconds(latency, 99), perSecond];
    }

    private static LongHistogram Produce(IProducer<int, byte[]> producer, string topic, int records)
    {
        LongHistogram latency = Latencies.New();
        byte[] value = new byte[RecordBytes];
        long began = Stopwatch.GetTimestamp();
        for (int i = 0; i < records; i++)
        {
            long due = began + i * Stopwatch.Frequency / RecordsPerSecond;
            while (Stopwatch.GetTimestamp() < due)
                Thread.Sleep(1);
            // One thread of the client reports all deliveries. Failed ones are missing when the topic is read back.
            producer.Produce(topic, new Message<int, byte[]> { Key = i, Value = value }, _ =>
                latency.RecordValue(Math.Clamp((long)Stopwatch.GetElapsedTime(due).TotalNanoseconds, 1, Limits.LatencyTicksMax))
            );
        }

        return producer.Flush(Limits.StockRun) == 0
            ? latency
            : throw new ReplayException($"librdkafka's records were not acknowledged within {Limits.StockRun}");
    }

    private static IReadOnlyList<Figure> FiguresOf(int partitions, FlushTier tier)
    {
        string plain = string.Create(CultureInfo.InvariantCulture, $"wide-{partitions}");
        return tier == FlushTier.PageCache
            ? [new("p50 ms"), new("p99 ms"), new("disk writes/s")]
            :
            [
                new("p50 ms beside Kafka's at T0", Bar.AtMost(1.25)) { Against = (plain, "p50 ms") },
                new("p99 ms beside Kafka's at T0", Bar.AtMost(1)) { Against = (plain, "p99 ms") },
                new("disk writes/s beside Kafka's at T0", new Bar(false, null, 1500)) { Against = (plain, "disk writes/s") },
            ];
    }
}

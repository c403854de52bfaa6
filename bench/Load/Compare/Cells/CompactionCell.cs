using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;
using Moldau.Client.Admin;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>Fills a partition, turns its compaction on, and waits until the cleaner has passed all closed segments.</summary>
internal sealed class CompactionCell(string name, int recordBytes, CompressionType codec)
    : ServedCell(
        name,
        $"compaction of JSON records of {recordBytes} B ({codec.ToString().ToLowerInvariant()}), {RecordsPerKey} for each key",
        FlushTier.Defaults,
        [new("records/s"), new("CPU-µs per record")]
    )
{
    private const int RecordsPerKey = 4,
        Segments = 16;

    // By default an idle cleaner looks for work every 15 s.
    public override IReadOnlyDictionary<string, string> OwnBroker { get; } =
        new Dictionary<string, string> { ["log.cleaner.backoff.ms"] = "20" };

    public override WarmupLoad WarmUp => MeasureAsync;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        Dictionary<string, string> configs = new()
        {
            ["segment.bytes"] = $"{scale.SmallBytes / Segments}",
            ["min.cleanable.dirty.ratio"] = "0.01",
        };
        await using TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique(Name), 1, configs);
        await Task.Run(() => Fill(broker.Bootstrap, topic.Name, (int)(scale.SmallBytes / recordBytes)));
        await broker.SettleAsync(scale.DiskCalmWait);
        var folder = new DirectoryInfo(Path.Join(broker.DataFolder, $"{topic.Name}-0"));
        long end = folder.GetFiles("*.log").Max(static file => long.Parse(file.Name[..^".log".Length], CultureInfo.InvariantCulture));
        long size = SizeOf(folder);
        TimeSpan before = broker.ProcessorTime;
        long began = Stopwatch.GetTimestamp();
        await broker.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, topic.Name),
            [new ConfigChange("cleanup.policy", ConfigOperation.Set, "compact")]
        );
        await CleanedAsync(broker, topic, end, began);
        var effort = new Effort(Stopwatch.GetElapsedTime(began), broker.ProcessorTime - before);
        if (SizeOf(folder) > size * 0.6)
            throw new ReplayException($"compaction has left {SizeOf(folder)} of {size} bytes");
        return [effort.PerSecond(end), effort.MicrosecondsEach(end)];
    }

    private static long SizeOf(DirectoryInfo folder) => folder.GetFiles("*.log").Sum(static file => file.Length);

    private static async Task CleanedAsync(BrokerUnderTest broker, TestTopic topic, long end, long began)
    {
        string path = Path.Join(broker.DataFolder, "cleaner-offset-checkpoint");
        while (!File.Exists(path) || !File.ReadAllLines(path).Contains($"{topic.Name} 0 {end}"))
        {
            if (Stopwatch.GetElapsedTime(began) > Limits.PartitionsStep)
                throw new ReplayException($"{topic.Name} was not compacted up to offset {end} within {Limits.PartitionsStep}");
            await Task.Delay(Limits.FailoverPace);
        }
    }

    private void Fill(string bootstrap, string topic, int records)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = bootstrap,
            CompressionType = codec,
            LingerMs = 50,
            BatchSize = 64 * 1024,
            EnableDeliveryReports = false,
        };
        using IProducer<string, byte[]> producer = new ProducerBuilder<string, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        var random = new Random(recordBytes);
        byte[][] values = [.. Enumerable.Range(0, 1021).Select(number => BatchTemplate.Text(random, number, recordBytes))];
        for (int sent = 0; sent < records; )
        {
            try
            {
                string key = $"customer-{random.Next(records / RecordsPerKey):D12}";
                producer.Produce(topic, new Message<string, byte[]> { Key = key, Value = values[sent % values.Length] });
                sent++;
            }
            catch (ProduceException<string, byte[]> full) when (full.Error.Code == ErrorCode.Local_QueueFull)
            {
                Thread.Sleep(1);
            }
        }

        if (producer.Flush(Limits.StockRun) > 0)
            throw new ReplayException($"librdkafka's records were not acknowledged within {Limits.StockRun}");
    }
}

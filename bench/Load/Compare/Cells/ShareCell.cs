using System.Diagnostics;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Sharing;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures how fast the members of a share group read and accept records.</summary>
internal sealed class ShareCell()
    : ServedCell(
        "share",
        $"{Members} members of a share group read and accept records of 100 B from {Partitions} partitions",
        FlushTier.PageCache,
        [new("records/s"), new("broker's CPU-µs for each record")]
    )
{
    private const int Members = 4,
        Partitions = 4,
        RecordBytes = 100,
        BatchBytes = 8 * 1024;

    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, Partitions);
        var ledger = new PartitionLedger(Partitions);
        // Each record is locked and acknowledged, which costs much more than reading it.
        await Filling.WriteAsync(topic, BatchTemplate.OfBytes(BatchBytes, RecordBytes), ledger, scale.SmallBytes / 8);
        await using KafkaClient client = KafkaClient.Create(broker.Bootstrap);
        string group = $"{Name}-{topic.Id}";
        await client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, group),
            [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
        );
        var progress = new Progress(ledger.Total);
        using var ended = new CancellationTokenSource(Limits.StockRun);
        await Task.WhenAll(Enumerable.Range(0, Members).Select(_ => ReadAsync(client, group, topic, progress, broker, ended.Token)));
        if (progress.Read != ledger.Total)
            throw new LostRecordsException($"{ledger.Total} records were written, and {progress.Read} delivered");
        return [progress.PerSecond, progress.ProcessorTime.TotalMicroseconds / ledger.Total];
    }

    private static async Task ReadAsync(
        KafkaClient client,
        string group,
        TestTopic topic,
        Progress progress,
        BrokerUnderTest broker,
        CancellationToken ended
    )
    {
        await using var consumer = new ShareConsumer(client, new ShareConsumerOptions { GroupId = group });
        consumer.Subscribe([topic.Name]);
        while (!progress.IsComplete)
        {
            int read = (await consumer.PollAsync(Limits.SettlingStep, ended)).Count;
            progress.Add(read, broker);
        }
    }

    /// <summary>What all members have read since the first record: joining takes the time of a heartbeat with every broker.</summary>
    private sealed class Progress(long records)
    {
        private readonly Lock gate = new();
        private long began,
            completed;
        private TimeSpan processorTimeBefore;

        public long Read { get; private set; }

        public bool IsComplete => Volatile.Read(ref completed) != 0;

        public TimeSpan ProcessorTime { get; private set; }

        public double PerSecond => records / Stopwatch.GetElapsedTime(began, completed).TotalSeconds;

        public void Add(int count, BrokerUnderTest broker)
        {
            if (count == 0)
                return;
            lock (gate)
            {
                if (Read == 0)
                    (began, processorTimeBefore) = (Stopwatch.GetTimestamp(), broker.ProcessorTime);
                Read += count;
                if (Read < records)
                    return;
                ProcessorTime = broker.ProcessorTime - processorTimeBefore;
                Volatile.Write(ref completed, Stopwatch.GetTimestamp());
            }
        }
    }
}

using System.Diagnostics;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Sharing;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures how many jobs a share group finishes while a few of them take long.</summary>
internal sealed class SlowJobCell()
    : ServedCell(
        "share-slow",
        $"{Members} members of a share group work on {Partitions} partitions, and one job in {SlowEvery:N0} takes a minute",
        FlushTier.PageCache,
        [new("jobs/s")]
    )
{
    private const int Members = 4,
        Partitions = 4,
        SlowEvery = 10_000,
        RecordBytes = 100,
        BatchBytes = 8 * 1024;

    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, Partitions);
        var ledger = new PartitionLedger(Partitions);
        await Filling.WriteAsync(topic, BatchTemplate.OfBytes(BatchBytes, RecordBytes), ledger, scale.SmallBytes / 2);
        await using KafkaClient client = KafkaClient.Create(broker.Bootstrap);
        string group = $"{Name}-{topic.Id}";
        await client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, group),
            [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
        );
        var run = new Run(ledger.Total, scale.CheckpointTime);
        using var ended = new CancellationTokenSource(Limits.StockRun);
        await Task.WhenAll(Enumerable.Range(0, Members).Select(_ => WorkAsync(client, group, topic.Name, run, ended.Token)));
        return [run.PerSecond];
    }

    // A member keeps its slow jobs locked while it goes on with others, as one with parallel handlers does.
    private static async Task WorkAsync(KafkaClient client, string group, string topic, Run run, CancellationToken ended)
    {
        var options = new ShareConsumerOptions
        {
            GroupId = group,
            AcknowledgementMode = AcknowledgementMode.Explicit,
            RenewAcrossPolls = true,
        };
        await using var consumer = new ShareConsumer(client, options);
        consumer.Subscribe([topic]);
        Queue<(SharedRecord Job, long Began)> slow = new();
        while (!run.IsOver)
        {
            int finished = 0;
            foreach (SharedRecord job in await consumer.PollAsync(Limits.SettlingStep, ended))
            {
                if (job.Offset % SlowEvery == SlowEvery / 2)
                {
                    slow.Enqueue((job, Stopwatch.GetTimestamp()));
                    continue;
                }

                consumer.Acknowledge(job);
                finished++;
            }

            for (; slow.Count > 0 && Stopwatch.GetElapsedTime(slow.Peek().Began) >= run.SlowTime; finished++)
                consumer.Acknowledge(slow.Dequeue().Job);
            run.Add(finished);
        }
    }

    /// <summary>Counts from the first job until all are finished, or for two and a half times the time of a slow one.</summary>
    private sealed class Run(long jobs, TimeSpan slowTime)
    {
        private readonly Lock gate = new();
        private readonly Stopwatch watch = new();
        private long finished;

        public TimeSpan SlowTime => slowTime;

        public bool IsOver { get; private set; }

        public double PerSecond => finished / watch.Elapsed.TotalSeconds;

        public void Add(int count)
        {
            lock (gate)
            {
                if (IsOver || finished + count == 0)
                    return;
                watch.Start();
                finished += count;
                IsOver = finished >= jobs || watch.Elapsed >= 2.5 * slowTime;
                if (IsOver)
                    watch.Stop();
            }
        }
    }
}

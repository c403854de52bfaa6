using System.Diagnostics;
using Moldau.Client.Sharing;
using Moldau.Load.Compare.Brokers;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures how many jobs a share group finishes while a few of them take long.</summary>
internal sealed class SlowJobCell()
    : ServedCell(
        "share-slow",
        $"{JobBacklog.Members} members of a share group work on {JobBacklog.Partitions} partitions, and one job in {SlowEvery:N0} takes a minute",
        FlushTier.PageCache,
        [new("jobs/s")]
    )
{
    private const int SlowEvery = 10_000;

    public override bool IsDefault => false;

    public override WarmupLoad WarmUp => ShareCell.AcceptAllAsync;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using JobBacklog backlog = await JobBacklog.CreateAsync(broker, scale.SmallBytes / 2);
        var run = new Run(backlog.Jobs, scale.CheckpointTime);
        await backlog.WorkAsync(AcknowledgementMode.Explicit, (consumer, ended) => WorkAsync(consumer, run, ended));
        return [run.PerSecond];
    }

    // A member keeps its slow jobs locked while it goes on with others, as one with parallel handlers does.
    private static async Task WorkAsync(ShareConsumer consumer, Run run, CancellationToken ended)
    {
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

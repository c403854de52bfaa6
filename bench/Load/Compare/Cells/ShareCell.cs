using System.Diagnostics;
using Moldau.Client.Sharing;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures how fast the members of a share group read and accept records.</summary>
internal sealed class ShareCell(string name, int jobBytes)
    : ServedCell(
        name,
        $"{JobBacklog.Members} members of a share group read and accept records of {jobBytes} B from {JobBacklog.Partitions} partitions",
        FlushTier.PageCache,
        [new("records/s"), new("broker's CPU-µs for each record")]
    )
{
    public override bool IsDefault => false;

    public override WarmupLoad WarmUp => AcceptAllAsync;

    /// <summary>Has a new group accept a backlog of small jobs.</summary>
    public static Task AcceptAllAsync(BrokerUnderTest broker, CellScale scale) => AcceptAllAsync(broker, scale, JobBacklog.SmallJobBytes);

    public override Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale) => AcceptAllAsync(broker, scale, jobBytes);

    private static async Task<double[]> AcceptAllAsync(BrokerUnderTest broker, CellScale scale, int jobBytes)
    {
        await using JobBacklog backlog = await JobBacklog.CreateAsync(broker, scale.SmallBytes, jobBytes);
        var progress = new Progress(backlog.Jobs, broker);
        await backlog.WorkAsync(AcknowledgementMode.Implicit, async (consumer, ended) =>
        {
            while (!progress.IsComplete)
                progress.Add((await consumer.PollAsync(Limits.SettlingStep, ended)).Count);
        });
        if (progress.Read != backlog.Jobs)
            throw new LostRecordsException($"{backlog.Jobs} records were written, and {progress.Read} delivered");
        return [progress.PerSecond, progress.ProcessorTime.TotalMicroseconds / backlog.Jobs];
    }

    /// <summary>What all members have read since the first record: joining takes the time of a heartbeat with every broker.</summary>
    private sealed class Progress(long records, BrokerUnderTest broker)
    {
        private readonly Lock gate = new();
        private long began,
            completed;
        private TimeSpan processorTimeBefore;

        public long Read { get; private set; }

        public bool IsComplete => Volatile.Read(ref completed) != 0;

        public TimeSpan ProcessorTime { get; private set; }

        public double PerSecond => records / Stopwatch.GetElapsedTime(began, completed).TotalSeconds;

        public void Add(int count)
        {
            if (count == 0)
                return;
            lock (gate)
            {
                if (Read == 0)
                {
                    began = Stopwatch.GetTimestamp();
                    processorTimeBefore = broker.ProcessorTime;
                }

                Read += count;
                if (Read < records)
                    return;
                ProcessorTime = broker.ProcessorTime - processorTimeBefore;
                Volatile.Write(ref completed, Stopwatch.GetTimestamp());
            }
        }
    }
}

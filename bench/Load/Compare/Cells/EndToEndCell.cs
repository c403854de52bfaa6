using System.Diagnostics;
using System.Globalization;
using System.Net;
using HdrHistogram;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// From the time a record was meant to be sent until a consumer has it. A thousand requests a second carry the records, as producers make
/// them that wait a millisecond for more; a consumer with one fetch always open reads all partitions.
/// </summary>
internal sealed class EndToEndCell(int recordsPerSecond)
    : ServedCell(
        $"end-to-end-{recordsPerSecond / 1000}k",
        string.Create(
            CultureInfo.InvariantCulture,
            $"end to end at {recordsPerSecond:#,0} records/s of 100 B, acks=all, open loop, from the intended send to the consumer"
        ),
        FlushTier.PageCache,
        [new("p50 ms"), new("p99 ms"), new("p99.9 ms"), new(RelayP50), new(RelayP99), new(RelayP999)]
    )
{
    private const int Partitions = 6,
        RequestsPerSecond = 1000,
        RecordBytes = 100;
    private const string RelayP50 = "p50 ms of a bare relay",
        RelayP99 = "p99 ms of a bare relay",
        RelayP999 = "p99.9 ms of a bare relay";
    private const short Acks = -1;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        BatchTemplate template = BatchTemplate.OfCount(recordsPerSecond / RequestsPerSecond, RecordBytes);
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, Partitions);
        var ledger = new PartitionLedger(Partitions);
        double[] values = Latencies.Milliseconds(await MeasureAsync(topic, template, ledger, scale.LatencyTime));
        await Readback.RequireAsync(topic, ledger, template);
        // The relay is the same beside either broker: once a run is enough.
        if (!broker.Contender.IsOurs)
            return values;
        using var bare = new BareBroker(
            broker.Folder,
            isSynced: false,
            new BareRelay(new ProduceFrame(topic.Id, Acks, template), Partitions)
        );
        return
        [
            .. values,
            .. Latencies.Milliseconds(
                await MeasureAsync(topic, template, new PartitionLedger(Partitions), scale.LatencyTime, bare.EndPoint)
            ),
        ];
    }

    private static async Task<LongHistogram> MeasureAsync(
        TestTopic topic,
        BatchTemplate template,
        PartitionLedger ledger,
        TimeSpan time,
        IPEndPoint? other = null
    )
    {
        // A third more in front, which is not counted.
        long warmup = (long)(time.TotalSeconds / 3 * RequestsPerSecond / Partitions);
        long requests = warmup + (long)(time.TotalSeconds * RequestsPerSecond / Partitions);
        var plan = new ProducePlan(template, Partitions, Limits.OpenLoopDepth, Acks) { PerSecond = RequestsPerSecond };
        using ProduceLoad load = await ProduceLoad.ConnectAsync(topic, plan, ledger, _ => RequestBudget.OfCount(requests), other);
        var arrivals = new Arrivals(load.Schedules, template.Count, warmup);
        long[] ends = [.. Enumerable.Repeat(requests * template.Count, Partitions)];
        using FetchConnection reader = Readback.Reader(topic, [.. Enumerable.Range(0, Partitions)], ends, arrivals, other);
        await ReplayLoop.RunAsync([.. load.Connections, reader]);
        return arrivals.Latency;
    }

    // Each partition belongs to one connection, whose requests stand in it in their order: an offset tells which request it came with.
    private sealed class Arrivals(IReadOnlyList<SendSchedule> schedules, int recordsPerRequest, long warmup) : IArrivals
    {
        public LongHistogram Latency { get; } = Latencies.New();

        public void Arrived(int partition, long baseOffset, int count, ReadOnlySpan<byte> batch, long now)
        {
            long request = baseOffset / recordsPerRequest;
            if (request < warmup)
                return;
            TimeSpan took = Stopwatch.GetElapsedTime(schedules[partition].DueOf(request), now);
            Latency.RecordValueWithCount(Math.Clamp((long)took.TotalNanoseconds, 1, Limits.LatencyTicksMax), count);
        }
    }
}

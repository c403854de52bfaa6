using System.Net;
using HdrHistogram;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// From the intended send of a record to its acknowledgement, while several producers send at a rate that is far from too much.
/// </summary>
internal sealed class LatencyCell(string name, string what, int requestsPerSecond, FlushTier tier, IReadOnlyList<Figure> figures)
    : ServedCell(name, what, tier, figures)
{
    /// <summary>The figure that says what a bare loop needed; it is measured if the cell has it.</summary>
    public const string BareP99 = "p99 ms of a bare loop that appends and syncs";

    private const int RecordBytes = 1024;

    // A multiple of the nodes, because the replayer opens the same number of connections to each leader.
    private int Producers => Nodes == 1 ? 10 : 4 * Nodes;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        BatchTemplate template = BatchTemplate.OfCount(1, RecordBytes);
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, Producers);
        var ledger = new PartitionLedger(Producers);
        LongHistogram latency = await MeasureAsync(topic, template, ledger, scale.LatencyTime);
        await Readback.RequireAsync(topic, ledger, template);
        double[] values = Latencies.Milliseconds(latency);
        // The loop is the same beside either broker: once a run is enough.
        if (!broker.Contender.IsOurs || Figures.All(static figure => figure.Name != BareP99))
            return values;
        using var bare = new BareBroker(broker.Folder, isSynced: true);
        LongHistogram least = await MeasureAsync(topic, template, new PartitionLedger(Producers), scale.LatencyTime / 2, bare.EndPoint);
        return [.. values, Latencies.Milliseconds(least, 99)];
    }

    private async Task<LongHistogram> MeasureAsync(
        TestTopic topic,
        BatchTemplate template,
        PartitionLedger ledger,
        TimeSpan time,
        IPEndPoint? other = null
    )
    {
        await SendAsync(topic, template, ledger, time / 3, null, other);
        LongHistogram latency = Latencies.New();
        await SendAsync(topic, template, ledger, time, latency, other);
        return latency;
    }

    private async Task SendAsync(
        TestTopic topic,
        BatchTemplate template,
        PartitionLedger ledger,
        TimeSpan time,
        LongHistogram? latency,
        IPEndPoint? other
    )
    {
        var plan = new ProducePlan(template, Producers, Limits.OpenLoopDepth, -1)
        {
            PerSecond = requestsPerSecond,
            Took = (_, took) => latency?.RecordValue(took),
        };
        long each = (long)(time.TotalSeconds * requestsPerSecond / Producers);
        using ProduceLoad load = await ProduceLoad.ConnectAsync(topic, plan, ledger, _ => RequestBudget.OfCount(each), other);
        await ReplayLoop.RunAsync(load.Connections);
    }
}

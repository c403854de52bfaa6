using System.Net;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>Requests with one record of 100 bytes each: what a request costs by itself.</summary>
internal sealed class OneRecordCell(int connections, int depth)
    : ServedCell(
        $"one-record-{connections}{(depth > 1 ? "-pipelined" : "")}",
        $"one-record requests, {connections} connection{(connections == 1 ? "" : "s")}{(depth > 1 ? $", {depth} in flight each" : "")}",
        FlushTier.PageCache,
        [new("requests/s"), new("CPU-µs per request"), new("% of a bare request loop"), new(BareCost)]
    )
{
    private const int RecordBytes = 100,
        Partitions = 6;
    private const string BareCost = "CPU-µs of a bare request loop";

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        BatchTemplate template = BatchTemplate.OfCount(1, RecordBytes);
        var plan = new ProducePlan(template, connections, depth, 1);
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, Partitions);
        var ledger = new PartitionLedger(Partitions);
        Rate rate = await MeasureAsync(topic, plan, ledger, scale.Time, () => broker.ProcessorTime);
        await Readback.RequireAsync(topic, ledger, template);

        using var bare = new BareBroker(broker.Folder, isSynced: false);
        Rate most = await MeasureAsync(
            topic,
            plan,
            new PartitionLedger(Partitions),
            scale.Time / 2,
            () => bare.ProcessorTime,
            bare.EndPoint
        );
        return [rate.PerSecond, rate.MicrosecondsEach, 100 * rate.PerSecond / most.PerSecond, most.MicrosecondsEach];
    }

    private static async Task<Rate> MeasureAsync(
        TestTopic topic,
        ProducePlan plan,
        PartitionLedger ledger,
        TimeSpan time,
        Func<TimeSpan> processorTime,
        IPEndPoint? other = null
    )
    {
        await SendAsync(topic, plan, ledger, time / 3, processorTime, other);
        long before = ledger.Total;
        Effort effort = await SendAsync(topic, plan, ledger, time, processorTime, other);
        long requests = ledger.Total - before;
        if (requests == 0)
            throw new ReplayException($"no request was answered within {time}");
        return new Rate(effort.PerSecond(requests), effort.MicrosecondsEach(requests));
    }

    private static async Task<Effort> SendAsync(
        TestTopic topic,
        ProducePlan plan,
        PartitionLedger ledger,
        TimeSpan time,
        Func<TimeSpan> processorTime,
        IPEndPoint? other
    )
    {
        var budget = RequestBudget.OfTime(time);
        using ProduceLoad load = await ProduceLoad.ConnectAsync(topic, plan, ledger, _ => budget, other);
        return await Effort.OfAsync(processorTime, load.Connections);
    }

    private readonly record struct Rate(double PerSecond, double MicrosecondsEach);
}

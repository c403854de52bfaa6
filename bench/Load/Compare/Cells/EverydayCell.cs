using System.Diagnostics;
using HdrHistogram;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Stock;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures what a broker uses at a few per cent of its capacity, and while its clients are idle.</summary>
internal sealed class EverydayCell(string name)
    : ServedCell(
        name,
        $"librdkafka writes keyed records of 200 B to {Partitions} partitions, linger.ms=5, acks=all, and one consumer reads them",
        FlushTier.Defaults,
        [.. Rates.SelectMany(FiguresOf).Select(static figure => new Figure(figure))]
    )
{
    public const string OneNode = "everyday",
        ThreeNodes = "cluster-everyday";

    public const int Partitions = 12;

    private static readonly int[] Rates = [2000, 100, 0];

    public override bool IsDefault => false;

    public override bool HasStockClients => true;

    // Three JVMs on a small machine are busy with their compilers. A cluster is compared with one Kafka broker instead.
    public override bool NeedsPeer => Nodes == 1;

    public override WarmupLoad WarmUp => WarmUpAsync;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique(Name), Partitions);
        await using var load = new EverydayLoad(broker.Bootstrap, topic);
        List<double> values = [];
        foreach (int rate in Rates)
            values.AddRange(await MeasureAsync(broker, load, rate, scale.LatencyTime));
        await load.EndAsync();
        return [.. values];
    }

    private static IEnumerable<string> FiguresOf(int rate) =>
        rate == 0
            ? ["idle: cores", "idle: context switches per second", "idle: system calls per second"]
            : (
                (string[])
                    ["cores", "cores of the JIT compiler", "end-to-end p50 ms", "context switches per request", "system calls per request"]
            ).Select(figure => FormattableString.Invariant($"{rate:N0} records/s: {figure}"));

    /// <summary>Runs the load at its highest rate.</summary>
    public static async Task WarmUpAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique("warmup"), Partitions);
        await using var load = new EverydayLoad(broker.Bootstrap, topic);
        load.SetRate(Rates[0]);
        await Task.Delay(scale.Warmup);
        await load.EndAsync();
    }

    private static async Task<double[]> MeasureAsync(BrokerUnderTest broker, EverydayLoad load, int rate, TimeSpan time)
    {
        load.SetRate(rate);
        await Task.Delay(time / 4);
        IReadOnlyList<int> processes = broker.ProcessIds;
        (var before, TimeSpan used, long began) = (new ThreadUsage(processes), broker.ProcessorTime, Stopwatch.GetTimestamp());
        load.Take();
        await Task.Delay(time);
        (LongHistogram latency, double requests) = load.Take();
        (var after, used, TimeSpan elapsed) = (new ThreadUsage(processes), broker.ProcessorTime - used, Stopwatch.GetElapsedTime(began));
        double switches = after.SwitchesSince(before) / elapsed.TotalSeconds,
            calls = await SystemCalls.PerSecondAsync(processes, time / 5);
        if (rate == 0)
            return [used / elapsed, switches, calls];
        double median = latency.TotalCount > 0 ? Latencies.Milliseconds(latency, 50) : double.NaN;
        return [used / elapsed, after.CompilingSince(before) / elapsed, median, switches / requests, calls / requests];
    }
}

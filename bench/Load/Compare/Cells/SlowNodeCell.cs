using System.Diagnostics;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Stock;

namespace Moldau.Load.Compare.Cells;

/// <summary>Makes the process of one of three nodes slow under a steady load, and measures the latency 20 s later.</summary>
internal sealed class SlowNodeCell(bool isController)
    : LifeCell(
        $"failover-slow-process-{(isController ? "controller" : "broker")}",
        (isController ? "the active controller" : "another node than the active controller")
            + $" runs 100 of every 500 ms, 3 nodes, {Partitions} partitions, acks=all",
        [
            new("p99 ms before, librdkafka"),
            new($"of {Seconds} s with a p99 above {SlowMs} ms, librdkafka"),
            .. SteadyClients.Names.Select(static name => new Figure($"p99 ms after {SettlingSeconds} s, {name}")),
        ]
    )
{
    private const int Nodes = 3,
        Partitions = 12,
        BaselineSeconds = 3,
        Seconds = 30,
        SettlingSeconds = 20,
        SlowMs = 50;

    public static IEnumerable<Cell> All => [new SlowNodeCell(isController: false), new SlowNodeCell(isController: true)];

    public override bool IsDefault => false;

    public override bool HasStockClients => true;

    public override FlushTier Tier => FlushTier.Defaults;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        await using BrokerUnderTest cluster = await BrokerUnderTest.StartAsync(contender, Tier, Nodes);
        TestTopic topic = await TestTopic.CreateAsync(cluster, Name, Partitions);
        await using var clients = new SteadyClients(cluster, topic, scale, isImpatient: false);
        await clients.WarmUpAsync(scale);
        int controller = (await cluster.Client.Admin.Quorum.DescribeAsync()).LeaderId,
            victim = isController ? controller : 1 + (controller % Nodes);

        long began = Stopwatch.GetTimestamp();
        await StutterAsync(cluster, victim, began);
        await clients.EndAsync(static () => Task.CompletedTask);

        return
        [
            P99(clients.Loads[0], -BaselineSeconds, -1),
            Enumerable.Range(0, Seconds).Count(second => P99(clients.Loads[0], second, second + 1) > SlowMs),
            .. clients.Loads.Select(load => P99(load, SettlingSeconds, Seconds)),
        ];

        double P99(SteadyLoad load, int from, int to) =>
            load.Percentile(99, began + from * Stopwatch.Frequency, began + to * Stopwatch.Frequency).TotalMilliseconds;
    }

    private static async Task StutterAsync(BrokerUnderTest cluster, int victim, long began)
    {
        while (Stopwatch.GetElapsedTime(began).TotalSeconds < Seconds)
        {
            cluster.SuspendNode(victim);
            await Task.Delay(400);
            cluster.ResumeNode(victim);
            await Task.Delay(100);
        }
    }
}

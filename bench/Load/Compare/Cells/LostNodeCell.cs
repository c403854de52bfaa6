using System.Diagnostics;
using System.Net;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Stock;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// Kills or suspends one of three nodes under a steady load, and measures when the others have replaced it and how long records wait.
/// </summary>
internal sealed class LostNodeCell(bool isFrozen, bool isController)
    : LifeCell(
        $"failover-{(isFrozen ? "freeze" : "kill")}-{(isController ? "controller" : "broker")}",
        $"{(isFrozen ? "SIGSTOP" : "kill -9")} of {(isController ? "the active controller" : "another node than the active controller")}, 3 nodes, {Partitions} partitions, acks=all",
        [new("s to new leaders and ISRs"), .. SteadyClients.Names.Select(static name => new Figure($"s longest wait, {name}"))]
    )
{
    private const int Nodes = 3,
        Partitions = 12;

    /// <summary>How long the load goes on after the election.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(2);

    public static IEnumerable<Cell> All =>
        from frozen in (bool[])[false, true]
        from controller in (bool[])[false, true]
        select new LostNodeCell(frozen, controller);

    public override bool IsDefault => false;

    public override bool HasStockClients => true;

    public override FlushTier Tier => FlushTier.Defaults;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        await using BrokerUnderTest cluster = await BrokerUnderTest.StartAsync(contender, Tier, Nodes);
        TestTopic topic = await TestTopic.CreateAsync(cluster, Name, Partitions);
        await using var clients = new SteadyClients(cluster, topic, scale, isImpatient: isFrozen);
        await clients.WarmUpAsync(scale);
        int controller = (await cluster.Client.Admin.Quorum.DescribeAsync()).LeaderId,
            victim = isController ? controller : 1 + (controller % Nodes);
        // Records that are on their way count too.
        long began = Stopwatch.GetTimestamp() - Stopwatch.Frequency / 2;
        TimeSpan replaced = await FailAsync(cluster, topic, victim);
        await Task.Delay(Aftermath);
        await clients.EndAsync(() => cluster.KillNodeAsync(victim));
        return [replaced.TotalSeconds, .. clients.Loads.Select(load => load.Percentile(100, began, long.MaxValue).TotalSeconds)];
    }

    private async Task<TimeSpan> FailAsync(BrokerUnderTest cluster, TestTopic topic, int victim)
    {
        IPEndPoint[] others = [.. cluster.EndPoints.Where(each => each.Key != victim).Select(static each => each.Value)];
        long began = Stopwatch.GetTimestamp();
        if (isFrozen)
            cluster.SuspendNode(victim);
        else
            await cluster.KillNodeAsync(victim);
        using var limit = new CancellationTokenSource(Limits.PartitionsStep);
        await Task.WhenAll(others.Select(other => ReplacedAsync(other, topic, victim, limit.Token)));
        return Stopwatch.GetElapsedTime(began);
    }

    private static async Task ReplacedAsync(IPEndPoint node, TestTopic topic, int victim, CancellationToken token)
    {
        await using KafkaConnection connection = await KafkaConnection.OpenAsync(
            new SocketTransport(),
            new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { }),
            node.Address.ToString(),
            node.Port,
            ClientOptions.For(node.ToString()),
            token
        );
        var request = new MetadataRequest { Topics = [new() { Name = topic.Name }] };
        while ((await connection.SendAsync(request, cancellation: token)).Topics[0].Partitions.Any(IsWaiting))
            await Task.Delay(Limits.FailoverPace, token);

        bool IsWaiting(MetadataResponse.MetadataResponsePartition partition) =>
            partition.LeaderId < 0 || partition.IsrNodes.Contains(victim);
    }
}

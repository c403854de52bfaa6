using System.Diagnostics;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// One of three nodes is killed: how long until all partitions are written to again, those that it led and those that it only followed.
/// Both brokers have their default timeouts. The first node that is killed is only a follower in the quorum, the second one is the active
/// controller.
/// </summary>
internal sealed class FailoverCell()
    : LifeCell(
        "cluster-recovery",
        "1,000 partitions with 3 replicas on 3 nodes, acks=all: from kill -9 of a node until every partition has acknowledged a record",
        [new("s without a node"), new("s without the active controller")]
    )
{
    private const int Nodes = 3;

    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        await using BrokerUnderTest cluster = await BrokerUnderTest.StartAsync(contender, Tier, Nodes);
        TestTopic topic = await TestTopic.CreateAsync(cluster, Name, scale.FailoverPartitions);
        await EveryPartition.WriteAsync(cluster.EndPoints, topic);
        int controller = (await cluster.Client.Admin.Quorum.DescribeAsync()).LeaderId,
            other = 1 + (controller % Nodes);
        TimeSpan withoutNode = await KillAsync(cluster, topic, other);
        cluster.StartNode(other);
        await topic.InSyncAsync();
        controller = (await cluster.Client.Admin.Quorum.DescribeAsync()).LeaderId;
        TimeSpan withoutController = await KillAsync(cluster, topic, controller);
        const int Writes = 3;
        if ((await topic.EndsAsync()).Any(end => end < Writes))
            throw new LostRecordsException($"a partition that acknowledged {Writes} records has fewer");
        return [withoutNode.TotalSeconds, withoutController.TotalSeconds];
    }

    private static async Task<TimeSpan> KillAsync(BrokerUnderTest cluster, TestTopic topic, int node)
    {
        long began = Stopwatch.GetTimestamp();
        await cluster.KillNodeAsync(node);
        await EveryPartition.WriteAsync(cluster.EndPoints, topic);
        return Stopwatch.GetElapsedTime(began);
    }
}

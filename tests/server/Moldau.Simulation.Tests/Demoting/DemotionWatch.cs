using System.Globalization;
using Moldau.Broker;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata.Configuration;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Demoting;

/// <summary>
/// Reads the metadata log and the log lines of all nodes, and checks the limits of demotion: only suspects are demoted, in one rack at a
/// time, and no partition is left with too few replicas or without a leader.
/// </summary>
internal sealed class DemotionWatch(SimulatedWorld world, SimulatedCluster cluster, Func<SimulatedNode, bool> isSuspect) : IRaftListener
{
    private const int IsrMin = 2;

    // The offsets of the records that demotions have caused, and of all records that none may cause.
    private readonly SortedSet<long> caused = [],
        harmful = [];

    /// <summary>Gets what has happened: the names of events and log messages, with the reason for which a demotion has ended.</summary>
    public List<string> Seen { get; } = [];

    /// <summary>Watches for good.</summary>
    public async Task RunAsync()
    {
        var followed = new BrokerNode?[cluster.Nodes.Count];
        foreach (SimulatedNode node in cluster.Nodes)
            node.Reports.Logged = Read;
        while (true)
        {
            foreach ((int index, SimulatedNode node) in cluster.Nodes.Index())
            {
                if (node is not { Running: { } running, IsServing: true, IsStopping: false } || followed[index] == running)
                    continue;
                followed[index] = running;
                running.Part<QuorumPart>().Raft.Register(this);
            }

            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(200));
        }
    }

    /// <summary>Names a broker that a node takes for demoted; null if there is none.</summary>
    public string? FindDemoted() =>
        cluster.Nodes.SelectMany(static node => node.Running?.Context.Metadata.Demotions.All ?? []).FirstOrDefault() is { } left
            ? $"broker {left.Broker} is still demoted"
            : null;

    public ValueTask HandleCommitAsync(CommittedBatch batch)
    {
        for (int i = 0; i < batch.Records.Count; i++)
        {
            if (batch.Records[i].Message is PartitionChangeRecord { Isr.Count: < IsrMin } or PartitionChangeRecord { Leader: -1 })
                harmful.Add(batch.BaseOffset + i);
            if (batch.Records[i].Message is ConfigRecord { Value: { } value } config && config.Name == MoldauKeys.Demoted.Name)
                CheckRacks([.. value.Split(',').Select(static entry => NumberOf(entry.Split(':')[0])).Distinct()]);
        }

        CheckPartitions();
        return ValueTask.CompletedTask;
    }

    public ValueTask HandleSnapshotAsync(SnapshotReader snapshot) => ValueTask.CompletedTask;

    public ValueTask HandleLeaderChangeAsync(int leaderId, int epoch) => ValueTask.CompletedTask;

    private static int NumberOf(object? value) => Convert.ToInt32(value, CultureInfo.InvariantCulture);

    private void Read(string name, Func<string, object?> valueOf)
    {
        switch (name)
        {
            case "broker-demoted":
                if (cluster.Nodes[NumberOf(valueOf("broker")) - 1] is var node && !isSuspect(node))
                    Fail($"{node.Host.Name} is demoted, and was not slower than the others");
                Seen.Add(valueOf("directory") is null ? "brokers demoted" : "directories demoted");
                break;
            case "demotion-ended":
                Seen.Add($"ended because {valueOf("reason")}");
                break;
            case "DemotedControllerResigns":
                Seen.Add("controllers resigned");
                break;
            case "ReplicasDemoted":
                int count = NumberOf(valueOf("Partitions"));
                caused.UnionWith(Enumerable.Range(NumberOf(valueOf("Offset")) - count + 1, count).Select(static offset => (long)offset));
                Seen.AddRange(Enumerable.Repeat("partitions changed", count));
                CheckPartitions();
                break;
        }
    }

    private void CheckRacks(int[] demoted)
    {
        if (demoted.Select(id => cluster.Nodes[id - 1].Properties.GetValueOrDefault("broker.rack", $"{id}")).Distinct().Count() > 1)
            Fail($"brokers {string.Join(", ", demoted)} are demoted together, and are not in one rack");
    }

    private void CheckPartitions()
    {
        if (caused.Overlaps(harmful))
            Fail(
                $"a demotion has left a partition without a leader or with a single replica, at offset {caused.Intersect(harmful).First()}"
            );
    }

    private void Fail(string finding) => world.Fail(new BrokenPromiseException(finding));
}

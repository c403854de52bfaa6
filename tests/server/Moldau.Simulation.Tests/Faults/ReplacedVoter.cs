using System.Text;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Rewinds;

namespace Moldau.Simulation.Tests.Faults;

/// <summary>
/// Gives one of three voters a new disk while another is away, and stops the leader before either has caught up. Only the leader then has
/// the latest topic, and it returns last.
/// </summary>
/// <param name="run">The scenario.</param>
/// <param name="isAhead">Whether the new disk gets a longer log than the voter that was away, so that it is the better candidate.</param>
/// <param name="cutsPower">Whether the two other voters restart too.</param>
internal sealed class ReplacedVoter(FaultScenario run, bool isAhead, bool cutsPower)
{
    private const string Topic = "latest";

    private static readonly string[] Values = [.. Enumerable.Range(0, 100).Select(static each => $"value {each}")];

    private readonly OperatedCluster cluster = run.Cluster;

    /// <summary>Gets whether the two other voters cannot reach each other for a while after the leader has stopped.</summary>
    public bool IsApart { get; init; }

    public async Task PlayAsync()
    {
        int leader = (await cluster.QuorumAsync()).LeaderId;
        int[] others = [.. cluster.Cluster.ControllerIds.Except([leader]).OrderBy(_ => run.Random.Next())];
        (int away, int replaced, int broker) = (others[0], others[1], cluster.Cluster.BrokerIds.Except(others).First());
        long awayEnd = LogEndOf(away);
        await cluster.KillAsync(away);
        // The no-op records of this time are what the two voters have fetched a part of when the leader stops.
        await cluster.PauseAsync(TimeSpan.FromSeconds(30));
        long endBeforeTopic = LogEndOf(leader);
        await FillTopicAsync(broker);
        bool isVoter = await ReplaceAsync(replaced);

        foreach (int id in others)
        {
            cluster[id].Properties["controller.quorum.fetch.max.bytes"] = "1";
            run.World.Network.Slow(cluster[leader].Host, cluster[id].Host, TimeSpan.FromMilliseconds(id == away ? 400 : 30));
        }

        cluster.Launch(others);
        await cluster.UntilAsync(() => LogEndOf(replaced) > 0 ? null : "the new disk has no records");
        if (isVoter)
            run.World.Network.Block(cluster[leader].Host, cluster[away].Host);
        await cluster.UntilAsync(() =>
            !isVoter || !isAhead || LogEndOf(replaced) > Math.Max(awayEnd, LogEndOf(away)) ? null : "it is behind"
        );
        // A snapshot that the leader has just written brings the new disk up to date at once, and then the fault does not apply.
        if (LogEndOf(replaced) > endBeforeTopic)
            run.World.Network.Heal();
        else
            await StopLeaderAsync(leader, others);
        await cluster.UntilAsync(() =>
        {
            // The new disk exits if its registration times out before the leader is back, and says to start the other voters.
            if (!cluster[replaced].IsSupervised)
                cluster.Launch(replaced);
            return cluster.Cluster.FindTrouble();
        });
        await cluster.RejoinAsync(replaced);
        Assert.Equal(Values, await run.Business.ValuesAsync(broker, new Partition(Topic, 0)));
    }

    private long LogEndOf(int id) => cluster[id].Running?.Part<QuorumPart>().Raft is { Status.Epoch: > 0 } raft ? raft.LogEndOffset : 0;

    private async Task FillTopicAsync(int broker)
    {
        await TopicKeeper.CreateAsync(
            run.World.Driver,
            cluster.Client,
            new NewTopic(Topic, -1, -1)
            {
                Assignment =
                [
                    [broker],
                ],
            }
        );
        await using var producer = new Producer(cluster.Client, new ProducerOptions());
        foreach (string value in Values)
            await producer.ProduceAsync(new ProducerRecord(Topic, Encoding.UTF8.GetBytes(value)));
    }

    // Returns whether the quorum takes the new disk for the old one. A broker refuses the directory id of its first format.
    private async Task<bool> ReplaceAsync(int id)
    {
        bool isVoter = !cluster.IsDynamic || !cluster.Cluster.BrokerIds.Contains(id);
        await cluster.KillAsync(id);
        cluster.Empty(id);
        cluster[id].MayBeDamaged = true;
        await cluster.FormatAsync(id, isVoter ? null : InitialQuorum.NoInitialControllers);
        return isVoter;
    }

    private async Task StopLeaderAsync(int leader, int[] others)
    {
        await cluster.KillAsync(leader);
        foreach (int id in cutsPower ? others.Append(leader) : [])
            cluster[id].Host.PowerCut();
        foreach (int id in others)
            cluster[id].Properties.Remove("controller.quorum.fetch.max.bytes");
        if (IsApart)
        {
            run.World.Network.Block(cluster[others[0]].Host, cluster[others[1]].Host);
            run.World.Network.Block(cluster[others[1]].Host, cluster[others[0]].Host);
            await cluster.PauseAsync(TimeSpan.FromSeconds(20));
        }

        run.World.Network.Heal();
        await cluster.PauseAsync(TimeSpan.FromSeconds(15));
        foreach (int id in others)
            if (cluster[id].Running?.Part<QuorumPart>().Raft?.Status.LeaderId == id)
                throw new BrokenPromiseException($"node {id} leads the quorum without the topic {Topic}");
        cluster.Launch(leader);
    }
}

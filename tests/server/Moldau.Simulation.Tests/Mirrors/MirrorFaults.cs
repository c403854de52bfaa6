using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Makes things go wrong in both clusters and between them, and changes the topics of the source.</summary>
/// <param name="world">The world.</param>
/// <param name="setup">What the seed has decided.</param>
/// <param name="model">Is told what it cannot see.</param>
/// <param name="source">The source.</param>
/// <param name="destination">The destination.</param>
/// <param name="client">A client of the source.</param>
internal sealed class MirrorFaults(
    SimulatedWorld world,
    MirrorSetup setup,
    MirrorModel model,
    Site source,
    Site destination,
    KafkaClient client
)
{
    private readonly SeededRandom random = world.Random.Fork();

    /// <summary>Runs the faults of the seed. When it completes, nothing goes wrong any more.</summary>
    public async Task RunAsync()
    {
        await PauseAsync(0, 4000);
        for (int i = 0; i < setup.Faults; i++)
        {
            await NextAsync();
            await PauseAsync(0, 2500);
        }
    }

    /// <summary>Deletes the first records of a partition of the source, or all.</summary>
    public async Task TrimAsync()
    {
        if (source.Partitions is not { Count: > 0 } all || random.Pick(all) is var partition && source.Log(partition) is not { } log)
            return;
        long before = random.Chance(400)
            ? log.HighWatermark
            : random.Between(log.LogStartOffset, Math.Max(log.LogStartOffset, log.HighWatermark));
        Note("trim", $"{partition} to {before}");
        await ManagedClient.AskAsync(world.Driver, () =>
            client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [log.Name] = before })
        );
    }

    private Task NextAsync() =>
        random.Below(20) switch
        {
            _ when setup.IsSourceUnclean && random.Chance(300) => ElectUncleanlyAsync(source),
            _ when setup.IsDestinationUnclean && random.Chance(350) => ElectUncleanlyAsync(destination),
            < 3 => HitAsync(random.Pick(source.Nodes)),
            < 6 => HitAsync(random.Pick(destination.Nodes)),
            < 8 => HitAsync(destination.LeaderOf(new Partition(ServiceTopics.Mirrors, 0)) ?? destination.Nodes[0]),
            8 => CutPowerAsync(random.Pick([source, destination, destination])),
            < 14 => CutLinkAsync(random.Chance(500) ? TrimAsync : ChangeTopicsAsync),
            14 => CutLinkAsync(static () => Task.CompletedTask),
            15 => TrimAsync(),
            _ => ChangeTopicsAsync(),
        };

    private async Task HitAsync(SimulatedNode node)
    {
        switch (random.Below(5))
        {
            case 0:
                Note("kill", node.Host.Name);
                node.Host.Kill();
                break;
            case 1:
                Note("power cut", node.Host.Name);
                node.Host.PowerCut();
                break;
            case 2 when !node.IsStopping:
                Note("shutdown", node.Host.Name);
                node.Stop();
                break;
            case 3:
                Note("reset connections", node.Host.Name);
                for (int i = random.Below(8); i >= 0; i--)
                    world.Network.CutOne(node.Host);
                break;
            default:
                Note("pause", node.Host.Name);
                node.Host.Pause();
                await PauseAsync(100, 10_000);
                node.Host.Resume();
                break;
        }
    }

    private Task CutPowerAsync(Site site)
    {
        Note("power cut", "all");
        foreach (SimulatedNode node in site.Nodes)
            node.Host.PowerCut();
        return Task.CompletedTask;
    }

    private async Task CutLinkAsync(Func<Task> meanwhile)
    {
        CutLink();
        await PauseAsync(200, 6000);
        await meanwhile();
        await PauseAsync(0, 3000);
        world.Network.Heal();
    }

    private void CutLink()
    {
        bool rejects = random.Chance(500);
        Note("cut link", rejects ? "with resets" : "silently");
        foreach (
            (SimulatedHost from, SimulatedHost to) in from here in destination.Nodes
            from there in source.Nodes
            select (here.Host, there.Host)
        )
        {
            if (rejects)
                world.Network.Reject(from, to);
            else
                world.Network.Block(from, to, SimulatedNode.Port);
        }
    }

    private async Task ChangeTopicsAsync()
    {
        if (source.Partitions is not { Count: > 0 } all)
            return;
        string topic = random.Pick(all).Topic;
        int partitions = all.Count(each => each.Topic == topic);
        switch (random.Below(3))
        {
            case 0 when !all.Exists(static each => each.Topic == MirrorSetup.Fresh):
                Note("new topic", MirrorSetup.Fresh);
                await TopicKeeper.CreateAsync(world.Driver, client, setup.Topic(MirrorSetup.Fresh, 1));
                break;
            case < 2 when partitions < 3:
                Note("added partition", topic);
                await TopicKeeper.GrowAsync(world.Driver, client, topic, partitions + 1);
                break;
            default:
                Note("recreated topic", topic);
                model.Deletions[topic] = model.Deletions.GetValueOrDefault(topic) + 1;
                await TopicKeeper.DeleteAsync(world.Driver, client, topic);
                await TopicKeeper.CreateAsync(world.Driver, client, setup.Topic(topic, 1 + random.Below(2)));
                model.Deletions[topic]++;
                await PauseAsync(0, 3000);
                break;
        }
    }

    // The followers fall out of the ISR, and the leader is away until one of them has replaced it. A sole controller has to stay.
    private async Task ElectUncleanlyAsync(Site site)
    {
        List<Partition> led = site.Partitions.FindAll(each =>
            site.LeaderOf(each) is { } node && (site.Nodes.Count > 2 || node != site.Nodes[0])
        );
        if (led.Count == 0)
            return;
        Partition partition = random.Pick(led);
        SimulatedNode leader = site.LeaderOf(partition)!;
        Note(
            site == source ? "unclean election at the source" : "unclean election at the destination",
            $"{partition} of {leader.Host.Name}"
        );
        foreach (SimulatedNode other in site.Nodes.Where(each => each != leader))
            world.Network.Block(other.Host, leader.Host, SimulatedNode.Port);
        await PauseAsync(3000, 5000);
        leader.Host.Pause();
        if (random.Chance(600))
            CutLink();
        for (int i = 0; i < 60 && (site.LeaderOf(partition) ?? leader) == leader; i++)
            await PauseAsync(200, 200);
        await PauseAsync(0, 3000);
        leader.Host.Resume();
        await PauseAsync(0, 6000);
        world.Network.Heal();
    }

    private void Note(string fault, string detail)
    {
        model.Seen.Add(fault);
        world.Driver.Note($"FAULT {fault}: {detail}");
    }

    private Task PauseAsync(int leastMs, int mostMs) =>
        world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(random.Between(leastMs, mostMs)));
}

using System.Globalization;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Rewinds;

namespace Moldau.Simulation.Tests.Faults;

/// <summary>Takes snapshots of all running nodes in an order, and restores them as docs/runbooks/volume-snapshots.md says.</summary>
internal sealed class StaggeredSnapshots(FaultScenario run, int[] order)
{
    private const string Load = "load";

    private static readonly TimeSpan Gap = TimeSpan.FromSeconds(3);

    private readonly OperatedCluster cluster = run.Cluster;
    private readonly Dictionary<int, DiskCopy> copies = [];
    private readonly List<string> acknowledged = [];

    /// <summary>Gets the messages of the nodes that have stopped after the first restore.</summary>
    public Dictionary<int, string> Refusals { get; } = [];

    public async Task RestoreIdleAsync()
    {
        await cluster.PauseAsync(2 * Gap);
        await TakeAsync(static _ => Task.CompletedTask);
        await RestoreAsync();
        await LaunchAsync();
    }

    /// <summary>A producer writes throughout, and a topic is created after each snapshot.</summary>
    public async Task RestoreBusyAsync()
    {
        await CreateAsync(Load);
        Task producing = run.World.Driver.Scheduler.Start("load", ProduceAsync);
        await cluster.PauseAsync(Gap);
        string[] promised = [.. acknowledged];
        await TakeAsync(id => CreateAsync($"after{id}"));
        await producing;
        await RestoreAsync();
        await LaunchAsync();
        await cluster.PauseAsync(5 * Gap);
        foreach (int id in order.Where(cluster.HasRefused))
            Refusals[id] = await cluster.EndAsync(id);
        if (Refusals.Count > 0)
            await RemedyAsync();

        await cluster.WholeAsync();
        await cluster.PauseAsync(Gap);
        Assert.All(order[..^1], id => Assert.NotNull(cluster.Image.Topics.Find($"after{id}")));
        string[] first = await run.Business.ValuesAsync(cluster.Cluster.BrokerIds[0], new Partition(Load, 0));
        Assert.Equal(acknowledged.Take(Math.Max(promised.Length, first.Length)), first);
        foreach (int id in cluster.Cluster.BrokerIds)
            Assert.Equal(first, await run.Business.ValuesAsync(id, new Partition(Load, 0)));
    }

    private static long LastOffsetIn(string refusal) =>
        long.Parse(refusal.Split(". They contain")[0].Split(' ')[^1], CultureInfo.InvariantCulture);

    private async Task RemedyAsync()
    {
        var latest = new DiskCopy(cluster[Refusals.MaxBy(static each => LastOffsetIn(each.Value)).Key].Host.Disk);
        await RestoreAsync();
        foreach (int voter in cluster.Cluster.ControllerIds)
        {
            cluster[voter].MayBeDamaged = true;
            latest.PutBack(OperatedCluster.MetadataFolder, cluster[voter].Host.Disk);
        }

        cluster.Launch(order);
    }

    private async Task TakeAsync(Func<int, Task> between)
    {
        foreach (int id in order)
        {
            copies[id] = new DiskCopy(cluster[id].Host.Disk);
            await between(id);
            await cluster.PauseAsync(Gap);
        }
    }

    private async Task RestoreAsync()
    {
        await cluster.KillAsync(order);
        Array.ForEach(order, id => cluster.PutBack(id, copies[id]));
        await cluster.RestartClientAsync();
    }

    // The oldest snapshots first, so that they may elect a leader among themselves.
    private async Task LaunchAsync()
    {
        foreach (int id in order)
        {
            await run.PauseAsync(mostSeconds: run.Random.Pick([1, 6]));
            cluster.Launch(id);
        }
    }

    private Task CreateAsync(string topic) =>
        TopicKeeper.CreateAsync(run.World.Driver, cluster.Client, new NewTopic(topic, 1, (short)cluster.Replicas));

    private async Task ProduceAsync()
    {
        await using var producer = new Producer(cluster.Client, new ProducerOptions());
        for (; copies.Count < order.Length; await run.PauseAsync(mostSeconds: 1))
        {
            string value = $"value {acknowledged.Count}";
            await producer.ProduceAsync(new ProducerRecord(Load, Encoding.UTF8.GetBytes(value)));
            acknowledged.Add(value);
        }
    }
}

using Moldau.Broker.Backups;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Makes the mistakes of <see cref="PointScenario"/> that concern nodes. Called from the driver.</summary>
/// <param name="world">The world.</param>
/// <param name="cluster">The saved cluster.</param>
/// <param name="store">Its store.</param>
/// <param name="model">Notes the mistakes.</param>
/// <param name="isDamaged">Whether the store loses objects, so that it may have nothing to refill from.</param>
internal sealed class NodeMistakes(SimulatedWorld world, SavedCluster cluster, SimulatedObjectStore store, PointModel model, bool isDamaged)
{
    private static readonly TopicPartition Pair = new(PointModel.Pair, 0);

    private readonly SeededRandom random = world.Random.Fork();

    /// <summary>Restarts a broker without the secret.</summary>
    public void LoseSecret()
    {
        SimulatedNode node = random.Pick(cluster.Nodes);
        model.Access.HasLostSecret = true;
        node.Properties.Remove("moldau.backup.secret");
        node.Host.Kill();
    }

    /// <summary>
    /// Replaces the disk of broker 4, which has an only replica. That of broker 5 is replaced too, or it is offline while its empty partner
    /// is elected, or it stays. The partitions have to go on with the records of the backup.
    /// </summary>
    public async Task ReplaceDisksAsync()
    {
        (SimulatedNode four, SimulatedNode five, int kind) = (cluster.Nodes[3], cluster.Nodes[4], random.Below(3));
        await five.ServingAsync();
        BackupState saved = await new BackupReader(store.Inner).RefreshAsync(BackupState.Empty, static (_, _) => { }, default);
        string[] topics = kind == 0 ? [PointModel.Single] : [PointModel.Single, PointModel.Pair];
        foreach (string topic in topics)
            model.NoteEmptyLeader(topic, isDamaged ? 0 : saved.Logs.Values.Single(each => each.Log.Partition.Topic == topic).Log.EndOffset);
        Replace(four);
        if (kind == 1)
            Replace(five);
        else if (kind == 2)
            await ElectWithoutAsync(five, four);
        foreach (string topic in isDamaged ? [] : topics)
            await model.CheckRecoveryAsync(topic);
    }

    /// <summary>Formats a node with the id of the lost cluster, and checks that it neither starts nor changes the store.</summary>
    public async Task FormatAgainAsync()
    {
        if ((await new BackupReader(store.Inner).ReadMetadataAsync(default)).Metadata is not { } saved || !saved.LiveTopics.Any())
            return;
        string[] before = [.. store.Memory.Keys];
        SavedCluster blank = await SavedCluster.FormatAsync(world, store, saved.ClusterId);
        await blank.PauseAsync(3 * SavedCluster.Age);
        if (blank.Nodes[0].IsServing || !before.SequenceEqual(store.Memory.Keys))
            throw new BrokenPromiseException("an empty cluster with the old id has started, or has changed the backup");
        await blank.LoseAsync();
    }

    private static void Replace(SimulatedNode node)
    {
        node.Inspecting = () =>
        {
            node.Inspecting = null;
            node.Host.Disk.DeleteDirectory(SavedCluster.Data);
            node.Host.Disk.FlushDirectory("/");
        };
        node.Host.PowerCut();
    }

    private async Task ElectWithoutAsync(SimulatedNode offline, SimulatedNode empty)
    {
        offline.Host.Pause();
        await cluster.UntilAsync(() => empty.Inspecting is null && empty.IsServing);
        while (empty.Running?.Context.Metadata.Image.Topics.Find(Pair.Topic)?.Partition(0)?.Leader != 4)
        {
            await ManagedClient.AskAsync(world.Driver, () => cluster.Client.Admin.Replicas.ElectLeadersAsync(ElectionType.Unclean, [Pair]));
            await cluster.PauseAsync(TimeSpan.FromSeconds(1));
        }

        offline.Host.Resume();
    }
}

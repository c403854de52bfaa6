using System.Text;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Broker.Recovery;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Rewinds;
using Moldau.Storage;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Provides what goes wrong with the topic <c>lines</c>, and what an operator does about it. Called from the driver.</summary>
internal sealed class Incident(SimulatedWorld world, SimulatedObjectStore store)
{
    public const string Folder = SavedCluster.Data + "/lines-0";

    public static readonly TopicPartition Lines = new("lines", 0);

    private readonly List<string> logged = [];

    public SimulatedWorld World => world;

    public SimulatedObjectStore Store => store;

    public SavedCluster Cluster
    {
        get;
        set
        {
            field = value;
            foreach (SimulatedNode node in value.Nodes)
                node.Reports.Warned = logged.Add;
        }
    } = null!;

    public MetadataImage Image =>
        Cluster.Nodes.First(static node => node.IsServing && node.Running is not null).Running!.Context.Metadata.Image;

    public PartitionRegistration Partition => Image.Topics.Find(Lines.Topic)!.Partition(0)!;

    public SimulatedNode this[int id] => Cluster.Nodes[id - 1];

    public static void Play(Func<Incident, Task> test) => BackupTests.Play((world, store) => test(new Incident(world, store)));

    public static int[] Numbers(int first, int count) => [.. Enumerable.Range(first, count)];

    /// <summary>Starts a cluster, whose first three nodes are voters, and writes the numbers 0 to 29 to a topic on some brokers.</summary>
    public async Task BeginAsync(int nodes, int[] replicas, bool hasBackup = false, params string[] settings)
    {
        Cluster = await SavedCluster.StartAsync(
            world,
            hasBackup ? store : null!,
            nodes,
            [$"moldau.backup.enable={hasBackup}", .. settings]
        );
        await Cluster.CreateOnAsync(Lines.Topic, replicas, "min.insync.replicas=1");
        await Cluster.ProduceAsync(Lines.Topic, 0, 30);
        if (hasBackup)
            await Cluster.SavedAsync();
    }

    /// <summary>Returns whether a node has logged a warning, or refused to start, with a text.</summary>
    public bool HasLogged(string text) => logged.Exists(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Gives a node the setting from the last message about a loss, or allows it unclean elections.</summary>
    public void GiveUpRecords(int id, bool isByName)
    {
        if (isByName)
            this[id].Properties[OperatedCluster.AcceptLoss] = OperatedCluster.AcceptanceIn(
                logged.Last(static line => line.Contains(OperatedCluster.AcceptLoss + "=", StringComparison.Ordinal))
            );
        else
            this[id].Properties[OperatedCluster.Unclean] = "true";
    }

    /// <summary>Returns what a node reports to the doctor about the partitions that it holds back; nothing while it is down.</summary>
    public DamageEntry[] HeldBy(int id) =>
        this[id] is { IsServing: true, Running: { } node }
            ?
            [
                .. node.Part<IntegrityPart>()
                    .Reporter.Report()
                    .Damage.Where(static each => each is { IsOpen: true, HeldPartition: not null }),
            ]
            : [];

    /// <summary>Restarts a node with the values that it names for the partitions that it holds back.</summary>
    public async Task AcceptLossAsync(int id)
    {
        this[id].Properties[OperatedCluster.AcceptLoss] = string.Join(
            ',',
            HeldBy(id).Select(static each => OperatedCluster.AcceptanceIn(each.Reason))
        );
        await StopAsync(id);
        await StartAsync(id);
    }

    public Task UntilLoggedAsync(string text) => Cluster.UntilAsync(() => HasLogged(text));

    public Task UntilInSyncAsync() => Cluster.UntilAsync(() => Partition.Isr.Length == Partition.Replicas.Length && Partition.HasLeader);

    public Task StartAsync(params int[] ids) => Task.WhenAll(ids.Select(id => Cluster.StartAgainAsync(this[id])));

    public async Task StopAsync(params int[] ids)
    {
        foreach (int id in ids)
            await this[id].StopForGoodAsync();
    }

    /// <summary>Ends a node like <c>kill -9</c>, until it is started again.</summary>
    public void Kill(int id)
    {
        this[id].IsSupervised = false;
        this[id].Host.Kill();
    }

    /// <summary>Deletes a directory of a stopped node.</summary>
    public void Delete(int id, string path = SavedCluster.Data)
    {
        this[id].MayBeDamaged = true;
        this[id].Host.Disk.DeleteDirectory(path);
        this[id].Host.Disk.FlushDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Deletes the files from which a stopped node could tell the topic of its log.</summary>
    public void DeleteTopicId(int id)
    {
        foreach (string name in this[id].Host.Disk.ListFiles(Folder))
        {
            if (name == "partition.metadata" || name.StartsWith("moldau.", StringComparison.Ordinal))
                this[id].Host.Disk.DeleteFile($"{Folder}/{name}");
        }
    }

    public void Write(int id, string path, string text)
    {
        using IFile file = this[id].Host.Disk.Open(path, FileOpen.CreateEmpty);
        file.Write(0, Encoding.ASCII.GetBytes(text));
    }

    public PartitionLog LogOf(int id) => this[id].Running!.Part<StoragePart>().Store!.Find(Lines)!;

    /// <summary>Runs <c>moldau storage format</c> for a stopped node.</summary>
    public Task FormatAsync(int id, string clusterId, Func<FormatOptions, FormatOptions> change) =>
        new StorageFormatter(this[id].Host.Disk, world.Driver.Scheduler).FormatAsync(
            change(
                new FormatOptions
                {
                    ClusterId = clusterId,
                    NodeId = (BrokerId)id,
                    Directories = this[id].Directories,
                    MetadataDirectory = SavedCluster.Data,
                    IsController = true,
                }
            )
        );

    public string ClusterIdOf(int id, string directory = SavedCluster.Data) =>
        MetaProperties.Read(this[id].Host.Disk, directory)!.ClusterId;

    /// <summary>Runs <c>moldau topic elect --unclean</c>.</summary>
    public Task ElectUncleanlyAsync() =>
        ManagedClient.AskAsync(world.Driver, () => Cluster.Client.Admin.Replicas.ElectLeadersAsync(ElectionType.Unclean));

    /// <summary>Sends a broker the order of <c>moldau topic accept-gap</c>.</summary>
    public Task AcceptGapAsync(int broker, long from, long to, bool isInBackup = false) => ManagedClient.AskAsync(world.Driver, async () =>
        {
            KafkaConnection connection = await Cluster.Client.Cluster.BrokerAsync(broker, LinkPurpose.Reports, default);
            var order = new IntegrityOrder { Gap = new GapOrder(Lines.Topic, 0, from, to) { IsInBackup = isInBackup } };
            return await connection.SendAsync(InsightTag.Ask(InsightParts.None, order));
        });

    /// <summary>Waits until a broker knows that no source has some records, and returns their offsets.</summary>
    public async Task<(long From, long To)> UntilLostAsync(int id)
    {
        await Cluster.PauseAsync(5 * SavedCluster.Age);
        DamageStatus lost = Assert.Single(this[id].Running!.Context.Damage.Open, static each => each.State == DamageState.Lost);
        return (lost.Range.From, lost.Range.To);
    }

    /// <summary>Writes five more records, and checks that the topic has them after the given numbers, and at which offset.</summary>
    public async Task AssertGoesOnAsync(int[] kept, long nextOffset)
    {
        await Cluster.ProduceAsync(Lines.Topic, 1000, 5);
        List<(long Offset, string Key, string? Value)> records = await Cluster.ReadAsync(Lines.Topic);
        Assert.Equal(kept.Concat(Numbers(1000, 5)).Select(static each => $"{each}"), records.Select(static each => each.Value));
        Assert.Equal(nextOffset, records[^5].Offset);
    }

    /// <summary>Checks that the topic goes on after its first numbers, and that a drill finds all of them in the backup.</summary>
    public async Task AssertGoesOnAndIsSavedAsync(int records)
    {
        await AssertGoesOnAsync(Numbers(0, records), records);
        await Cluster.SavedAsync();
        SavedCluster drill = await SavedCluster.RestoreAsync(world, store, "drill", 1);
        Assert.Equal([.. Numbers(0, records), .. Numbers(1000, 5)], await BackupChecks.NumbersAsync(drill));
    }

    public async Task DeleteObjectsAsync(string prefix) =>
        await store.Inner.DeleteAsync([.. store.Memory.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))], default);
}

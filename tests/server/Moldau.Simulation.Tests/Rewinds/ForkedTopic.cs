using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>Gives a topic its first history on node 1 and its second on the others, and checks which one is where.</summary>
internal static class ForkedTopic
{
    public const string Topic = "forked",
        First = "first",
        Second = "second",
        Mark = "moldau.uncompared.";
    public const int Partitions = 18;

    private const int FirstCount = 4;

    /// <summary>Returns the records of a history. The second is shorter than the first, as long, or longer.</summary>
    public static string[] ValuesOf(string history, int partition) =>
        [.. Enumerable.Range(0, history == Second ? FirstCount - 1 + partition / 6 : FirstCount).Select(n => $"{history} {partition} {n}")];

    public static Task CreateAsync(OperatedCluster cluster, params (string Key, string Value)[] configs) =>
        cluster.Client.Admin.Topics.CreateAsync([new NewTopic(Topic, Partitions, 3) { Configs = configs.ToDictionary() }]);

    public static async Task ForkAsync(OperatedCluster cluster)
    {
        await WriteAsync(cluster, "common");
        List<int[]> epochs = [];
        await cluster.ForkAsync(() => NoteAndWriteAsync(First), () => NoteAndWriteAsync(Second));
        Assert.All(epochs[0].Zip(epochs[1]).Chunk(6), static ofOneLength =>
            Assert.Contains(ofOneLength, static each => each.First == each.Second)
        );

        Task NoteAndWriteAsync(string history)
        {
            epochs.Add([.. cluster.Image.Topics.Find(Topic)!.Partitions.Values.Select(static each => each.LeaderEpoch)]);
            return WriteAsync(cluster, history);
        }
    }

    public static async Task WriteAsync(OperatedCluster cluster, string history)
    {
        await using var producer = new Producer(cluster.Client, new ProducerOptions());
        for (int partition = 0; partition < Partitions; partition++)
            foreach (byte[] value in ValuesOf(history, partition).Select(Encoding.UTF8.GetBytes))
                await producer.ProduceAsync(new ProducerRecord(Topic, value) { Partition = partition, Key = value });
    }

    public static async Task AssertServedAsync(Business business, string history, int partition)
    {
        string[] expected = [.. ValuesOf("common", partition), .. ValuesOf(history, partition)];
        for (int broker = 1; broker <= 3; broker++)
            Assert.Equal(expected, await business.ValuesAsync(broker, new Partition(Topic, partition)));
    }

    public static async Task LeadAsync(OperatedCluster cluster, Func<int, int> successorOf)
    {
        Dictionary<TopicPartition, IReadOnlyList<int>?> targets = cluster
            .Image.Topics.Find(Topic)!
            .Partitions.ToDictionary(
                static each => new TopicPartition(Topic, each.Key),
                each => (IReadOnlyList<int>?)[.. cluster.Ids.OrderBy(id => id != successorOf(each.Value.Leader))]
            );
        await cluster.Client.Admin.Replicas.ReassignAsync(targets);
        await cluster.Client.Admin.Replicas.ElectLeadersAsync(ElectionType.Preferred, targets.Keys);
        await cluster.PauseAsync(TimeSpan.FromSeconds(1));
    }

    public static async Task AssignAsync(OperatedCluster cluster, params int[] replicas)
    {
        await cluster.Client.Admin.Replicas.ReassignAsync(
            Enumerable.Range(0, Partitions).ToDictionary(static each => new TopicPartition(Topic, each), _ => (IReadOnlyList<int>?)replicas)
        );
        await cluster.PauseAsync(TimeSpan.FromSeconds(5));
    }

    /// <summary>Starts node 1 without its metadata, and with a disk that keeps it from marking and opening its logs.</summary>
    public static async Task ReturnWithoutOpeningAsync(OperatedCluster cluster)
    {
        DiskCopy.Remove(cluster[1].Host.Disk, OperatedCluster.MetadataFolder);
        cluster[1].Host.Disk.Faults.Rule = static each =>
            each.Kind == DiskOperationKind.Create && each.Path.Contains(Mark, StringComparison.Ordinal) ? DiskFailure.Full : null;
        await cluster.StartAsync(1);
        await cluster.PauseAsync(TimeSpan.FromSeconds(3));
    }

    public static bool HasMark(OperatedCluster cluster, string name) =>
        cluster.Ids.SelectMany(id => cluster[id].Host.Disk.Damage.ListFiles()).Any(path => path.Contains(name, StringComparison.Ordinal));

    public static void AssertKept(SimulatedDisk disk, string[] values)
    {
        string kept = string.Concat(
            disk.Damage.ListFiles()
                .Where(static path => path.Contains("-stray/", StringComparison.Ordinal))
                .Select(path => Encoding.Latin1.GetString(disk.Damage.Read(path)))
        );
        Assert.All(values, value => Assert.Contains(value, kept, StringComparison.Ordinal));
    }
}

using System.Text;
using Moldau.Broker.Node.Parts;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clients;
using Moldau.Storage;
using Moldau.Storage.Files;
using static Moldau.Simulation.Tests.Rewinds.Remedies;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>
/// Two of three nodes are put back, and accept records at offsets and in epochs that the third has used. The operator then mends the
/// metadata, and empties no broker.
/// </summary>
[Trait("category", "full")]
public sealed class TwoHistoriesTests
{
    private const string Topic = "forked",
        First = "first",
        Second = "second";
    private const int Partitions = 18,
        FirstCount = 4;

    private static readonly string[] Later = ["third", "fourth", "fifth"];

    [Fact]
    public void With_the_metadata_of_the_third_all_replicas_get_one_history_and_the_other_is_kept() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await ForkAsync(cluster);
            await cluster.KillAsync(2, 3);
            await cluster.ContinueWithMetadataOfFirstAsync();

            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            HashSet<string> winners = [];
            for (int partition = 0; partition < Partitions; partition++)
            {
                string winner = (await business.ValuesAsync(1, new Partition(Topic, partition)))[^1].Split(' ')[0];
                winners.Add(winner);
                await AssertServedAsync(business, winner, partition);
                (string loser, int[] brokers) = winner == First ? (Second, (int[])[2, 3]) : (First, [1]);
                foreach (int broker in brokers)
                    AssertKept(cluster[broker].Host.Disk, ValuesOf(loser, partition));
            }

            Assert.Equal(2, winners.Count);
            Assert.False(HasMark(cluster, "moldau.uncompared."));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_its_metadata_the_third_gets_the_history_of_the_others(bool keepsPromises) =>
        Play(Three, isDynamic: false, async (cluster, business) =>
        {
            await ForkAsync(cluster);
            DiskCopy.Remove(cluster[1].Host.Disk, OperatedCluster.MetadataFolder);
            if (!keepsPromises)
                DiskCopy.Remove(cluster[1].Host.Disk, $"{OperatedCluster.Data}/moldau.promises");
            await cluster.StartAsync(1);
            await cluster.WholeAsync();

            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            for (int partition = 0; partition < Partitions; partition++)
            {
                await AssertServedAsync(business, Second, partition);
                AssertKept(cluster[1].Host.Disk, ValuesOf(First, partition));
            }
        });

    [Fact]
    public void A_crash_between_getting_the_other_metadata_and_opening_the_logs_does_not_end_the_doubt() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await ForkAsync(cluster);
            DiskCopy.Remove(cluster[1].Host.Disk, OperatedCluster.MetadataFolder);
            cluster[1].Host.Disk.Faults.Rule = static each =>
                each.Kind == DiskOperationKind.Create && each.Path.Contains("moldau.uncompared.", StringComparison.Ordinal)
                    ? DiskFailure.Full
                    : null;
            await cluster.StartAsync(1);
            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            await cluster.KillAsync(1);
            cluster[1].Host.Disk.Faults.Clear();
            Assert.False(HasMark(cluster, "moldau.uncompared."));
            await cluster.StartAsync(1);
            await cluster.WholeAsync();

            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            for (int partition = 0; partition < Partitions; partition++)
                await AssertServedAsync(business, Second, partition);
            Assert.False(HasMark(cluster, "moldau.lost-metadata"));
        });

    /// <summary>The third has led in the next epoch without writing, and the others have records of that epoch.</summary>
    [Fact]
    public void An_epoch_without_records_does_not_hide_the_other_history() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await cluster.Client.Admin.Topics.CreateAsync([new NewTopic(Topic, Partitions, 3)]);
            await cluster.ForkAsync(
                first: async () =>
                {
                    await WriteAsync(cluster, First);
                    await LeadAsync(cluster, static _ => 1);
                    foreach (PartitionLog log in cluster[1].Running!.Part<StoragePart>().Store.Logs)
                        log.RequestFlush();
                    await cluster.PauseAsync(TimeSpan.FromSeconds(1));
                },
                second: async () =>
                {
                    await WriteAsync(cluster, Second);
                    foreach (string history in Later)
                    {
                        await LeadAsync(cluster, static leader => leader == 2 ? 3 : 2);
                        await WriteAsync(cluster, history);
                    }
                }
            );
            DiskCopy.Remove(cluster[1].Host.Disk, OperatedCluster.MetadataFolder);
            await cluster.StartAsync(1);
            await cluster.WholeAsync();

            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            for (int partition = 0; partition < Partitions; partition++)
            {
                string[] expected = [.. ValuesOf(Second, partition), .. Later.SelectMany(each => ValuesOf(each, partition))];
                Assert.Equal(expected, await business.ValuesAsync(1, new Partition(Topic, partition)));
            }
        });

    [Fact]
    public void A_replica_whose_last_records_the_leader_has_compacted_is_copied_again() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await ForkAsync(
                cluster,
                ("cleanup.policy", "compact"),
                ("min.cleanable.dirty.ratio", "0.01"),
                ("internal.segment.bytes", "1024")
            );
            for (int round = 0; round < 10; round++)
                await WriteAsync(cluster, Second);
            await cluster.PauseAsync(TimeSpan.FromSeconds(30));
            Assert.Contains(ValuesOf(Second, 0)[^1], await business.ValuesAsync(2, new Partition(Topic, 0)));
            Assert.InRange((await business.ValuesAsync(2, new Partition(Topic, 0))).Length, 1, 25);

            DiskCopy.Remove(cluster[1].Host.Disk, OperatedCluster.MetadataFolder);
            await cluster.StartAsync(1);
            await cluster.WholeAsync();

            for (int partition = 0; partition < Partitions; partition++)
            {
                Assert.DoesNotContain(await business.ValuesAsync(1, new Partition(Topic, partition)), static value =>
                    value.StartsWith(First, StringComparison.Ordinal)
                );
                AssertKept(cluster[1].Host.Disk, ValuesOf(First, partition));
            }
        });

    /// <summary>Runs what event 806 advises.</summary>
    [Fact]
    public void A_replica_whose_folder_is_moved_away_gets_the_history_of_the_others() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await ForkAsync(cluster);
            DiskCopy.Remove(cluster[1].Host.Disk, OperatedCluster.MetadataFolder);
            await cluster.StartAsync(1);
            await cluster.StopAsync(1);
            foreach (string directory in cluster[1].Directories)
                DiskCopy.Remove(cluster[1].Host.Disk, $"{directory}/{Topic}-0");
            await cluster.StartAsync(1);
            await cluster.WholeAsync();

            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            await AssertServedAsync(business, Second, 0);
        });

    // The second history is shorter than the first, as long, or longer.
    private static string[] ValuesOf(string history, int partition) =>
        [.. Enumerable.Range(0, history == Second ? FirstCount - 1 + partition / 6 : FirstCount).Select(n => $"{history} {partition} {n}")];

    private static async Task ForkAsync(OperatedCluster cluster, params (string Key, string Value)[] configs)
    {
        await cluster.Client.Admin.Topics.CreateAsync([new NewTopic(Topic, Partitions, 3) { Configs = configs.ToDictionary() }]);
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

    private static async Task WriteAsync(OperatedCluster cluster, string history)
    {
        await using var producer = new Producer(cluster.Client, new ProducerOptions());
        for (int partition = 0; partition < Partitions; partition++)
            foreach (byte[] value in ValuesOf(history, partition).Select(Encoding.UTF8.GetBytes))
                await producer.ProduceAsync(new ProducerRecord(Topic, value) { Partition = partition, Key = value });
    }

    private static async Task AssertServedAsync(Business business, string history, int partition)
    {
        string[] expected = [.. ValuesOf("common", partition), .. ValuesOf(history, partition)];
        for (int broker = 1; broker <= 3; broker++)
            Assert.Equal(expected, await business.ValuesAsync(broker, new Partition(Topic, partition)));
    }

    private static async Task LeadAsync(OperatedCluster cluster, Func<int, int> successorOf)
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

    private static bool HasMark(OperatedCluster cluster, string name) =>
        cluster.Ids.SelectMany(id => cluster[id].Host.Disk.Damage.ListFiles()).Any(path => path.Contains(name, StringComparison.Ordinal));

    private static void AssertKept(SimulatedDisk disk, string[] values)
    {
        string kept = string.Concat(
            disk.Damage.ListFiles()
                .Where(static path => path.Contains("-stray/", StringComparison.Ordinal))
                .Select(path => Encoding.Latin1.GetString(disk.Damage.Read(path)))
        );
        Assert.All(values, value => Assert.Contains(value, kept, StringComparison.Ordinal));
    }
}

using Moldau.Broker.Node.Parts;
using Moldau.Simulation.Tests.Clients;
using Moldau.Storage;
using static Moldau.Simulation.Tests.Rewinds.ForkedTopic;
using static Moldau.Simulation.Tests.Rewinds.Remedies;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>
/// Two of three nodes are put back, and accept records at offsets and in epochs that the third has used. The operator then mends the
/// metadata, and empties no broker.
/// </summary>
[Trait("category", "full")]
public sealed class TwoHistoriesTests
{
    private static readonly string[] Later = ["third", "fourth", "fifth"];

    [Fact]
    public void With_the_metadata_of_the_third_all_replicas_get_one_history_and_the_other_is_kept() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await CreateAsync(cluster);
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
            Assert.False(HasMark(cluster, Mark));

            await WriteAsync(cluster, "later");
            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            for (int partition = 0; partition < Partitions; partition++)
            {
                string[] later = ValuesOf("later", partition);
                foreach (int broker in cluster.Ids)
                    Assert.Equal(later, (await business.ValuesAsync(broker, new Partition(Topic, partition))).TakeLast(later.Length));
            }
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_its_metadata_the_third_gets_the_history_of_the_others(bool keepsPromises) =>
        Play(Three, isDynamic: false, async (cluster, business) =>
        {
            await CreateAsync(cluster);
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
            await CreateAsync(cluster);
            await ForkAsync(cluster);
            await ReturnWithoutOpeningAsync(cluster);
            await cluster.KillAsync(1);
            cluster[1].Host.Disk.Faults.Clear();
            Assert.False(HasMark(cluster, Mark));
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
            await CreateAsync(cluster);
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
            await CreateAsync(
                cluster,
                ("cleanup.policy", "compact"),
                ("min.cleanable.dirty.ratio", "0.01"),
                ("internal.segment.bytes", "1024")
            );
            await ForkAsync(cluster);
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
}

using Moldau.Broker.Node.Parts;
using Moldau.Insight;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using static Moldau.Simulation.Tests.Rewinds.OperatedCluster;
using static Moldau.Simulation.Tests.Rewinds.Remedies;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>Runs docs/runbooks/held-partitions.md.</summary>
[Trait("category", "full")]
public sealed class HeldPartitionTests
{
    [Theory]
    [InlineData("elect")]
    [InlineData("accept")]
    [InlineData("empty")]
    public void An_elected_older_copy_serves_nobody_and_truncates_no_follower_also_after_restarts(string remedy) =>
        Play(Three, isDynamic: false, async (cluster, business) =>
        {
            await business.WorkAsync();
            DiskCopy copy = await cluster.BackUpAsync(1);
            await business.WorkAsync();
            await cluster.StopAsync(2, 3, 1);
            cluster.PutBack(1, copy);
            await cluster.StartAsync(2, 3);
            long[] Ends() =>
                [
                    .. cluster
                        .Ids[1..]
                        .Select(id => cluster[id].Running!.Part<StoragePart>().Store.Find(new(Business.Events, 0))!.LogEndOffset.Value),
                ];
            long[] before = Ends();

            foreach (Func<Task> end in (Func<Task>[])[() => Task.CompletedTask, () => cluster.KillAsync(1), () => cluster.StopAsync(1)])
            {
                await end();
                await cluster.StartAsync(1);
                BrokenPromiseException read = await Assert.ThrowsAsync<BrokenPromiseException>(() =>
                    business.ValuesAsync(1, new Partition(Business.Events, 0))
                );
                Assert.EndsWith("KAFKA_STORAGE_ERROR", read.Message, StringComparison.Ordinal);
                Assert.Equal(1, cluster.Image.Topics.Find(Business.Events)!.Partition(0)!.Leader);
                Assert.Equal(before, Ends());
            }

            string election = $"topic elect {Business.Events} --partition 0 --unclean";
            Assert.Contains(cluster.HeldBy(1), each => each.Reason.Contains(election, StringComparison.Ordinal));
            await (
                remedy == "elect" ? cluster.ElectOthersAsync(1)
                : remedy == "accept" ? AcceptCopiedAsync(cluster)
                : EmptyAsync(cluster)
            );
            await cluster.WholeAsync();
            Assert.Empty(cluster.HeldBy(1));
        });

    [Fact]
    public void An_acceptance_covers_neither_other_partitions_nor_the_next_rollback() =>
        Play(One, isDynamic: true, static async (cluster, business) =>
        {
            await business.WorkAsync();
            DiskCopy copy = await RollBackAsync(cluster, await cluster.BackUpAsync(1));
            DamageEntry[] held = cluster.HeldBy(1);
            Assert.True(held.Length > 1);
            DiskCopy withMarks = await cluster.BackUpAsync(1);

            await cluster.AcceptLossAsync(1, held[0]);
            Assert.Equal(held[1..].Select(static each => each.Reason), cluster.HeldBy(1).Select(static each => each.Reason));
            await cluster.AcceptLossAsync(1, held);
            Assert.Empty(cluster.HeldBy(1));

            foreach (DiskCopy again in (DiskCopy[])[withMarks, copy])
            {
                await RollBackAsync(cluster, again);
                Assert.Equal(held.Length, cluster.HeldBy(1).Length);
                await cluster.AcceptLossAsync(1, cluster.HeldBy(1));
            }
        });

    [Fact]
    public void Unclean_elections_in_the_file_of_the_broker_end_a_hold_with_a_warning() =>
        Play(One, isDynamic: true, static async (cluster, business) =>
        {
            List<string> warnings = [];
            cluster[1].Reports.Warned = warnings.Add;
            await business.WorkAsync();
            await RollBackAsync(cluster, await cluster.BackUpAsync(1));
            Assert.DoesNotContain(warnings, static line => line.Contains(Unclean, StringComparison.Ordinal));

            cluster[1].Properties[Unclean] = "true";
            await cluster.BackUpAsync(1);

            Assert.Single(warnings, static line => line.Contains("The setting stays in force", StringComparison.Ordinal));
            cluster[1].Properties.Remove(Unclean);
            await cluster.BackUpAsync(1);
        });

    [Fact]
    public void Nothing_is_lost_if_the_latest_directory_is_put_back() => Play(One, isDynamic: true, static async (cluster, business) =>
        {
            DiskCopy older = await cluster.BackUpAsync(1);
            await business.WorkAsync();
            DiskCopy latest = await cluster.BackUpAsync(1);
            await RollBackAsync(cluster, older);
            Assert.NotEmpty(cluster.HeldBy(1));

            await RollBackAsync(cluster, latest);
            await cluster.AcceptLossAsync(1, cluster.HeldBy(1));
        });

    /// <summary>Only the other directory of node 1 shows its rollback. Node 3 lags, and node 2 has the later topic.</summary>
    [Fact]
    public void A_voter_with_an_older_metadata_directory_does_not_elect_one_that_lags() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            DiskCopy copy = await cluster.BackUpAsync(1);
            await cluster.KillAsync(3);
            await business.AddStreamAsync("later");
            await cluster.KillAsync(1, 2);
            copy.PutBack(Data);

            cluster.Launch(1, 3);
            await cluster.PauseAsync(TimeSpan.FromSeconds(20));

            Assert.Equal(-1, cluster[3].Running!.Part<QuorumPart>().Raft.Status.HighWatermark);
            await cluster.StartAsync(2);
            Assert.Null(await cluster.OutcomeAsync(1));
            await cluster.AcceptLossAsync(1, cluster.HeldBy(1));
        });

    private static async Task<DiskCopy> RollBackAsync(OperatedCluster cluster, DiskCopy copy)
    {
        await cluster.StopAsync(1);
        copy.PutBack(SimulatedCluster.Removable);
        await cluster.StartAsync(1);
        return copy;
    }

    // The start has copied the records of all logs but the compacted one, whose tombstones may be gone.
    private static async Task AcceptCopiedAsync(OperatedCluster cluster)
    {
        await cluster.AcceptLossAsync(
            1,
            Array.FindAll(cluster.HeldBy(1), static each => !each.Path.Contains(Business.Table, StringComparison.Ordinal))
        );
        await cluster.PauseAsync(TimeSpan.FromSeconds(10));
        await cluster.ElectOthersAsync(1);
    }

    private static async Task EmptyAsync(OperatedCluster cluster)
    {
        await cluster.StopAsync(1);
        await cluster.ReplaceAsync(1);
        await cluster.ElectAsync();
    }
}

using Moldau.Broker.Quorum.Formatting;
using Moldau.Client.Admin;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Storage.Checkpoints;
using static Moldau.Simulation.Tests.Rewinds.OperatedCluster;
using static Moldau.Simulation.Tests.Rewinds.Remedies;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>Runs what messages and pages advise for nodes whose disks are lost, formatted again or older copies.</summary>
[Trait("category", "full")]
public sealed class VoterRemedyTests
{
    private const string Servers = "controller.quorum.bootstrap.servers";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lost_node_is_replaced(bool isDynamic) => Play(Three, isDynamic, static async (cluster, business) =>
        {
            await business.WorkAsync();
            await cluster.KillAsync(3);
            await cluster.ReplaceAsync(3);
        });

    [Fact]
    public void The_last_leader_is_refused_if_its_first_format_is_repeated_and_returns_as_a_new_disk() =>
        Play(Three, isDynamic: true, static async (cluster, business) =>
        {
            await business.WorkAsync();
            await cluster.StopAsync(2, 3, 1);
            // rm -r * leaves the marker of the clean stop.
            var before = new DiskCopy(cluster[1].Host.Disk);
            cluster.Empty(1);
            before.PutBack($"{Data}/.kafka_cleanshutdown");
            await cluster.FormatAsync(1);
            cluster.Launch(2, 3);
            for (int start = 0; start < 2; start++)
                Assert.Contains("formatted again with --initial-controllers", await cluster.RefusalAsync(1), StringComparison.Ordinal);
            await cluster.ReplaceAsync(1);
            await cluster.ElectAsync();
        });

    /// <summary>A voter that is left alone knows no other leader than the node that was formatted again.</summary>
    [Theory]
    [InlineData(new[] { 1 }, "as its leader")]
    [InlineData(new[] { 1, 2 }, "which this node has never reached")]
    public void A_voter_that_is_formatted_as_standalone_never_serves_and_returns_as_a_new_disk(int[] killed, string evidence) =>
        Play(Three, isDynamic: true, async (cluster, business) =>
        {
            while (cluster[1].Running!.Context.Metadata.ControllerId is not 1 and var leader)
            {
                await cluster.StopAsync(leader);
                await cluster.StartAsync(leader);
            }

            await cluster.WholeAsync();
            await cluster.KillAsync(killed);
            if (killed is [_])
                await business.WorkAsync();
            await FormatAsStandaloneAsync(cluster);
            for (int start = 0; start < 6; start++)
                Assert.Contains(evidence, await cluster.RefusalAsync(1), StringComparison.Ordinal);

            await cluster.StartAsync(killed[1..]);
            await cluster.ReplaceAsync(1);
        });

    /// <summary>No bootstrap server is another voter. Each start raises its epoch, which thus passes that of the quorum.</summary>
    [Fact]
    public void A_standalone_voter_that_has_nobody_to_ask_stops_when_another_voter_reaches_it() =>
        Play(Three, isDynamic: true, static async (cluster, business) =>
        {
            await business.WorkAsync();
            await cluster.StopAsync(1);
            await FormatAsStandaloneAsync(cluster);
            string all = cluster[1].Properties[Servers];
            cluster[1].Properties[Servers] = all.Split(',')[0];
            for (int start = 0; start < 6; start++)
            {
                cluster.Launch(1);
                Assert.Contains("has it as a voter with another disk", await cluster.EndAsync(1), StringComparison.Ordinal);
            }

            cluster[1].Properties[Servers] = all;
            Assert.Contains("as its leader", await cluster.RefusalAsync(1), StringComparison.Ordinal);
            await cluster.ReplaceAsync(1);
        });

    [Fact]
    public void A_directory_that_another_program_has_used_since_it_was_marked_as_unused_is_not_refused() =>
        Play(Three, isDynamic: true, static async (cluster, _) =>
        {
            await cluster.StopAsync(3);
            MarkerFile.Unused.WriteDurably(cluster[3].Host.Disk, Data);
            await cluster.StartAsync(3);
        });

    [Fact]
    public void A_node_with_a_new_metadata_disk_joins_through_one_bootstrap_server() =>
        Play(
            Three,
            isDynamic: true,
            static async (cluster, _) =>
            {
                await cluster.KillAsync(3);
                DiskCopy.Remove(cluster[3].Host.Disk, Data);
                await cluster.FormatAsync(3, InitialQuorum.NoInitialControllers);
                cluster[3].Properties[Servers] = cluster[3].Properties[Servers].Split(',')[0];
                await cluster.StartAsync(3);
            },
            $"cordoned.log.dirs={Data}"
        );

    [Fact]
    public void A_controller_whose_first_format_is_repeated_catches_up_and_votes_again() =>
        Play(
            [SimulatedCluster.Controller, SimulatedCluster.Controller, SimulatedCluster.Controller, SimulatedCluster.Broker],
            isDynamic: true,
            static async (cluster, business) =>
            {
                await business.WorkAsync();
                await FormatAgainAsync(cluster, 2);
                await cluster.StartAsync(2);
                await cluster.WholeAsync();
                await cluster.KillAsync(1);
                await business.AddStreamAsync("later");
                await cluster.StartAsync(1);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_voter_whose_first_format_is_repeated_does_not_elect_one_that_lags(bool isDynamic) =>
        Play(
            [SimulatedCluster.Controller, SimulatedCluster.Controller, SimulatedCluster.Controller, SimulatedCluster.Broker],
            isDynamic,
            static async (cluster, business) =>
            {
                await cluster.KillAsync(3);
                await business.AddStreamAsync("later");
                await business.WorkAsync();
                await cluster.KillAsync(1);
                await FormatAgainAsync(cluster, 2);
                cluster.Launch(2, 3);
                await cluster.PauseAsync(TimeSpan.FromSeconds(20));
                Assert.False(cluster[2].IsServing || cluster[3].IsServing);
                await cluster.StartAsync(1);
            }
        );

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Two_voters_whose_first_format_is_repeated_never_run_beside_the_third_which_recovers_the_cluster(
        bool isDynamic,
        bool isThirdUp
    ) => Play(Three, isDynamic, async (cluster, business) =>
        {
            await business.WorkAsync();
            await cluster.WholeAsync();
            await FormatAgainAsync(cluster, 2, 3);
            if (isThirdUp)
            {
                // Until node 1 has noticed that it has no majority.
                await cluster.PauseAsync(TimeSpan.FromSeconds(10));
                cluster.Launch(2, 3);
                Assert.Contains("has lost metadata, or the disk", await cluster.EndAsync(2), StringComparison.Ordinal);
                await cluster.EndAsync(3);
                await cluster.KillAsync(1);
            }
            else
            {
                await cluster.KillAsync(1);
                await cluster.StartAsync(2, 3);
                Assert.Contains("gone back in time", await cluster.RefusalAsync(1), StringComparison.Ordinal);
                await cluster.KillAsync(2, 3);
            }

            await RecoverFromFirstAsync(cluster);
        });

    [Fact]
    public void The_intact_voter_reports_that_there_is_no_leader_when_it_starts_beside_two_that_were_formatted_again() =>
        Play(Three, isDynamic: true, static async (cluster, business) =>
        {
            await business.WorkAsync();
            await cluster.WholeAsync();
            await cluster.KillAsync(1);
            await FormatAgainAsync(cluster, 2, 3);
            cluster.Launch(1);
            await cluster.PauseAsync(TimeSpan.FromSeconds(5));
            cluster.Launch(2, 3);
            await cluster.UntilAsync(() => cluster.Timeouts.ContainsKey(1) ? null : "node 1 has not timed out");
            Assert.Contains("the KRaft quorum has no leader", cluster.Timeouts[1], StringComparison.Ordinal);
            await cluster.EndAsync(2);
            await cluster.EndAsync(3);
            await cluster.KillAsync(1);
            await RecoverFromFirstAsync(cluster);
        });

    /// <summary>Both histories have the epoch after the copies, and the new one is the longer.</summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Two_voters_that_are_put_back_never_run_beside_the_third_which_recovers_the_cluster(bool isDynamic, bool areEmptied) =>
        Play(Three, isDynamic, async (cluster, business) =>
        {
            await cluster.ForkAsync(
                first: async () =>
                {
                    await business.AddStreamAsync("later");
                    await business.WorkAsync();
                },
                second: static () => Task.CompletedTask
            );
            await cluster.KillAsync(2, 3);
            // Only node 1 has the later topic, and it starts last.
            await (areEmptied ? RecoverFromFirstAsync(cluster) : cluster.ContinueWithMetadataOfFirstAsync());
        });

    private static Task FormatAsStandaloneAsync(OperatedCluster cluster)
    {
        cluster.Empty(1);
        return cluster.FormatAsync(1, InitialQuorum.Standalone);
    }

    private static async Task FormatAgainAsync(OperatedCluster cluster, params int[] ids)
    {
        await cluster.KillAsync(ids);
        cluster.Empty(ids);
        foreach (int id in ids)
            await cluster.FormatAsync(id);
    }

    // "The KRaft quorum is lost" in docs/reference/recovery.md.
    private static async Task RecoverFromFirstAsync(OperatedCluster cluster)
    {
        const string Voters = "controller.quorum.voters";
        string[] voters = cluster.IsDynamic ? [] : cluster[1].Properties[Voters].Split(',');
        void SetVoters(int count)
        {
            foreach (int id in cluster.IsDynamic ? [] : cluster.Ids)
                cluster[id].Properties[Voters] = string.Join(',', voters.Take(count));
        }

        SetVoters(1);
        cluster.Agree(1, await cluster.PlanAsync(1));
        await cluster.StartAsync(1);
        await cluster.ElectAsync();
        for (int id = 2; id <= 3; id++)
        {
            int[] running = cluster.IsDynamic ? [] : cluster.Ids[..(id - 1)];
            await cluster.StopAsync(running);
            SetVoters(id);
            cluster.Launch(running);
            await cluster.ReplaceAsync(id);
        }

        await cluster.ResumeAsync();
    }
}

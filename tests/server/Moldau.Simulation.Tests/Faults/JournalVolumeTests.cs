using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Rewinds;

namespace Moldau.Simulation.Tests.Faults;

/// <summary>
/// Plays the faults of a journal's own volume on three nodes, with the remedies that their messages and the runbook name. Each test ends
/// with the checks of <see cref="FaultScenario"/>: the cluster serves, and has lost nothing.
/// </summary>
[Trait("category", "full")]
public sealed class JournalVolumeTests
{
    private const string Key = SeededVolumes.JournalKey,
        Volume = SeededVolumes.JournalFolder;

    [Fact]
    public void All_nodes_lose_power() => Play(static run => run.Machines.CutPowerAsync());

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_graceful_shutdown_the_volume_can_be_replaced_or_left_out(bool isReplaced) =>
        Play(async run =>
        {
            await run.Cluster.StopAsync(1);
            DiskCopy.Remove(run.Cluster[1].Host.Disk, Volume);
            Assert.Contains("but there is no such folder", await run.Cluster.RefusalAsync(1), StringComparison.Ordinal);
            if (isReplaced)
                SeededVolumes.MountForJournal(run.Cluster[1]);
            else
                run.Cluster[1].Properties.Remove(Key);
            await run.Cluster.StartAsync(1);
        });

    [Fact]
    public void A_node_whose_volume_is_not_mounted_after_a_crash_starts_when_it_is_back() =>
        Play(static async run =>
        {
            SimulatedNode node = await CutPowerAsync(run, 1);
            var volume = new DiskCopy(node.Host.Disk);
            DiskCopy.Remove(node.Host.Disk, Volume);

            Assert.Contains("has no journal. Mount the volume", await run.Cluster.RefusalAsync(1), StringComparison.Ordinal);

            volume.PutBack(Volume);
            await run.Cluster.StartAsync(1);
        });

    [Theory]
    [InlineData("empty")]
    [InlineData("foreign")]
    [InlineData("earlier run")]
    public void A_journal_that_is_given_up_is_made_up_for_by_the_other_replicas(string volume) =>
        Play(async run =>
        {
            var replacement = new DiskCopy(run.Cluster[volume == "foreign" ? 2 : 1].Host.Disk);
            await run.Cluster.StopAsync(1);
            await run.Cluster.StartAsync(1);
            await run.Cluster.WholeAsync();
            await run.Business.WorkAsync();
            SimulatedNode node = await CutPowerAsync(run, 1);
            DiskCopy.Remove(node.Host.Disk, Volume);
            SeededVolumes.MountForJournal(node);
            if (volume != "empty")
                replacement.PutBack(Volume, node.Host.Disk);
            List<string> warnings = [];
            node.Reports.Warned = warnings.Add;
            node.MayBeDamaged = true;

            node.Properties[OperatedCluster.AcceptLoss] = OperatedCluster.AcceptanceIn(await run.Cluster.RefusalAsync(1));
            await run.Cluster.StartAsync(1);

            Assert.Contains(warnings, static line => line.Contains("is missing", StringComparison.Ordinal));
            Assert.DoesNotContain(warnings, static line => line.Contains("has no effect", StringComparison.Ordinal));
            Assert.Equal(
                volume != "empty",
                warnings.Exists(static line => line.Contains("that this node does not need", StringComparison.Ordinal))
            );
            await UntilRepairedAsync(run, 1);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_of_which_one_volume_is_rolled_back_catches_up(bool isJournal) =>
        Play(async run =>
        {
            var earlier = new DiskCopy(run.Cluster[1].Host.Disk);
            await run.Business.WorkAsync();
            await run.Cluster.PauseAsync(TimeSpan.FromSeconds(30));
            SimulatedNode node = await CutPowerAsync(run, 1);
            if (isJournal)
                earlier.PutBack(Volume);
            else
                run.Cluster.PutBack(1, earlier);
            List<string> warnings = [];
            node.Reports.Warned = warnings.Add;
            node.MayBeDamaged = true;
            // Until the other voters have a leader: a rolled-back voter could otherwise elect one that lags.
            await run.Cluster.PauseAsync(TimeSpan.FromSeconds(5));

            await run.Cluster.StartAsync(1);

            string older = isJournal ? "the journal is an older copy" : "the log directory is an older copy";
            Assert.Contains(warnings, line => line.Contains(older, StringComparison.Ordinal));
            await UntilRepairedAsync(run, 1);
        });

    /// <summary>As docs/runbooks/volume-snapshots.md says for volumes that cannot be copied at one instant.</summary>
    [Fact]
    public void All_nodes_return_from_snapshots_of_their_journals_and_later_ones_of_their_logs() =>
        Play(static async run =>
        {
            DiskCopy[] journals = [.. run.Cluster.Cluster.Nodes.Select(static node => new DiskCopy(node.Host.Disk))];
            await run.Cluster.PauseAsync(TimeSpan.FromSeconds(30));
            await run.Cluster.KillAsync(run.Cluster.Ids);
            foreach (int id in run.Cluster.Ids)
            {
                run.Cluster[id].Host.Disk.PowerCut();
                run.Cluster[id].MayBeDamaged = true;
                journals[id - 1].PutBack(Volume);
            }

            await run.Cluster.StartAsync(run.Cluster.Ids);
        });

    // The nodes first move their journals, each with one graceful restart.
    private static void Play(Func<FaultScenario, Task> fault) =>
        FaultScenario.Play(
            NodeTests.FirstSeed,
            async run =>
            {
                foreach (int id in run.Cluster.Ids)
                {
                    await run.Cluster.StopAsync(id);
                    SeededVolumes.MountForJournal(run.Cluster[id]);
                    await run.Cluster.StartAsync(id);
                    await run.Cluster.WholeAsync();
                }

                await run.Business.WorkAsync();
                await run.Business.WorkAsync();
                Assert.Contains(run.Cluster[1].Host.Disk.Damage.ListFiles(), IsRingFile);
                await fault(run);
            },
            Remedies.Three
        );

    private static bool IsRingFile(string path) =>
        path.StartsWith(Volume, StringComparison.Ordinal) && path.EndsWith("moldau.journal-1", StringComparison.Ordinal);

    private static async Task<SimulatedNode> CutPowerAsync(FaultScenario run, int id)
    {
        await run.UnderLoadAsync();
        await run.Cluster.KillAsync(id);
        run.Cluster[id].Host.Disk.PowerCut();
        return run.Cluster[id];
    }

    private static Task UntilRepairedAsync(FaultScenario run, int id) =>
        run.Cluster.UntilAsync(() => run.Cluster.DamageOf(id) is [var first, ..] ? $"{first.Path} is not repaired" : null);
}

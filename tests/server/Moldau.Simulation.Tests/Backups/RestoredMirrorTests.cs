using Moldau.Client.Admin;
using Moldau.Metadata.Control;
using Moldau.Mirroring;
using Moldau.Restore;
using Moldau.Simulation.Tests.Mirrors;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Runs step 5 of the restore in docs/runbooks/backups.md with a real mirror, and then writes and reads.</summary>
[Trait("category", "full")]
public sealed class RestoredMirrorTests
{
    private const string Mirror = "prod";

    [Fact]
    public void A_restored_mirror_copies_its_topic_again_once_that_is_deleted() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster source = await SavedCluster.StartWithoutStoreAsync(world, "source");
                await source.CreateAsync("lines", 1);
                await source.ProduceAsync("lines", 0, 3);
                SavedCluster lost = await SavedCluster.StartAsync(world, store, 1);
                var definition = new MirrorDefinition(Mirror, source.Servers[0], ["lines"]);
                await (await RunMirrorsAsync(lost)).CreateAsync(definition, isDryRun: false, default);
                await CopiedAsync(lost, 3);
                await lost.SavedAsync();
                await lost.LoseAsync();

                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, TakeOver);
                MirrorAdmin mirrors = await RunMirrorsAsync(restored);
                await source.ProduceAsync("lines", 3, 2);
                while ((await mirrors.DescribeAsync(Mirror, default)).NotCopied.All(static each => !each.IsProblem))
                    await restored.PauseAsync(TimeSpan.FromSeconds(1));
                await AssertWritableAsync(restored, Enumerable.Range(0, 3));
                await restored.RestartClientAsync();

                await restored.Client.Admin.Topics.DeleteAsync(["lines"]);

                await source.ProduceAsync("lines", 5, 2);
                await CopiedAsync(restored, 7);
                Assert.Equal(Enumerable.Range(0, 7), await NumbersAsync(restored));
                await source.ProduceAsync("lines", 7, 2);
                await CopiedAsync(restored, 9);
                Assert.Equal(Enumerable.Range(0, 9), await NumbersAsync(restored));
            }
        );

    private static RestoreOptions TakeOver(RestoreOptions options) => options with { TakesOver = true };

    // A node gets the service at its start.
    private static async Task<MirrorAdmin> RunMirrorsAsync(SavedCluster cluster)
    {
        await cluster.Nodes[0].StopForGoodAsync();
        SimulatedMirrors.AddTo(cluster.Nodes[0]);
        await cluster.StartAgainAsync(cluster.Nodes[0]);
        return new MirrorAdmin(cluster.Client);
    }

    // No client asks for the topic before the mirror has created it, since that could create an ordinary one.
    private static async Task CopiedAsync(SavedCluster cluster, long end)
    {
        await cluster.UntilAsync(() =>
            cluster.Images.Any(static image => image.Topics.Find("lines") is not null && MirrorRules.IsReadOnly(image, "lines"))
        );
        while (await cluster.OffsetAsync("lines", 0, OffsetSpec.Latest) < end)
            await cluster.PauseAsync(TimeSpan.FromMilliseconds(200));
    }
}

using Moldau.Client.Admin;
using Moldau.Simulation.Tests.Nodes;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.VolumeScenario;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>A volume that returns after its partition has gone on from the backup costs no records of either history.</summary>
[Trait("category", "full")]
public sealed class ReturnedVolumeTests
{
    [Fact]
    public void Volumes_that_return_in_any_order_lose_no_acknowledged_record() =>
        Assert.Empty(
            Seeds
                .PlayAll(NodeTests.FirstSeed, Math.Max(4, NodeTests.SeedCount / 20), static seed => VolumeScenario.Play(seed))
                .Select(static each => $"{each.Value.Message}: {Replay.Command(each.Key, "volumes")}")
        );

    [Fact]
    public void A_follower_keeps_the_records_that_the_backup_lacked_also_if_it_restarts_before_it_reaches_a_leader() =>
        Play(
            static async (volumes, _) =>
            {
                await volumes.UnmountAsync(2);
                await volumes.GoOnAsync();
                (SavedCluster cluster, SimulatedNode follower, SimulatedNode leader) = (
                    volumes.Cluster,
                    volumes.Replicas[0],
                    volumes.Replicas[1]
                );
                await follower.StopForGoodAsync();
                await leader.StopForGoodAsync();
                Mount(follower);
                await cluster.StartAgainAsync(follower);
                await cluster.PauseAsync(SavedCluster.Age);
                await follower.RestartAsync();
                await cluster.StartAgainAsync(leader);
                await cluster.PauseAsync(2 * SavedCluster.Age);

                Assert.Equal([.. Saved, .. Interim], await NumbersAsync(cluster));
                Assert.Equal(Unsaved, StrayNumbers(follower));
            }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Volumes_that_all_return_at_once_do_not_replace_the_records_that_were_written_meanwhile(int replicas) =>
        Play(
            async (volumes, _) =>
            {
                await volumes.UnmountAsync(replicas);
                await volumes.GoOnAsync();
                await MountAllAsync(volumes);

                Assert.Equal([.. Saved, .. Interim], await NumbersAsync(volumes.Cluster));
                await volumes.Cluster.PauseAsync(SavedCluster.Age);
                Assert.All(volumes.Replicas, static node => Assert.Superset(Unsaved.ToHashSet(), StrayNumbers(node)));
            }
        );

    [Fact]
    public void A_volume_that_has_all_saved_records_goes_on_with_its_own_once_the_store_has_answered() =>
        Play(
            static async (volumes, store) =>
            {
                await volumes.UnmountAsync(1);
                await volumes.Cluster.SavedAsync();
                store.IsDown = true;
                await MountAllAsync(volumes);
                Task<long> end = volumes.Cluster.OffsetAsync("lines", 0, OffsetSpec.Latest);
                await volumes.Cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.False(end.IsCompleted);
                store.IsDown = false;

                Assert.Equal(40, await end);
                Assert.Equal([.. Saved, .. Unsaved], await NumbersAsync(volumes.Cluster));
                Assert.Empty(StrayNumbers(volumes.Replicas[0]));
            }
        );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Tiered_records_stay_if_the_empty_brokers_also_had_the_metadata_of_the_tier(int replicas) =>
        Play(
            async (volumes, _) =>
            {
                await volumes.UnmountAsync(replicas, isTiered: true, losesTierMetadata: true);
                await volumes.Cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal(Saved, await NumbersAsync(volumes.Cluster));
                await volumes.GoOnAsync();
                await MountAllAsync(volumes);

                Assert.Equal([.. Saved, .. Interim], await NumbersAsync(volumes.Cluster));
            }
        );

    private static void Play(Func<VolumeScenario, SimulatedObjectStore, Task> test) =>
        BackupTests.Play((world, store) => test(new VolumeScenario(world, store), store));

    private static async Task MountAllAsync(VolumeScenario volumes)
    {
        foreach (SimulatedNode node in volumes.Replicas)
        {
            await node.StopForGoodAsync();
            Mount(node);
        }

        await Task.WhenAll(volumes.Replicas.Select(volumes.Cluster.StartAgainAsync));
    }
}

using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>A tiered partition on a healthy broker keeps its segments when the replicas of <c>__remote_log_metadata</c> are empty.</summary>
[Trait("category", "full")]
public sealed class LostTierMetadataTests
{
    private const string RareRounds = "moldau.backup.age.ms=3600000";

    private static readonly int[] Numbers = [.. Enumerable.Range(0, 40)];

    [Fact]
    public void Segments_that_were_tiered_after_the_last_round_are_found_again() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 5, RareRounds);
                await TierAndUnmountAsync(cluster);
                await cluster.StartAgainAsync(cluster.Nodes[4]);
                await cluster.PauseAsync(5 * SavedCluster.Age);

                Assert.Equal(Numbers, await NumbersAsync(cluster));
            }
        );

    [Fact]
    public void An_empty_mount_point_of_the_store_does_not_pass_for_their_loss() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 5, RareRounds);
                await TierAndUnmountAsync(cluster);
                Dictionary<string, byte[]>? hidden = null;
                store.BeforeRequest = request =>
                {
                    if (hidden is not null || !request.Key.StartsWith(OwnObjects.BackupReleased + "lines-", StringComparison.Ordinal))
                        return Task.CompletedTask;
                    hidden = store.Memory.Keys.ToDictionary(static key => key, key => store.Memory.Find(key)!);
                    return store.Inner.DeleteAsync([.. hidden.Keys], default);
                };

                await cluster.StartAgainAsync(cluster.Nodes[4]);
                await cluster.UntilAsync(() => hidden is not null);
                await cluster.PauseAsync(SavedCluster.Age);
                foreach ((string key, byte[] content) in hidden!)
                    await store.Inner.PutAsync(key, content, default);
                await cluster.PauseAsync(5 * SavedCluster.Age);

                Assert.Equal(Numbers, await NumbersAsync(cluster));
            }
        );

    [Fact]
    public void The_empty_replicas_are_not_elected_while_a_leader_could_not_find_its_segments() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 6);
                (SimulatedNode leader, SimulatedNode[] empty) = (cluster.Nodes[3], [.. cluster.Nodes.Skip(4)]);
                await leader.StopForGoodAsync();
                leader.Properties["moldau.backup.enable"] = "false";
                await cluster.StartAgainAsync(leader);
                await TierAndUnmountAsync(cluster);
                await Task.WhenAll(empty.Select(cluster.StartAgainAsync));
                await cluster.PauseAsync(5 * SavedCluster.Age);

                Assert.False(leader.Running!.Context.Metadata.Image.Topics.Find(TopicNames.RemoteLogMetadata)!.Partition(0)!.HasLeader);
            }
        );

    // The partition is on broker 4, and the metadata are on the brokers after it.
    private static async Task TierAndUnmountAsync(SavedCluster cluster)
    {
        int[] replicas = [.. Enumerable.Range(5, cluster.Nodes.Count - 4)];
        await cluster.CreateOnAsync(TopicNames.RemoteLogMetadata, replicas, "min.insync.replicas=1", "retention.ms=-1");
        await cluster.CreateOnAsync("lines", [4], SavedCluster.Tiered);
        await cluster.ProduceAsync("lines", 0, Numbers.Length);
        await cluster.UntilAsync(() => !cluster.Nodes[3].Host.Disk.FileExists($"{SavedCluster.Data}/lines-0/{0:D20}.log"));
        await cluster.PauseAsync(SavedCluster.Age);
        foreach (SimulatedNode node in cluster.Nodes.Skip(4))
        {
            await node.StopForGoodAsync();
            VolumeScenario.Unmount(node);
        }
    }
}

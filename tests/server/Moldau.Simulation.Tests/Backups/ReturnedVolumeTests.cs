using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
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
                await volumes.StartAsync(2);
                await volumes.UnmountAsync();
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
                await volumes.StartAsync(replicas);
                await volumes.UnmountAsync();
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
                await volumes.StartAsync(1);
                await volumes.UnmountAsync();
                await volumes.Cluster.SavedAsync();
                store.IsDown = true;
                await MountAllAsync(volumes);
                Task<long> end = volumes.Cluster.OffsetAsync("lines", 0, OffsetSpec.Latest);
                await volumes.Cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.False(end.IsCompleted);
                store.IsDown = false;

                Assert.Equal(40, await end);
                await AssertWritableAsync(volumes.Cluster, [.. Saved, .. Unsaved]);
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
                await volumes.StartAsync(replicas, SavedCluster.Tiered, hasTierMetadata: true);
                await volumes.UnmountAsync();
                await volumes.Cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal(Saved, await NumbersAsync(volumes.Cluster));
                await volumes.GoOnAsync();
                await MountAllAsync(volumes);

                Assert.Equal([.. Saved, .. Interim], await NumbersAsync(volumes.Cluster));
            }
        );

    [Fact]
    public void An_outdated_leader_names_the_offsets_that_only_its_old_log_has() =>
        BackupTests.Play(
            static async (world, store) =>
            {
                List<string> lines = [];
                world.Trace.Lines = lines.Add;
                var volumes = new VolumeScenario(world, store);
                await volumes.StartAsync(1);
                await volumes.UnmountAsync();
                await volumes.GoOnAsync();
                await MountAllAsync(volumes);
                await volumes.Cluster.PauseAsync(SavedCluster.Age);

                string line = Assert.Single(lines, static each => each.Contains("come back with a volume, and", StringComparison.Ordinal));
                Assert.Contains("The offsets 30 to 39 of lines-0", line, StringComparison.Ordinal);
            }
        );

    [Theory]
    [InlineData(0)]
    [InlineData(150)]
    public void A_last_round_says_so_if_a_slow_disk_keeps_it_from_saving_everything(int delayMs) =>
        BackupTests.Play(
            async (world, store) =>
            {
                const int Partitions = 60;
                int warnings = 0;
                world.Trace.Lines = line => warnings += line.Contains("has not saved all records", StringComparison.Ordinal) ? 1 : 0;
                world.Weather.FlushMax = TimeSpan.FromMilliseconds(1);
                SavedCluster cluster = await SavedCluster.StartAsync(
                    world,
                    store,
                    1,
                    "moldau.backup.age.ms=60000",
                    "moldau.durability=pagecache"
                );
                await cluster.CreateAsync("lines", Partitions);
                await cluster.SavedAsync();
                foreach (int partition in Enumerable.Range(0, Partitions))
                    await cluster.ProduceAsync("lines", 0, 1, partition);

                cluster.Nodes[0].Host.DiskDelay = TimeSpan.FromMilliseconds(delayMs);
                await cluster.Nodes[0].StopForGoodAsync();

                int saved = (await SavedCluster.VerifyAsync(store.Memory)).Logs.Values.Count(static each => each.Log.EndOffset == 1);
                Assert.Equal(delayMs == 0 ? (true, 0) : (false, 1), (saved == Partitions, warnings));
            }
        );

    [Fact]
    public void A_broker_that_stops_while_the_store_is_down_says_that_it_has_unsaved_records() =>
        BackupTests.Play(
            static async (world, store) =>
            {
                List<string> lines = [];
                world.Trace.Lines = lines.Add;
                var volumes = new VolumeScenario(world, store);
                await volumes.StartAsync(1);
                await volumes.UnmountAsync();

                string line = Assert.Single(lines, static each => each.Contains("has not saved all records", StringComparison.Ordinal));
                Assert.Contains("of 1 partitions, such as lines-0", line, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_volume_that_was_trimmed_beyond_the_backup_does_not_replace_it() =>
        Play(
            static async (volumes, _) =>
            {
                await volumes.StartAsync(1);
                await volumes.UnmountAsync(() => TrimAsync(volumes.Cluster, 36));
                await volumes.GoOnAsync();
                await MountAllAsync(volumes);

                Assert.Equal([.. Saved, .. Interim], await NumbersAsync(volumes.Cluster));
            }
        );

    [Fact]
    public void A_volume_does_not_bring_back_what_was_trimmed_meanwhile() =>
        Play(
            static async (volumes, _) =>
            {
                await volumes.StartAsync(1);
                await volumes.UnmountAsync();
                await TrimAsync(volumes.Cluster, 20);
                await volumes.Cluster.SavedAsync();
                await MountAllAsync(volumes);

                Assert.Equal(Saved[20..], await NumbersAsync(volumes.Cluster));
                Assert.Superset(Unsaved.ToHashSet(), StrayNumbers(volumes.Replicas[0]));
            }
        );

    [Fact]
    public void A_follower_gets_the_saved_values_back_that_it_had_compacted_away() =>
        Play(
            static async (volumes, _) =>
            {
                await volumes.StartAsync(2, SavedCluster.Compacted);
                SavedCluster cluster = volumes.Cluster;
                await volumes.UnmountAsync(async () =>
                {
                    await using Producer producer = cluster.NewProducer();
                    for (int i = 0; i < 20; i++)
                        await producer.ProduceAsync(SavedCluster.RecordOf("lines", 0, $"k{i % 5}", $"{1000 + i}"));
                    await cluster.PauseAsync(2 * SavedCluster.Age);
                });
                await volumes.GoOnAsync();
                foreach (SimulatedNode node in volumes.Replicas)
                {
                    await node.StopForGoodAsync();
                    Mount(node);
                    await cluster.StartAgainAsync(node);
                    await cluster.PauseAsync(2 * SavedCluster.Age);
                }

                Assert.Equal([.. Saved, .. Interim], await NumbersAsync(cluster));
            }
        );

    [Fact]
    public void A_log_whose_mark_cannot_be_written_keeps_the_retention_of_its_topic() =>
        BackupTests.Play(
            static async (world, _) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(
                    world,
                    null!,
                    4,
                    "moldau.backup.enable=false",
                    "log.retention.ms=1000"
                );
                SimulatedNode node = cluster.Nodes[3];
                await cluster.CreateOnAsync("lines", [4], "retention.ms=-1");
                await cluster.ProduceAsync("lines", 0, Saved.Length);
                await node.StopForGoodAsync();
                Unmount(node);
                await cluster.StartAgainAsync(node);
                await cluster.OffsetAsync("lines", 0, OffsetSpec.Latest);
                await node.StopForGoodAsync();
                Mount(node);

                node.Host.Disk.Faults.Rule = static each =>
                    each.Kind == DiskOperationKind.Create && each.Path.Contains("moldau.returned.", StringComparison.Ordinal)
                        ? DiskFailure.Full
                        : null;
                Task starting = cluster.StartAgainAsync(node);
                await cluster.PauseAsync(4 * SavedCluster.Age);
                node.Host.Disk.Faults.Clear();
                await starting;

                Assert.Equal(Saved, await NumbersAsync(cluster));
            }
        );

    [Fact]
    public void A_replica_that_restarts_on_its_full_disk_has_not_returned_and_can_lead() =>
        Play(
            static async (volumes, _) =>
            {
                await volumes.StartAsync(2, ["unclean.leader.election.enable=true"]);
                (SavedCluster cluster, SimulatedNode full) = (volumes.Cluster, volumes.Replicas[1]);
                SimulatedDisk disk = full.Host.Disk;
                using (IFile ballast = disk.Open("/ballast", FileOpen.CreateEmpty))
                    ballast.Write(0, new byte[40 << 20]);
                // Half of its reserve is left.
                disk.CapacityBytes = 1L << 40;
                disk.CapacityBytes += (200 << 10) - disk.FreeBytes("/");
                await cluster.PauseAsync(TimeSpan.FromSeconds(40));
                await volumes.GoOnAsync();
                await full.StopForGoodAsync();
                await cluster.StartAgainAsync(full);
                await volumes.Replicas[0].StopForGoodAsync();

                Assert.Equal(Saved, await NumbersAsync(cluster));
                Assert.Empty(StrayNumbers(full));
            }
        );

    private static Task TrimAsync(SavedCluster cluster, long before) =>
        cluster.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("lines", 0)] = before });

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

using Moldau.Broker.Backups;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Recovery.Refills;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>An empty cluster, an empty replica and a broker without the secret do not replace what the backup has.</summary>
[Trait("category", "full")]
public sealed class EmptyNodeTests
{
    [Fact]
    public void A_cluster_that_is_formatted_with_its_old_id_does_not_start_however_often_it_tries() =>
        Play(
            static async (world, store) =>
            {
                int refusals = 0;
                world.Trace.Lines = line =>
                    refusals +=
                        line.Contains("gives up", StringComparison.Ordinal)
                        && line.Contains("'moldau restore --from", StringComparison.Ordinal)
                            ? 1
                            : 0;
                string clusterId = await LoseSavedAsync(world, store);
                string[] before = [.. store.Memory.Keys];
                SavedCluster cluster = await SavedCluster.FormatAsync(world, store, clusterId);
                // Each attempt adds records to the new metadata log, which overtakes the saved one.
                await cluster.UntilAsync(() => refusals == 10 || cluster.Nodes[0].IsServing);
                Assert.Equal(10, refusals);
                Assert.Equal(before, store.Memory.Keys);
            }
        );

    [Fact]
    public void Such_a_cluster_saves_nothing_if_it_has_started_while_the_store_was_down() =>
        Play(
            static async (world, store) =>
            {
                string clusterId = await LoseSavedAsync(world, store);
                string[] before = [.. store.Memory.Keys];
                store.IsDown = true;
                SavedCluster cluster = await SavedCluster.FormatAsync(world, store, clusterId);
                await cluster.Nodes[0].ServingAsync();
                await cluster.CreateAsync("wide", 40);
                store.IsDown = false;
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal(before, store.Memory.Keys);
                Assert.Contains("'moldau restore --from", cluster.Backup.Report().Failure, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_node_that_has_deleted_its_only_topic_just_before_a_crash_starts() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                store.IsDown = true;
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.LoseAsync();
                store.IsDown = false;
                await cluster.StartAgainAsync(cluster.Nodes[0]);
                await cluster.SavedAsync();
                Assert.Empty(cluster.Backup.State.Metadata!.LiveTopics);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_only_replica_whose_disk_was_replaced_is_filled_from_the_backup(bool isTiered) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(
                    world,
                    store,
                    3,
                    "rlmm.config.remote.log.metadata.topic.replication.factor=3"
                );
                SimulatedNode leader = cluster.Nodes[2];
                await cluster.CreateOnAsync("lines", [3], isTiered ? SavedCluster.Tiered : []);
                await cluster.ProduceAsync("lines", 0, 60);
                await cluster.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("lines", 0)] = 10 });
                await cluster.PauseAsync(SavedCluster.Age);
                await leader.StopForGoodAsync();
                leader.Host.Disk.DeleteDirectory(SavedCluster.Data);
                await cluster.StartAgainAsync(leader);
                await cluster.ProduceAsync("lines", 60, 5);
                Assert.Equal(Enumerable.Range(10, 55), await NumbersAsync(cluster));
                await cluster.SavedAsync();
                Assert.Equal(Enumerable.Range(10, 55), await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1)));
            }
        );

    [Fact]
    public void The_backup_of_a_partition_with_an_empty_leader_stays_until_its_loss_is_accepted() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 4, LongWindow);
                SimulatedNode leader = cluster.Nodes[3];
                await cluster.CreateOnAsync("lines", [3, 4], "unclean.leader.election.enable=true");
                await leader.StopForGoodAsync();
                await cluster.ProduceAsync("lines", 0, 40);
                await cluster.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("lines", 0)] = 10 });
                long beforeMs = await cluster.PointAsync();
                await cluster.Nodes[2].StopForGoodAsync();
                // Without the backup it is not filled.
                leader.Properties["moldau.backup.enable"] = "false";
                await cluster.StartAgainAsync(leader);
                // The new log grows beyond the saved one, and the decision outlives a restart and two sweeps.
                await cluster.ProduceAsync("lines", 100, 50);
                leader.Properties["moldau.backup.enable"] = "true";
                await leader.RestartAsync();
                await cluster.PauseAsync(TwoSweeps);
                Assert.Equal(Enumerable.Range(10, 30), await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "held", 1)));
                NodeBackup backup = leader.Running!.Part<BackupPart>().Backup;
                Assert.Equal([new HeldBackup("lines", 0, 10, 40)], backup.Report().Held);
                Assert.True(backup.Report().IsBehind);

                backup.GiveUp(new GapOrder("lines", 0, 10, 39));
                Assert.Single(backup.Report().Held);
                backup.GiveUp(new GapOrder("lines", 0, 10, 40));
                await cluster.SavedAsync();
                Assert.Equal(Enumerable.Range(100, 50), await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1)));
                // The old history stays restorable.
                await cluster.PauseAsync(TwoSweeps);
                SavedCluster earlier = await SavedCluster.RestoreAsync(world, store, "earlier", 1, options =>
                    options with
                    {
                        AtMs = beforeMs,
                    }
                );
                Assert.Equal(Enumerable.Range(10, 30), await NumbersAsync(earlier));
            }
        );

    [Fact]
    public void The_lost_folder_of_an_only_replica_is_filled_from_the_backup() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 40);
                await cluster.Nodes[0].StopForGoodAsync();
                cluster.Nodes[0].MayBeDamaged = true;
                cluster.Nodes[0].Host.Disk.DeleteDirectory($"{SavedCluster.Data}/lines-0");
                await cluster.StartAgainAsync(cluster.Nodes[0]);
                await cluster.PauseAsync(4 * SavedCluster.Age);

                Assert.Empty(cluster.Nodes[0].Running!.Context.Damage.Open);
                Assert.Equal(Enumerable.Range(0, 40), await NumbersAsync(cluster));
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_empty_replica_that_wins_an_unclean_election_is_filled_from_the_backup_also_after_a_crash(bool isTiered) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 4);
                SimulatedNode empty = cluster.Nodes[3];
                await cluster.CreateOnAsync(
                    "lines",
                    [3, 4],
                    [.. isTiered ? SavedCluster.Tiered : [], "unclean.leader.election.enable=true"]
                );
                await empty.StopForGoodAsync();
                await cluster.ProduceAsync("lines", 0, 60);
                await cluster.PauseAsync(SavedCluster.Age);
                await cluster.Nodes[2].StopForGoodAsync();
                store.BeforeRequest = request =>
                {
                    if (request.Kind == StoreRequestKind.Read && empty.Host.Process?.Context == SynchronizationContext.Current)
                    {
                        store.BeforeRequest = null;
                        _ = world.Driver.Scheduler.Start("crash", () => CrashAsync(empty));
                    }

                    return Task.CompletedTask;
                };
                await cluster.StartAgainAsync(empty);
                await cluster.ProduceAsync("lines", 60, 5);
                Assert.Null(store.BeforeRequest);
                await cluster.StartAgainAsync(cluster.Nodes[2]);
                await cluster.SavedAsync();
                Assert.Equal(Enumerable.Range(0, 65), await NumbersAsync(cluster));
                Assert.Equal(Enumerable.Range(0, 65), await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1)));
            }
        );

    [Fact]
    public void A_partition_whose_replicas_have_all_returned_empty_is_filled_without_a_command() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await StopReplicasAsync(world, store);
                foreach (SimulatedNode node in cluster.Nodes.Skip(3))
                    node.Host.Disk.DeleteDirectory(SavedCluster.Data);

                await Task.WhenAll(cluster.Nodes.Skip(3).Select(cluster.StartAgainAsync));
                await cluster.ProduceAsync("lines", 30, 5);

                Assert.Equal(Enumerable.Range(0, 35), await NumbersAsync(cluster));
            }
        );

    [Fact]
    public void Only_the_operator_elects_empty_replicas_if_the_backup_has_never_caught_up() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await StopReplicasAsync(world, store);
                foreach (
                    string key in store
                        .Memory.Keys.Where(static each => each.StartsWith(OwnObjects.BackupRounds, StringComparison.Ordinal))
                        .ToArray()
                )
                {
                    BackupRound round = BackupCodec.DecodeRound(key, store.Memory.Find(key)!);
                    round = round with
                    {
                        Logs = [.. round.Logs.Select(static log => log with { Status = SavedLogStatus.Behind, SavedAtMs = 0 })],
                    };
                    await store.Inner.PutAsync(key, BackupCodec.Encode(round), default);
                }

                foreach (SimulatedNode node in cluster.Nodes.Skip(3))
                    node.Host.Disk.DeleteDirectory(SavedCluster.Data);
                await Task.WhenAll(cluster.Nodes.Skip(3).Select(cluster.StartAgainAsync));
                await cluster.PauseAsync(5 * SavedCluster.Age);

                Assert.All(cluster.Nodes.Skip(3), static node => Assert.Equal(new SavedReplica("lines", 0, 0, 0, 30, 0), Leaderless(node)));

                await ManagedClient.AskAsync(world.Driver, () => cluster.Client.Admin.Replicas.ElectLeadersAsync(ElectionType.Unclean));

                await AssertWritableAsync(cluster, Enumerable.Range(0, 30));
            }
        );

    [Fact]
    public void Empty_replicas_are_not_elected_if_one_has_stopped_while_another_was_asked() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await StopReplicasAsync(world, store, 3);
                (SimulatedNode asking, SimulatedNode stopping, SimulatedNode slow) = (cluster.Nodes[3], cluster.Nodes[4], cluster.Nodes[5]);
                foreach (SimulatedNode node in cluster.Nodes.Skip(3))
                    node.Host.Disk.DeleteDirectory(SavedCluster.Data);
                world.Network.Block(asking.Host, slow.Host);
                await Task.WhenAll(cluster.StartAgainAsync(asking), cluster.StartAgainAsync(stopping));
                await cluster.PauseAsync(SavedCluster.Age);
                await cluster.StartAgainAsync(slow);
                await cluster.PauseAsync(SavedCluster.Age);

                // Its operator may be about to mount its volume.
                await stopping.StopForGoodAsync();
                world.Network.Heal();
                await cluster.PauseAsync(5 * SavedCluster.Age);

                Assert.Equal(0, Leaderless(asking).EndOffset);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_empty_replica_is_not_elected_while_another_is_offline_or_has_records(bool isOffline) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await StopReplicasAsync(world, store);
                // The last leader has the only replica in sync.
                SimulatedNode empty = cluster.Nodes[isOffline ? 3 : 4];
                empty.Host.Disk.DeleteDirectory(SavedCluster.Data);

                await Task.WhenAll(cluster.Nodes.Skip(3).Take(isOffline ? 1 : 2).Select(cluster.StartAgainAsync));
                await cluster.PauseAsync(5 * SavedCluster.Age);

                SavedReplica replica = Leaderless(empty);
                Assert.Equal((0, 0, 30), (replica.EndOffset, replica.SavedFrom, replica.SavedTo));
            }
        );

    [Fact]
    public void A_broker_without_the_secret_carries_the_encrypted_users_on_until_it_has_it_again() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, $"moldau.backup.secret={SavedCluster.Secret}");
                await cluster.Client.Admin.ScramUsers.SetAsync("carol", "her password");
                await cluster.Nodes[0].StopForGoodAsync();
                cluster.Nodes[0].Properties.Remove("moldau.backup.secret");
                await cluster.StartAgainAsync(cluster.Nodes[0]);
                await cluster.CreateAsync("later", 1);
                await cluster.Client.Admin.ScramUsers.SetAsync("dave", "his password");
                await cluster.SavedAsync();
                Assert.True(cluster.Backup.Report().CarriesSecrets);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, static options =>
                    options with
                    {
                        Secret = SavedCluster.Secret,
                    }
                );
                Assert.Equal("carol", (await restored.Client.Admin.ScramUsers.ListAsync()).Single().User);
                Assert.Contains("had 2 in the end", restored.Report.Warnings.Single(), StringComparison.Ordinal);

                cluster.Nodes[0].Properties["moldau.backup.secret"] = SavedCluster.Secret;
                await cluster.Nodes[0].RestartAsync();
                await cluster.CreateAsync("lines", 1);
                await cluster.SavedAsync();

                Assert.False(cluster.Backup.Report().CarriesSecrets);
                SavedCluster again = await SavedCluster.RestoreAsync(world, store, "again", 1, static options =>
                    options with
                    {
                        Secret = SavedCluster.Secret,
                    }
                );
                Assert.Equal(["carol", "dave"], (await again.Client.Admin.ScramUsers.ListAsync()).Select(static each => each.User).Order());
                await AssertWritableAsync(again, []);
            }
        );

    [Fact]
    public void The_users_survive_a_take_over_without_the_secret_and_a_start_with_it() =>
        Play(
            static async (world, store) =>
            {
                const string WithSecret = $"moldau.backup.secret={SavedCluster.Secret}";
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, WithSecret);
                await cluster.Client.Admin.ScramUsers.SetAsync("carol", "her password");
                await cluster.SavedAsync();
                await cluster.LoseAsync();
                SavedCluster second = await SavedCluster.RestoreAsync(
                    world,
                    store,
                    "second",
                    1,
                    static options => options with { TakesOver = true },
                    more: WithSecret
                );
                await second.Client.Admin.ScramUsers.SetAsync("dave", "his password");
                await second.PauseAsync(TwoSweeps);
                SavedCluster third = await SavedCluster.RestoreAsync(world, store, "third", 1, static options =>
                    options with
                    {
                        Secret = SavedCluster.Secret,
                    }
                );
                Assert.Equal(["carol", "dave"], (await third.Client.Admin.ScramUsers.ListAsync()).Select(static each => each.User).Order());
                Assert.Contains("before a take-over", third.Report.Warnings.Single(), StringComparison.Ordinal);
                await third.CreateAsync("lines", 1);
                await AssertWritableAsync(third, []);
            }
        );

    // Saves a partition on the brokers from 4 on, and stops them in the order of their ids.
    private static async Task<SavedCluster> StopReplicasAsync(SimulatedWorld world, SimulatedObjectStore store, int replicas = 2)
    {
        SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3 + replicas);
        await cluster.CreateOnAsync("lines", [.. Enumerable.Range(4, replicas)], "min.insync.replicas=1");
        await cluster.ProduceAsync("lines", 0, 30);
        await cluster.SavedAsync();
        foreach (SimulatedNode node in cluster.Nodes.Skip(3))
            await node.StopForGoodAsync();
        return cluster;
    }

    private static SavedReplica Leaderless(SimulatedNode node) =>
        Assert.Single(node.Running!.Part<BackupPart>().Refills.Report(Uuid.Zero).Leaderless);

    private static async Task<string> LoseSavedAsync(SimulatedWorld world, SimulatedObjectStore store)
    {
        await (await SavedLinesAsync(world, store, 5)).Nodes[0].StopForGoodAsync();
        return (await SavedCluster.VerifyAsync(store.Memory)).Metadata!.ClusterId;
    }
}

using Moldau.Broker.Quorum.Formatting;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Rewinds;
using Moldau.Storage;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Runs what docs/reference/recovery.md, the log and the doctor advise for lost nodes, disks and folders.</summary>
[Trait("category", "full")]
public sealed class LostDiskRemedyTests
{
    private const string Second = "/second",
        TwoDirectories = $"log.dirs={SavedCluster.Data},{Second}";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_of_a_static_quorum_is_replaced_with_an_empty_one(bool isFormatted) =>
        Play(async incident =>
        {
            await incident.BeginAsync(3, [3, 1, 2]);
            incident.Kill(3);
            incident.Delete(3);

            if (isFormatted)
                await incident.FormatAsync(3, incident.ClusterIdOf(1), static options => options with { HasConfiguredVoters = true });
            await incident.StartAsync(3);

            await AssertLeadsAgainAsync(incident, 3);
        });

    [Fact]
    public void A_node_of_a_dynamic_quorum_is_replaced_with_an_empty_one() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1]);
            string clusterId = incident.ClusterIdOf(1);
            await MakeDynamicAsync(incident, clusterId);
            await incident.Cluster.CreateOnAsync(Lines.Topic, [3, 1, 2]);
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 30);
            incident.Kill(3);
            incident.Delete(3);
            await incident.Cluster.UntilAsync(() => !incident.Partition.Isr.Contains(3));

            QuorumAdmin quorum = incident.Cluster.Client.Admin.Quorum;
            await quorum.RemoveVoterAsync(3, new Uuid(3, 3));
            await incident.FormatAsync(3, clusterId, static options => options with { Quorum = InitialQuorum.NoInitialControllers });
            await incident.StartAsync(3);
            Uuid directory = MetaProperties.Read(incident[3].Host.Disk, SavedCluster.Data)!.DirectoryId!.Value;
            await quorum.AddVoterAsync(3, directory, [new("CONTROLLER", incident[3].Host.Name, SimulatedCluster.ControllerPort)]);

            await incident.UntilInSyncAsync();
            incident.Kill(1);
            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void A_lost_broker_is_drained_and_unregistered() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(4, [4, 1]);

            await LoseAndDrainAsync(incident, 4);
            await incident.Cluster.Client.Admin.Cluster.UnregisterBrokerAsync(4);

            await AssertLeadsAgainAsync(incident, 2);
        });

    [Fact]
    public void A_lost_voter_is_removed_from_a_dynamic_quorum_and_unregistered() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1]);
            await MakeDynamicAsync(incident, incident.ClusterIdOf(1));
            await incident.Cluster.CreateOnAsync(Lines.Topic, [3, 1]);
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 30);
            await LoseAndDrainAsync(incident, 3);

            await incident.Cluster.Client.Admin.Quorum.RemoveVoterAsync(3, new Uuid(3, 3));
            await UnregisterThirdVoterAsync(incident);

            await AssertLeadsAgainAsync(incident, 2);
        });

    [Fact]
    public void A_broker_takes_the_place_of_a_lost_voter_in_a_dynamic_quorum() =>
        Play(static async incident =>
        {
            const string Servers = "controller.quorum.bootstrap.servers";
            await incident.BeginAsync(4, [1]);
            string clusterId = incident.ClusterIdOf(1);
            incident.Kill(4);
            incident.Delete(4);
            await MakeDynamicAsync(incident, clusterId);
            incident[4].Properties.Remove("controller.quorum.voters");
            incident[4].Properties[Servers] = incident[1].Properties[Servers];
            await incident.FormatAsync(4, clusterId, static options => options with { IsController = false });
            await incident.StartAsync(4);
            await incident.Cluster.CreateOnAsync(Lines.Topic, [3, 1]);
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 30);
            await LoseAndDrainAsync(incident, 3);
            QuorumAdmin quorum = incident.Cluster.Client.Admin.Quorum;
            await quorum.RemoveVoterAsync(3, new Uuid(3, 3));
            await UnregisterThirdVoterAsync(incident);

            await incident.StopAsync(4);
            incident[4].Properties["process.roles"] = SimulatedCluster.Both;
            incident[4].Properties["listeners"] += $",CONTROLLER://{incident[4].Host.Name}:{SimulatedCluster.ControllerPort}";
            await incident.StartAsync(4);
            Uuid directory = MetaProperties.Read(incident[4].Host.Disk, SavedCluster.Data)!.DirectoryId!.Value;
            await quorum.AddVoterAsync(4, directory, [new("CONTROLLER", incident[4].Host.Name, SimulatedCluster.ControllerPort)]);

            await incident.UntilInSyncAsync();
            incident.Kill(2);
            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void A_lost_voter_is_removed_from_a_static_quorum_and_a_broker_takes_its_place() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(4, [3, 1]);
            await LoseAndDrainAsync(incident, 3);

            await ChangeVotersAsync(incident, [1, 2], restarted: [1, 2, 4]);
            await UnregisterThirdVoterAsync(incident);
            incident[4].Properties["process.roles"] = SimulatedCluster.Both;
            incident[4].Properties["listeners"] += $",CONTROLLER://{incident[4].Host.Name}:{SimulatedCluster.ControllerPort}";
            await ChangeVotersAsync(incident, [1, 2, 4], restarted: [1, 2, 4]);

            await incident.UntilInSyncAsync();
            incident.Kill(2);
            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failed_disk_is_repaired_or_replaced_and_the_node_restarted(bool isReplaced) =>
        Play(async incident =>
        {
            await incident.BeginAsync(3, [3, 1, 2], settings: [TwoDirectories, $"cordoned.log.dirs={SavedCluster.Data}"]);
            incident[3].Host.Disk.Faults.FailFlush(pathContains: Second);
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 5);
            await incident.UntilLoggedAsync($"Log directory {Second} is offline");

            await incident.StopAsync(3);
            if (isReplaced)
                incident.Delete(3, Second);
            await incident.StartAsync(3);

            await AssertLeadsAgainAsync(incident, 3, 35);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_data_disk_of_a_single_node_is_replaced_with_an_empty_one(bool hasBackup) =>
        Play(async incident =>
        {
            await BeginOnSecondDiskAsync(incident, hasBackup);
            incident.Delete(1, Second);

            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(hasBackup ? Numbers(0, 30) : [], hasBackup ? 30 : 0);
            Assert.True(incident.HasLogged(hasBackup ? "the directory of its only replica is gone" : "lines-0 begins empty"));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_readable_files_of_a_disk_are_copied_and_the_gaps_accepted(bool isLogReadable) =>
        Play(async incident =>
        {
            await BeginOnSecondDiskAsync(incident, hasBackup: false);
            if (!isLogReadable)
                incident.Delete(1, $"{Second}/lines-0");

            await incident.StartAsync(1);
            if (!isLogReadable)
            {
                Assert.Equal((0, 30), await incident.UntilLostAsync(1));
                await incident.AcceptGapAsync(1, 0, 30);
            }

            await incident.AssertGoesOnAsync(isLogReadable ? Numbers(0, 30) : [], 30);
        });

    [Fact]
    public void The_logs_of_a_disk_without_readable_properties_are_copied_into_a_formatted_one() =>
        Play(static async incident =>
        {
            await BeginOnSecondDiskAsync(incident, hasBackup: false);
            var readable = new DiskCopy(incident[1].Host.Disk);
            incident.Delete(1, Second);

            await incident.FormatAsync(1, incident.ClusterIdOf(1), static options =>
                options with
                {
                    Quorum = InitialQuorum.Standalone,
                    ControllerListener = "PLAINTEXT",
                    ControllerAddress = ("old1", Nodes.SimulatedNode.Port),
                    IgnoreFormatted = true,
                }
            );
            readable.PutBack($"{Second}/lines-0");
            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
            Assert.False(incident.HasLogged("Partition lines-0"));
        });

    [Fact]
    public void A_volume_that_returns_without_a_backup_reports_the_records_of_the_meantime() =>
        Play(static async incident =>
        {
            await BeginOnSecondDiskAsync(incident, hasBackup: false);
            var volume = new DiskCopy(incident[1].Host.Disk);
            incident.Delete(1, Second);
            await incident.StartAsync(1);
            await incident.Cluster.ProduceAsync(Lines.Topic, 100, 5);
            await incident.StopAsync(1);

            const string Kept = $"{Second}/lines-0.meantime-stray";
            incident[1].Host.Disk.Rename($"{Second}/lines-0", Kept);
            var meantime = new DiskCopy(incident[1].Host.Disk);
            volume.PutBack(Second);
            meantime.PutBack(Kept);
            await incident.StartAsync(1);

            Assert.True(incident.HasLogged("lines-0 continues at offset 30 with its earlier log in /second"));
            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
            Assert.Equal(Numbers(100, 5), VolumeScenario.StrayNumbers(incident[1], Second));
        });

    /// <summary>The snapshot is from the broker's last run, so that only the other replica shows what it lacks.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_last_leader_is_held_with_a_snapshot_that_ends_before_the_other_replica_begins(bool hasEpoch) =>
        Play(async incident =>
        {
            incident.Cluster = await SavedCluster.StartAsync(incident.World, null!, 4, "moldau.backup.enable=false");
            await incident.Cluster.CreateOnAsync(Lines.Topic, [1, 4], "min.insync.replicas=1");
            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(10));
            var empty = new DiskCopy(incident[4].Host.Disk);
            Assert.Equal(LeaderEpoch.None, incident.LogOf(4).LatestEpoch);
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 30);
            DiskCopy snapshot = hasEpoch ? new DiskCopy(incident[4].Host.Disk) : empty;
            await WriteAndTrimAsync(incident);
            await incident.StopAsync(1);
            await incident.Cluster.UntilAsync(() => incident.Partition.Isr is [4]);
            incident.Kill(4);
            incident.Delete(4);
            snapshot.PutBack(SavedCluster.Data);
            await incident.StartAsync(1);

            await incident.StartAsync(4);
            Assert.True(incident.HasLogged("has gone back in time"));
            await incident.StopAsync(4);
            await incident.ElectUncleanlyAsync();
            await incident.StartAsync(4);
            await incident.UntilInSyncAsync();

            await incident.AssertGoesOnAsync(Numbers(40, 10), 50);
        });

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(5, true)]
    public void The_winner_of_an_unclean_election_starts_beside_a_replica_that_begins_after_its_end(int records, bool isFollowed) =>
        Play(async incident =>
        {
            await incident.BeginAsync(5, [1, 4, 5]);
            await incident.StopAsync(4, 5);
            await WriteAndTrimAsync(incident);
            await incident.StopAsync(1);
            await incident.StartAsync(4);
            await incident.ElectUncleanlyAsync();
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, records);
            // The metadata then no longer show that the election was unclean.
            if (isFollowed)
            {
                await incident.StartAsync(5);
                await incident.Cluster.UntilAsync(() => incident.Partition.Isr.Contains(5));
                await incident.StopAsync(5);
            }

            incident.Kill(4);
            await incident.StartAsync(1);

            await incident.StartAsync(4);

            Assert.False(incident.HasLogged("has gone back in time"));
            await incident.AssertGoesOnAsync(Numbers(0, 30 + records), 30 + records);
        });

    [Fact]
    public void A_cluster_that_was_formatted_with_its_old_id_is_restored_as_its_message_says() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await incident.StopAsync(1);
            incident.Cluster = await SavedCluster.FormatAsync(incident.World, incident.Store, incident.ClusterIdOf(1));
            await incident.UntilLoggedAsync("'moldau restore --from");
            await incident.Cluster.LoseAsync();

            await TakeOverAsync(incident);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void The_copy_of_a_restored_cluster_is_detached() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await incident.Cluster.LoseAsync();
            await TakeOverAsync(incident);
            await incident.StopAsync(1);

            incident.Cluster = await SavedCluster.DetachAsync(incident.World, new DiskCopy(incident[1].Host.Disk));

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void The_copy_of_another_node_is_detached_if_the_first_has_lost_its_metadata() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1, 2, 3]);
            await incident.Cluster.PauseAsync(SavedCluster.Age);
            var other = new DiskCopy(incident[2].Host.Disk);
            await incident.StopAsync(1);
            incident.Delete(1, OperatedCluster.MetadataFolder);
            var detachment = new CopyDetachment(incident[1].Host.Disk, [incident[1].Directories], incident.World.Driver.Scheduler);
            BackupException refusal = Assert.Throws<BackupException>(() => detachment.Run(cluster: null, origin: null));
            Assert.EndsWith("or another node", refusal.Message, StringComparison.Ordinal);

            incident.Cluster = await SavedCluster.DetachAsync(incident.World, other);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    /// <summary>The leader epochs of a restored cluster are high for good, and tell nothing about a restore that is pending.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deleted_folder_keeps_its_offsets_until_the_gap_is_accepted_also_after_a_take_over(bool isTakenOver) =>
        Play(async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            if (isTakenOver)
            {
                await incident.StopAsync(1);
                await TakeOverAsync(incident);
            }

            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 70);
            await incident.Cluster.SavedAsync();
            incident.Store.IsDown = true;
            await incident.Cluster.ProduceAsync(Lines.Topic, 100, 50);
            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(6));
            incident.Kill(1);
            incident.Store.IsDown = false;
            incident.Delete(1, Folder);

            await incident.StartAsync(1);
            Assert.Equal((100, 150), await incident.UntilLostAsync(1));
            await incident.AcceptGapAsync(1, 100, 150);

            await incident.AssertGoesOnAsync(Numbers(0, 100), 150);
            Assert.False(incident.HasLogged("the backup is ahead of it") || incident.HasLogged("come back with a volume"));
        });

    [Fact]
    public void A_folder_that_is_deleted_after_a_crash_between_two_checkpoints_is_reported_as_a_loss() =>
        Play(async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await incident.Cluster.SavedAsync();
            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(6));
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 1);
            incident.Kill(1);
            incident.Delete(1, Folder);

            await incident.StartAsync(1);

            await incident.UntilLoggedAsync("before the crash may be used again");
            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_log_without_a_topic_id_is_given_one_or_renamed(bool isOwn) =>
        Play(async incident =>
        {
            await incident.BeginAsync(1, [1]);
            Uuid topicId = incident.Image.Topics.Find(Lines.Topic)!.Id;
            await incident.StopAsync(1);
            incident.DeleteTopicId(1);
            await incident.StartAsync(1);
            await incident.UntilLoggedAsync($"'topic_id: {topicId}'");

            await incident.StopAsync(1);
            if (isOwn)
                incident.Write(1, $"{Folder}/partition.metadata", $"version: 0\ntopic_id: {topicId}\n");
            else
                incident[1].Host.Disk.Rename(Folder, $"{Folder}.old-stray");
            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(isOwn ? Numbers(0, 30) : [], isOwn ? 30 : 0);
        });

    // Leaves the offsets 40 to 49.
    private static async Task WriteAndTrimAsync(Incident incident)
    {
        await incident.Cluster.ProduceAsync(Lines.Topic, 30, 20);
        await incident.Cluster.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Lines] = 40 });
    }

    // The partition is on that broker and on broker 1.
    private static async Task LoseAndDrainAsync(Incident incident, int broker)
    {
        incident.Kill(broker);
        await incident.Cluster.UntilAsync(() => incident.Partition.Leader == 1);
        await incident.Cluster.Client.Admin.Replicas.ReassignAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>?> { [Lines] = [2, 1] }
        );
        await incident.Cluster.UntilAsync(() => incident.Partition.Replicas is [2, 1]);
    }

    private static async Task ChangeVotersAsync(Incident incident, int[] voters, int[] restarted)
    {
        foreach (int id in restarted)
        {
            await incident.StopAsync(id);
            incident[id].Properties["controller.quorum.voters"] = string.Join(
                ',',
                voters.Select(voter => $"{voter}@{incident[voter].Host.Name}:{SimulatedCluster.ControllerPort}")
            );
            await incident.StartAsync(id);
            await incident.UntilInSyncAsync();
        }
    }

    private static async Task UnregisterThirdVoterAsync(Incident incident)
    {
        Assert.True(incident.Image.Cluster.Controllers.ContainsKey(3));
        await incident.Cluster.Client.Admin.Cluster.UnregisterBrokerAsync(3);
        await incident.Cluster.Client.Admin.Cluster.UnregisterControllerAsync(3);
        await incident.Cluster.UntilAsync(() => !incident.Image.Cluster.Controllers.ContainsKey(3));
        Assert.Null(incident.Image.Cluster.Broker(3));
        Assert.Equal([1, 2], (await incident.Cluster.Client.Admin.Quorum.DescribeAsync()).Voters.Select(static voter => voter.Id).Order());
    }

    private static async Task TakeOverAsync(Incident incident) =>
        incident.Cluster = await SavedCluster.RestoreAsync(incident.World, incident.Store, "new", 1, static options =>
            options with
            {
                TakesOver = true,
            }
        );

    // Leaves the node stopped.
    private static async Task BeginOnSecondDiskAsync(Incident incident, bool hasBackup)
    {
        await incident.BeginAsync(1, [1], hasBackup, TwoDirectories, $"cordoned.log.dirs={SavedCluster.Data}");
        await incident.StopAsync(1);
    }

    private static async Task AssertLeadsAgainAsync(Incident incident, int broker, int records = 30)
    {
        await incident.Cluster.PauseAsync(SavedCluster.Age);
        await incident.UntilInSyncAsync();
        await ManagedClient.AskAsync(incident.World.Driver, () =>
            incident.Cluster.Client.Admin.Replicas.ElectLeadersAsync(ElectionType.Preferred, [Lines])
        );
        await incident.Cluster.UntilAsync(() => incident.Partition.Leader == broker);
        await incident.AssertGoesOnAsync(Numbers(0, records), records);
    }

    // Begins again on the same machines.
    private static async Task MakeDynamicAsync(Incident incident, string clusterId)
    {
        InitialController[] voters =
        [
            .. Numbers(1, 3)
                .Select(id => new InitialController(
                    (BrokerId)id,
                    incident[id].Host.Name,
                    SimulatedCluster.ControllerPort,
                    new Uuid(id, id)
                )),
        ];
        Array.ForEach([1, 2, 3], incident.Kill);
        foreach (int id in Numbers(1, 3))
        {
            incident.Delete(id);
            incident[id].Properties.Remove("controller.quorum.voters");
            incident[id].Properties["controller.quorum.bootstrap.servers"] = string.Join(
                ',',
                incident.Cluster.Nodes.Take(3).Select(static node => $"{node.Host.Name}:{SimulatedCluster.ControllerPort}")
            );
            await incident.FormatAsync(id, clusterId, options =>
                options with
                {
                    Quorum = InitialQuorum.InitialControllers,
                    InitialControllers = voters,
                }
            );
        }

        await incident.StartAsync(1, 2, 3);
    }
}

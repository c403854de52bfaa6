using Moldau.Broker.Node.Parts;
using Moldau.Broker.Replication;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Rewinds;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Runs what docs/reference/recovery.md, the log and the doctor advise for empty replicas and returning volumes.</summary>
[Trait("category", "full")]
public sealed class EmptyReplicaRemedyTests
{
    [Fact]
    public void The_broker_with_the_records_is_started_and_leads() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5], hasBackup: true);
            await incident.StopAsync(4);
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 5);
            await incident.StopAsync(5);
            incident.Delete(4);
            await incident.StartAsync(4);
            await AssertLeaderlessAsync(incident);

            await incident.StartAsync(5);

            await incident.AssertGoesOnAsync(Numbers(0, 35), 35);
        });

    [Fact]
    public void After_the_last_leader_has_returned_empty_an_unclean_election_lets_another_replica_lead() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5]);
            await incident.StopAsync(5);
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 5);
            await incident.StopAsync(4);
            incident.Delete(4);
            await incident.StartAsync(4, 5);
            await AssertLeaderlessAsync(incident);

            await incident.ElectUncleanlyAsync();

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
            await incident.UntilInSyncAsync();
        });

    [Fact]
    public void The_records_that_an_unclean_election_gives_up_are_read_from_a_copy_of_the_former_leader() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5]);
            await incident.StopAsync(5);
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 5);
            incident.Kill(4);
            await incident.StartAsync(5);
            await AssertLeaderlessAsync(incident);
            await incident.ElectUncleanlyAsync();

            var copy = new DiskCopy(incident[4].Host.Disk);
            await incident.StartAsync(4);

            await BackupChecks.AssertWritableAsync(await SavedCluster.DetachAsync(incident.World, copy), Numbers(0, 35));
            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
            await incident.UntilInSyncAsync();
        });

    /// <summary>No checkpoint covers the hole, so recovery takes it for a torn write and empties the log.</summary>
    [Fact]
    public void A_refill_keeps_the_batches_behind_a_hole_at_offset_0_in_a_stray_folder() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [5, 4], hasBackup: true, "log.initial.task.delay.ms=3600000");
            SimulatedNode node = incident[4];
            (node.IsSupervised, node.MayBeDamaged) = (false, true);
            node.Host.PowerCut();
            await incident.Cluster.UntilAsync(() => incident.Partition.Isr is [5]);
            await incident.StopAsync(5);
            node.Host.Disk.Damage.Lose($"{SavedCluster.Data}/replication-offset-checkpoint");
            node.Host.Disk.Damage.Zero($"{Folder}/{0:D20}.log", 0, 512);
            await incident.StartAsync(4);
            await AssertLeaderlessAsync(incident);
            Assert.Equal(0, incident.LogOf(4).LogEndOffset.Value);

            await incident.ElectUncleanlyAsync();

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
            string kept = Assert.Single(node.Host.Disk.Damage.ListFiles(), static path =>
                path.Contains("/moldau.behind-hole.", StringComparison.Ordinal)
            );
            Assert.Contains("-stray/", kept, StringComparison.Ordinal);
            Assert.EndsWith(".30", kept, StringComparison.Ordinal);
        });

    [Fact]
    public void If_the_broker_with_the_records_is_lost_for_good_an_unclean_election_continues_from_the_backup() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5], hasBackup: true);
            await incident.StopAsync(4, 5);
            incident.Delete(4);
            await incident.StartAsync(4);
            await AssertLeaderlessAsync(incident);

            await incident.ElectUncleanlyAsync();

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Theory]
    [InlineData("start")]
    [InlineData("unregister")]
    [InlineData("unclean")]
    [InlineData("accept")]
    public void The_last_replica_in_sync_that_doubts_its_log_serves_when_the_other_is_back_or_given_up(string remedy) =>
        Play(async incident =>
        {
            await incident.BeginAsync(5, [4, 5]);
            await incident.StopAsync(5);
            incident.Kill(4);
            incident[4].MayBeDamaged = true;
            incident.Write(4, $"{SavedCluster.Data}/moldau.lost-journal", "");
            await incident.StartAsync(4);
            Assert.True(incident.HasLogged("To give up what only they have"));

            if (remedy == "start")
                await incident.StartAsync(5);
            else if (remedy == "unregister")
                await incident.Cluster.Client.Admin.Cluster.UnregisterBrokerAsync(5);
            else
            {
                incident.GiveUpRecords(4, isByName: remedy == "accept");
                incident[4].Host.Kill();
            }

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void A_replica_that_answers_with_a_storage_error_does_not_end_a_hold() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5]);
            await incident.StopAsync(5);
            incident.Kill(4);
            incident[4].MayBeDamaged = true;
            incident.Write(4, $"{SavedCluster.Data}/moldau.lost-journal", "");
            await incident.StartAsync(4);
            incident.World.Network.Seam = static transport => new LyingTransport(
                transport,
                new MessageLie(ApiKey.Fetch) { Answered = FailRead }
            );
            incident[4].Host.Kill();

            await incident.StartAsync(5);

            await incident.UntilLoggedAsync("broker 5: KAFKA_STORAGE_ERROR for lines-0");
            await incident.Cluster.PauseAsync(SavedCluster.Age);
            Assert.Single(incident.HeldBy(4));
            incident.World.Network.Seam = static transport => transport;
            incident[4].Host.Kill();
            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);

            static void FailRead(IRequest request, IResponse response)
            {
                foreach (var topic in ReplicaReader.IsRead((FetchRequest)request) ? ((FetchResponse)response).Responses : [])
                    topic.Partitions[0].ErrorCode = (short)ErrorCode.KafkaStorageError;
            }
        });

    [Fact]
    public void Empty_replicas_of_the_transaction_log_are_elected_and_the_producers_restarted() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [1], hasBackup: true);
            await incident.Cluster.CreateOnAsync(TopicNames.TransactionState, [4, 5], "min.insync.replicas=1", "cleanup.policy=compact");
            await CommitAsync(incident, 30);
            await EmptyAsync(incident, 4, 5);

            await incident.ElectUncleanlyAsync();
            await CommitAsync(incident, 31);

            await incident.AssertGoesOnAsync(Numbers(0, 32), 34);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_refill_with_an_open_transaction_ends_when_its_coordinator_is_back_or_unregistered(bool isBack) =>
        Play(async incident =>
        {
            await incident.BeginAsync(5, [4], hasBackup: true);
            await incident.Cluster.CreateOnAsync(TopicNames.TransactionState, [5], "cleanup.policy=compact");
            await using Producer producer = incident.Cluster.NewProducer("job");
            Transaction open = await BeginAsync(producer, 30);
            await incident.StopAsync(4);
            await open.CommitAsync();
            await incident.StopAsync(5);
            incident.Delete(4);
            await incident.StartAsync(4);
            await incident.UntilLoggedAsync("Bring it back, or unregister the broker");

            await (isBack ? incident.StartAsync(5) : incident.Cluster.Client.Admin.Cluster.UnregisterBrokerAsync(5));
            await incident.Cluster.PauseAsync(5 * SavedCluster.Age);

            await incident.AssertGoesOnAsync(Numbers(0, isBack ? 31 : 30), 32);
        });

    [Fact]
    public void Empty_replicas_of_the_tier_metadata_are_elected_and_the_segments_recorded_again() =>
        Play(static async incident =>
        {
            // Without restore points, no broker asks for the election.
            incident.Cluster = await SavedCluster.StartAsync(incident.World, incident.Store, 5, "moldau.backup.window.ms=0");
            await incident.Cluster.CreateOnAsync(TopicNames.RemoteLogMetadata, [4, 5], "min.insync.replicas=1", "retention.ms=-1");
            await incident.Cluster.CreateOnAsync(Lines.Topic, [4], SavedCluster.Tiered);
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 30);
            await incident.Cluster.UntilAsync(() => incident.LogOf(4).LocalStartOffset > 0);
            await incident.Cluster.SavedAsync();
            await EmptyAsync(incident, 4, 5);

            await incident.ElectUncleanlyAsync();

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void A_held_backup_returns_when_its_topic_is_deleted_and_restored() =>
        Play(static async incident =>
        {
            await HoldAsync(incident);

            await incident.Cluster.Client.Admin.Topics.DeleteAsync([Lines.Topic]);
            await incident.Cluster.PauseAsync(SavedCluster.Age);
            await incident.Cluster.AcceptLossAsync(Lines.Topic);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void A_held_backup_is_restored_beside_its_topic_and_then_given_up() =>
        Play(static async incident =>
        {
            long beforeMs = await HoldAsync(incident);
            var wanted = new Dictionary<string, string>
            {
                [RestoredTopicId.Key] = new TopicAtTime(Lines.Topic, beforeMs, false).ToString(),
            };

            (await incident.Cluster.Client.Admin.Topics.CreateAsync([new NewTopic("old", -1, -1) { Configs = wanted }]))[0].ThrowIfFailed();
            await incident.Cluster.ProduceAsync("old", 30, 2);
            Assert.Equal(
                Numbers(0, 32).Select(static each => $"{each} {each}"),
                (await incident.Cluster.ReadAsync("old")).Select(static each => $"{each.Offset} {each.Value}")
            );
            await incident.AcceptGapAsync(4, 0, 30, isInBackup: true);

            await incident.AssertGoesOnAsync(Numbers(100, 5), 5);
            await incident.Cluster.SavedAsync();
            Assert.Equal(10, (await BackupChecks.SavedLogAsync(incident.Store)).Log.EndOffset);
        });

    [Fact]
    public void A_held_backup_is_read_in_a_drill_and_then_given_up() =>
        Play(static async incident =>
        {
            await HoldAsync(incident);

            SavedCluster drill = await SavedCluster.RestoreAsync(incident.World, incident.Store, "drill", 1);
            await BackupChecks.AssertWritableAsync(drill, Numbers(0, 30));
            await incident.AcceptGapAsync(4, 0, 30, isInBackup: true);

            await incident.AssertGoesOnAsync(Numbers(100, 5), 5);
            await incident.Cluster.SavedAsync();
            SavedCluster later = await SavedCluster.RestoreAsync(incident.World, incident.Store, "later", 1);
            Assert.Equal([.. Numbers(100, 5), .. Numbers(1000, 5)], await BackupChecks.NumbersAsync(later));
        });

    [Fact]
    public void Volumes_are_mounted_after_a_graceful_shutdown_and_their_own_records_are_in_stray_folders() =>
        Play(static async incident =>
        {
            var volumes = new VolumeScenario(incident.World, incident.Store);
            await volumes.StartAsync(2);
            incident.Cluster = volumes.Cluster;
            await volumes.UnmountAsync();
            await incident.Cluster.ProduceAsync(Lines.Topic, 100, 5);

            await incident.StopAsync(4, 5);
            Array.ForEach(volumes.Replicas, VolumeScenario.Mount);
            await incident.StartAsync(4, 5);

            await incident.AssertGoesOnAsync([.. VolumeScenario.Saved, .. Numbers(100, 5)], 35);
            await incident.UntilInSyncAsync();
            Assert.All(volumes.Replicas, static node =>
                Assert.Superset(VolumeScenario.Unsaved.ToHashSet(), VolumeScenario.StrayNumbers(node))
            );
        });

    [Fact]
    public void A_disk_with_unsaved_records_is_kept_until_they_are_saved_and_the_volume_is_mounted_then() =>
        Play(static async incident =>
        {
            var volumes = new VolumeScenario(incident.World, incident.Store);
            await volumes.StartAsync(1);
            await volumes.UnmountAsync();
            incident.Cluster = volumes.Cluster;
            incident.Store.IsDown = true;
            await incident.Cluster.ProduceAsync(Lines.Topic, 100, 5);
            await incident.StopAsync(4);
            Assert.True(incident.HasLogged("Keep its disks until a leader has saved them"));

            incident.Store.IsDown = false;
            await incident.StartAsync(4);
            await incident.Cluster.SavedAsync();
            await incident.StopAsync(4);
            VolumeScenario.Mount(incident[4]);
            await incident.StartAsync(4);

            await incident.AssertGoesOnAsync([.. VolumeScenario.Saved, .. Numbers(100, 5)], 35);
        });

    [Fact]
    public void After_the_volumes_of_the_transaction_log_have_returned_it_is_elected_and_the_producers_restarted() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [1], hasBackup: true);
            SimulatedNode[] replicas = [incident[4], incident[5]];
            await incident.Cluster.CreateOnAsync(TopicNames.TransactionState, [4, 5], "min.insync.replicas=1", "cleanup.policy=compact");
            await CommitAsync(incident, 30);
            await incident.StopAsync(4, 5);
            Array.ForEach(replicas, VolumeScenario.Unmount);
            await incident.StartAsync(4, 5);
            await incident.Cluster.PauseAsync(SavedCluster.Age);
            await incident.ElectUncleanlyAsync();
            await CommitAsync(incident, 31);

            await incident.StopAsync(4, 5);
            Array.ForEach(replicas, VolumeScenario.Mount);
            await incident.StartAsync(4, 5);
            await incident.Cluster.PauseAsync(SavedCluster.Age);
            await incident.ElectUncleanlyAsync();
            await CommitAsync(incident, 32);

            await incident.AssertGoesOnAsync(Numbers(0, 33), 36);
        });

    [Fact]
    public void Of_a_partition_in_two_directories_the_folder_on_the_returned_disk_is_renamed() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true, "log.dirs=/data,/second", "cordoned.log.dirs=/data");
            SimulatedNode node = incident[1];
            await incident.StopAsync(1);
            node.Host.Disk.Rename("/second", "/unmounted");
            node.Properties["cordoned.log.dirs"] = "/second";
            await incident.StartAsync(1);
            await incident.Cluster.ProduceAsync(Lines.Topic, 100, 5);
            await incident.StopAsync(1);
            incident.Delete(1, "/second");
            node.Host.Disk.Rename("/unmounted", "/second");
            Task started = incident.StartAsync(1);
            await incident.UntilLoggedAsync("lines-0 is in two log directories");

            node.Host.Disk.Rename("/second/lines-0", "/second/lines-0.old-stray");

            await started;
            await incident.AssertGoesOnAsync([.. Numbers(0, 30), .. Numbers(100, 5)], 35);
        });

    private static async Task AssertLeaderlessAsync(Incident incident)
    {
        await incident.Cluster.PauseAsync(3 * SavedCluster.Age);
        Assert.False(incident.Partition.HasLeader);
    }

    private static async Task EmptyAsync(Incident incident, params int[] brokers)
    {
        await incident.StopAsync(brokers);
        Array.ForEach(brokers, id => incident.Delete(id));
        await incident.StartAsync(brokers);
        await incident.Cluster.PauseAsync(SavedCluster.Age);
    }

    private static async Task<Transaction> BeginAsync(Producer producer, int number)
    {
        Transaction open = await producer.BeginTransactionAsync();
        await open.ProduceAsync(SavedCluster.RecordOf(Lines.Topic, 0, "key", $"{number}"));
        return open;
    }

    private static async Task CommitAsync(Incident incident, int number)
    {
        await using Producer producer = incident.Cluster.NewProducer("job");
        await (await BeginAsync(producer, number)).CommitAsync();
        await incident.Cluster.PauseAsync(SavedCluster.Age);
    }

    // An only replica begins empty while its broker keeps no backup, and gets the numbers 100 to 104. Returns a time before that.
    private static async Task<long> HoldAsync(Incident incident)
    {
        await incident.BeginAsync(4, [4], hasBackup: true, BackupChecks.LongWindow);
        long beforeMs = await incident.Cluster.PointAsync();
        incident[4].Properties["moldau.backup.enable"] = "false";
        await EmptyAsync(incident, 4);
        await incident.Cluster.ProduceAsync(Lines.Topic, 100, 5);
        await incident.StopAsync(4);
        incident[4].Properties["moldau.backup.enable"] = "true";
        await incident.StartAsync(4);
        await incident.Cluster.PauseAsync(2 * SavedCluster.Age);
        Assert.Single(incident[4].Running!.Part<BackupPart>().Backup.Report().Held);
        return beforeMs;
    }
}

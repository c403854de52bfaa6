using Moldau.Protocol;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Rewinds;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Runs what messages and pages advise for an object store that has another history than the disks.</summary>
[Trait("category", "full")]
public sealed class OtherHistoryRemedyTests
{
    [Fact]
    public void A_new_cluster_takes_the_object_store_of_one_that_is_gone_once_its_objects_are_deleted() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await incident.Cluster.LoseAsync();
            incident.Cluster = await SavedCluster.FormatAsync(incident.World, incident.Store, "4L6g3nShT-eMCtK--X86sw");
            await incident.UntilLoggedAsync("delete the objects below moldau/");

            await incident.DeleteObjectsAsync("moldau/");

            await incident[1].ServingAsync();
            await incident.Cluster.CreateOnAsync(Lines.Topic, [1]);
            await incident.AssertGoesOnAndIsSavedAsync(0);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void All_nodes_are_put_back_from_copies_and_begin_a_new_backup(int nodes) =>
        Play(async incident =>
        {
            int[] ids = Numbers(1, nodes);
            await incident.BeginAsync(nodes, ids, hasBackup: true);
            await PutBackAsync(incident, ids);

            await incident.DeleteObjectsAsync(OwnObjects.Backup);
            await incident.StartAsync(ids);
            await incident.Cluster.RestartClientAsync();

            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    [Fact]
    public void One_node_that_is_put_back_gets_its_records_from_the_others() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1, 2, 3], hasBackup: true);
            await PutBackAsync(incident, 1);

            await incident.StartAsync(1);

            Assert.False(incident.HasLogged("the backup in"));
            await incident.AssertGoesOnAndIsSavedAsync(50);
        });

    [Fact]
    public void A_broker_says_that_it_starts_without_asking_the_backup() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await incident.StopAsync(1);
            incident.Store.IsDown = true;

            await incident.StartAsync(1);

            Assert.True(incident.HasLogged("cannot fully check that the backup is no newer"));
            incident.Store.IsDown = false;
            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    [Fact]
    public void An_eligible_replica_starts_although_the_next_leader_has_saved_a_later_log_start() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1, 2], hasBackup: true);
            await incident.Cluster.CreateOnAsync("pair", [1, 2], "min.insync.replicas=2");
            await incident.Cluster.ProduceAsync("pair", 0, 30);
            await incident.Cluster.SavedAsync();
            await incident.StopAsync(1);
            await incident.Cluster.UntilAsync(() => incident.Image.Topics.Find("pair")!.Partition(0)!.Elr is [1]);
            Dictionary<TopicPartition, long> before = new() { [new("pair", 0)] = 10 };
            await ManagedClient.AskAsync(incident.World.Driver, () => incident.Cluster.Client.Admin.Partitions.DeleteRecordsAsync(before));
            await incident.Cluster.PauseAsync(3 * SavedCluster.Age);

            await incident.StartAsync(1);

            Assert.False(incident.HasLogged("the backup in"));
            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    [Fact]
    public void A_broker_starts_although_another_has_saved_the_defaults_of_its_own_file() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1, 2, 3], hasBackup: true);
            await incident.Cluster.PauseAsync(SavedCluster.Age);
            await incident.StopAsync(2, 3);
            await incident.StopAsync(1);
            incident[1].Properties["log.retention.hours"] = "1000";
            incident[3].Properties["log.retention.hours"] = "1000";
            await incident.StartAsync(1, 3);
            await incident.Cluster.PauseAsync(SavedCluster.Age);

            await incident.StartAsync(2);

            Assert.False(incident.HasLogged("the backup in"));
            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void An_only_replica_that_is_behind_its_backup_is_held_and_gets_the_saved_records_when_the_loss_is_accepted(int nodes) =>
        Play(async incident =>
        {
            await incident.BeginAsync(nodes, [1], hasBackup: true);
            await incident.Cluster.CreateOnAsync("other", [1]);
            await PutBackAsync(incident, 1);

            await incident.StartAsync(1);

            await incident.Cluster.RestartClientAsync();
            Assert.Contains("the backup has later records", Assert.Single(incident.HeldBy(1)).Problem, StringComparison.Ordinal);
            await incident.Cluster.ProduceAsync("other", 0, 5);
            await incident.Cluster.PauseAsync(BackupChecks.TwoSweeps);
            await incident.StopAsync(1);
            await incident.StartAsync(1);
            Assert.Equal("lines-0", Assert.Single(incident.HeldBy(1)).HeldPartition);
            await incident.AcceptLossAsync(1);
            await incident.AssertGoesOnAndIsSavedAsync(50);
        });

    [Fact]
    public void An_acceptance_does_not_cover_a_second_return_to_the_same_copy() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1], hasBackup: true);
            var copy = new DiskCopy(incident[1].Host.Disk);
            await PutBackAsync(incident, 1);
            await incident.StartAsync(1);
            await incident.AcceptLossAsync(1);
            await incident.AssertGoesOnAndIsSavedAsync(50);
            incident.Kill(1);
            incident.Delete(1);
            copy.PutBack(SavedCluster.Data);

            await incident.StartAsync(1);

            Assert.Single(incident.HeldBy(1));
        });

    [Fact]
    public void A_broker_that_allows_unclean_elections_gives_up_the_later_records_of_its_backup() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1], hasBackup: true);
            await PutBackAsync(incident, 1);
            incident.GiveUpRecords(1, isByName: false);

            await incident.StartAsync(1);

            await incident.UntilLoggedAsync("The backup of lines-0 gives up records");
            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    [Fact]
    public void The_only_replica_that_is_put_back_is_filled_from_the_backup_once_it_is_emptied() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(3, [1], hasBackup: true);
            await PutBackAsync(incident, 1);
            await incident.StartAsync(1);
            Assert.Single(incident.HeldBy(1));
            await incident.StopAsync(1);

            incident.Delete(1);
            await incident.StartAsync(1);

            await incident.AssertGoesOnAndIsSavedAsync(50);
        });

    [Fact]
    public void A_copy_with_older_metadata_than_the_backup_refuses_until_the_latest_directory_is_back() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            var older = new DiskCopy(incident[1].Host.Disk);
            await incident.Cluster.CreateAsync("later", 1);
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 20);
            await incident.Cluster.SavedAsync();
            await incident.StopAsync(1);
            var latest = new DiskCopy(incident[1].Host.Disk);
            incident.Delete(1);
            older.PutBack(SavedCluster.Data);
            Task starting = incident.StartAsync(1);
            await incident.UntilLoggedAsync("Put the latest directories back");
            await incident.Cluster.UntilAsync(() => incident[1].Running is null);

            latest.PutBack(SavedCluster.Data);
            await starting;

            await incident.AssertGoesOnAndIsSavedAsync(50);
        });

    [Fact]
    public void A_copy_that_is_older_than_the_backup_is_replaced_by_a_restored_cluster() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await PutBackAsync(incident, 1);
            await incident.StartAsync(1);
            await incident.Cluster.PauseAsync(BackupChecks.TwoSweeps);
            await incident.Cluster.LoseAsync();

            incident.Cluster = await SavedCluster.RestoreAsync(incident.World, incident.Store, "new", 1, static options =>
                options with
                {
                    TakesOver = true,
                }
            );

            await incident.AssertGoesOnAndIsSavedAsync(50);
        });

    [Fact]
    public void A_copy_does_not_start_because_its_later_round_is_damaged() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await PutBackAsync(incident, 1);
            string round = incident
                .Store.Memory.Keys.Where(static key => key.StartsWith(OwnObjects.BackupRounds, StringComparison.Ordinal))
                .Max(StringComparer.Ordinal)!;
            await incident.Store.Inner.PutAsync(round, "damaged"u8.ToArray(), default);
            Task starting = incident.StartAsync(1);
            await incident.UntilLoggedAsync("has later rounds of this broker");
            Assert.True(incident.HasLogged(round));
            Assert.False(incident.HasLogged("goes on if it is deleted"));

            await incident.DeleteObjectsAsync(OwnObjects.Backup);
            await starting;

            await incident.Cluster.RestartClientAsync();
            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    // Takes snapshots of running nodes, saves 20 more records, and kills the nodes.
    private static async Task PutBackAsync(Incident incident, params int[] ids)
    {
        DiskCopy[] copies = [.. ids.Select(id => new DiskCopy(incident[id].Host.Disk))];
        await incident.Cluster.ProduceAsync(Lines.Topic, 30, 20);
        await incident.Cluster.SavedAsync();
        Array.ForEach(ids, incident.Kill);
        Array.ForEach(ids, id => incident.Delete(id));
        Array.ForEach(copies, static copy => copy.PutBack(SavedCluster.Data));
    }
}

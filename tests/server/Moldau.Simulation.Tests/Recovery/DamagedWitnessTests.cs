using Moldau.Broker.Backups;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Rewinds;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Tests that the loss of one witness does not silence the others that record a later state.</summary>
[Trait("category", "full")]
public sealed class DamagedWitnessTests
{
    private const string Note = SavedCluster.Data + "/moldau.backup-round";

    [Fact]
    public void A_copy_is_refused_by_the_rounds_of_a_backup_whose_metadata_are_lost() =>
        Play(static async incident =>
        {
            DiskCopy latest = await PutBackCopyAsync(incident);
            await incident.DeleteObjectsAsync(OwnObjects.BackupMetadata);

            Task started = incident.StartAsync(1);

            await incident.UntilLoggedAsync("has later records of lines-0");
            Assert.False(started.IsCompleted);
            await KillAndPutBackAsync(incident, latest);
            await incident.StartAsync(1);
            await incident.AssertGoesOnAndIsSavedAsync(40);
        });

    [Fact]
    public void A_copy_with_all_records_is_refused_if_the_metadata_of_its_later_rounds_are_lost() =>
        Play(static async incident =>
        {
            DiskCopy latest = await PutBackCopyAsync(incident, laterRecords: 0);
            await incident.DeleteObjectsAsync(OwnObjects.BackupMetadata);

            Task started = incident.StartAsync(1);

            await incident.UntilLoggedAsync("has later rounds of this broker, whose metadata are lost");
            Assert.False(started.IsCompleted);
            Assert.True(incident.HasLogged("--take-over --at TIME"));
            await KillAndPutBackAsync(incident, latest);
            await incident.StartAsync(1);
            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    [Fact]
    public void A_copy_whose_note_of_the_last_round_is_lost_gets_the_saved_records() =>
        Play(static async incident =>
        {
            await PutBackCopyAsync(incident);
            DiskCopy.Remove(incident[1].Host.Disk, Note);

            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(Numbers(0, 40), 40);
            Assert.True(incident.HasLogged("moldau.backup-round is missing"));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_without_an_intact_note_is_refused_if_it_would_hand_out_producer_ids_again(bool isLost) =>
        Play(async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await incident.StopAsync(1);
            var copy = new DiskCopy(incident[1].Host.Disk);
            await incident.StartAsync(1);
            await incident.Cluster.RestartClientAsync();
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 10);
            await incident.Cluster.SavedAsync();
            await incident.StopAsync(1);
            var latest = new DiskCopy(incident[1].Host.Disk);
            await KillAndPutBackAsync(incident, copy);
            if (isLost)
                DiskCopy.Remove(incident[1].Host.Disk, Note);
            else
            {
                incident[1].Host.Disk.Damage.FlipBit(Note, 9, 1);
                incident[1].Host.Disk.Damage.Evict(Note);
            }

            Task started = incident.StartAsync(1);

            await incident.UntilLoggedAsync("has later producer ids");
            Assert.False(started.IsCompleted);
            await KillAndPutBackAsync(incident, latest);
            await incident.StartAsync(1);
            await incident.AssertGoesOnAndIsSavedAsync(40);
        });

    // As after an upgrade from 61ca94c8, which writes rounds without the file.
    [Fact]
    public void A_broker_with_all_saved_records_starts_without_its_note_and_without_a_warning() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await incident.StopAsync(1);
            DiskCopy.Remove(incident[1].Host.Disk, Note);

            await incident.StartAsync(1);

            await incident.AssertGoesOnAndIsSavedAsync(30);
            Assert.False(incident.HasLogged("cannot fully check"));
            Assert.False(incident.HasLogged("has lost its last records"));
        });

    [Fact]
    public void A_copy_whose_note_of_the_last_round_is_damaged_gets_the_saved_records() =>
        Play(static async incident =>
        {
            await PutBackCopyAsync(incident);
            incident[1].Host.Disk.Damage.FlipBit(Note, 9, 1);
            incident[1].Host.Disk.Damage.Evict(Note);

            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(Numbers(0, 40), 40);
            Assert.True(incident.HasLogged("moldau.backup-round is damaged"));
        });

    [Fact]
    public void A_cluster_that_was_formatted_with_its_old_id_does_not_start_beside_a_backup_without_metadata() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await incident.Cluster.PointAsync();
            await incident.StopAsync(1);
            await incident.DeleteObjectsAsync(OwnObjects.BackupMetadata);
            string[] before = [.. incident.Store.Memory.Keys];

            incident.Cluster = await SavedCluster.FormatAsync(incident.World, incident.Store, incident.ClusterIdOf(1));

            await incident.UntilLoggedAsync("has that id but none of them");
            await incident.Cluster.PauseAsync(3 * SavedCluster.Age);
            Assert.False(incident[1].IsServing);
            Assert.Equal(before, incident.Store.Memory.Keys);
            Assert.True(incident.HasLogged("--take-over --at TIME"));

            incident.Kill(1);
            long lastMs = (await new BackupReader(incident.Store.Memory).ListPointsAsync(CancellationToken.None))[^1].TimeMs;
            incident.Cluster = await SavedCluster.RestoreAsync(incident.World, incident.Store, "new", 1, options =>
                options with
                {
                    TakesOver = true,
                    AtMs = lastMs,
                }
            );

            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    // Leaves the node with 30 records and its backup with later rounds and records. Returns its latest directory.
    private static async Task<DiskCopy> PutBackCopyAsync(Incident incident, int laterRecords = 10)
    {
        await incident.BeginAsync(1, [1], hasBackup: true);
        var copy = new DiskCopy(incident[1].Host.Disk);
        await incident.Cluster.ProduceAsync(Lines.Topic, 30, laterRecords);
        await incident.Cluster.SavedAsync();
        await incident.StopAsync(1);
        var latest = new DiskCopy(incident[1].Host.Disk);
        await KillAndPutBackAsync(incident, copy);
        return latest;
    }

    private static async Task KillAndPutBackAsync(Incident incident, DiskCopy copy)
    {
        incident.Kill(1);
        await incident.Cluster.PauseAsync(SavedCluster.Age);
        incident.Delete(1);
        copy.PutBack(SavedCluster.Data);
        await incident.Cluster.RestartClientAsync();
    }
}

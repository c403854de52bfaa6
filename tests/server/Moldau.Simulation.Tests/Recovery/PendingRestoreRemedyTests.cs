using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Rewinds;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>A restore that is interrupted goes on from what is recorded of it, and one that has ended leaves no record.</summary>
[Trait("category", "full")]
public sealed class PendingRestoreRemedyTests
{
    /// <summary>Release 61ca94c8 left neither a mark nor, for a deleted topic, an order in the store.</summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void An_interrupted_restore_is_completed_also_if_an_earlier_release_has_begun_it(bool isEarlier, bool hasFolder) =>
        Play(async incident =>
        {
            await InterruptAsync(incident);
            if (isEarlier)
            {
                incident[1].Host.Disk.DeleteFile($"{SavedCluster.Data}/{Assert.Single(Marks(incident))}");
                await incident.Store.Inner.DeleteAsync([.. Orders(incident)], default);
            }

            if (!hasFolder)
                incident.Delete(1, Folder);

            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
            Assert.Empty(Marks(incident));
            await incident.Cluster.UntilAsync(() => !Orders(incident).Any());
        });

    [Fact]
    public void A_node_that_has_lost_its_backup_setting_does_not_serve_an_unfinished_restore_until_it_has_it_again() =>
        Play(static async incident =>
        {
            await InterruptAsync(incident);
            incident[1].Properties["moldau.backup.enable"] = "false";
            await incident.StartAsync(1);
            await incident.UntilLoggedAsync("Restart the node with moldau.backup.enable=true");

            await incident.StopAsync(1);
            incident[1].Properties["moldau.backup.enable"] = "true";
            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void A_lost_folder_whose_checkpoint_is_behind_the_backup_gets_all_saved_records() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await incident.StopAsync(1);
            var earlier = new DiskCopy(incident[1].Host.Disk);
            await incident.StartAsync(1);
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 10);
            await incident.Cluster.SavedAsync();
            incident.Kill(1);
            incident.Delete(1, Folder);
            earlier.PutBack($"{SavedCluster.Data}/replication-offset-checkpoint");

            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(Numbers(0, 40), 40);
            Assert.True(incident.HasLogged("lacks saved records"));
        });

    [Fact]
    public void A_folder_that_is_lost_beside_an_old_stray_one_keeps_its_offsets() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1]);
            await incident.StopAsync(1);
            incident[1].Host.Disk.CreateDirectory($"{Folder}.1-stray");
            incident.Delete(1, Folder);

            await incident.StartAsync(1);

            Assert.Equal((0, 30), await incident.UntilLostAsync(1));
            await incident.AcceptGapAsync(1, 0, 30);
            await incident.AssertGoesOnAsync([], 30);
        });

    private static IEnumerable<string> Marks(Incident incident) =>
        incident[1]
            .Host.Disk.ListFiles(SavedCluster.Data)
            .Where(static name => name.StartsWith("moldau.refill.", StringComparison.Ordinal));

    private static IEnumerable<string> Orders(Incident incident) =>
        incident.Store.Memory.Keys.Where(static key => key.StartsWith(OwnObjects.BackupCopies, StringComparison.Ordinal));

    // Leaves the node stopped, with the records of a deleted topic in a log that has no topic id yet.
    private static async Task InterruptAsync(Incident incident)
    {
        await incident.BeginAsync(1, [1], hasBackup: true);
        await incident.Cluster.Client.Admin.Topics.DeleteAsync([Lines.Topic]);
        await incident.Cluster.PauseAsync(SavedCluster.Age);
        TopicCreation restored = await BackupTests.RestoreTopicAsync(incident.Cluster, Lines.Topic);
        restored.ThrowIfFailed();
        Assert.NotEmpty(Orders(incident));
        // The last step of the download confirms the owner of the store.
        var never = new TaskCompletionSource();
        incident.Store.BeforeRequest = _ => incident.LogOf(1)?.LogEndOffset > 0 ? never.Task : Task.CompletedTask;
        await incident.Cluster.UntilAsync(() => incident.LogOf(1)?.LogEndOffset > 0);
        Assert.Equal(Protocol.Uuid.Zero, incident.LogOf(1).TopicId);
        incident.Kill(1);
        incident.Store.BeforeRequest = null;
    }
}

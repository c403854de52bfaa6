using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Rewinds;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Tests disks that go back to a moment between a change of the settings and the next round of the backup.</summary>
[Trait("category", "full")]
public sealed class LaterSettingsTests
{
    private const string Refusal = "has later metadata";

    [Theory]
    [InlineData("topic")]
    [InlineData("cluster")]
    [InlineData("password")]
    public void The_copy_is_refused_if_the_backup_has_a_later_change(string kind) =>
        Play(async incident =>
        {
            (DiskCopy copy, DiskCopy latest) = await ChangeTwiceAsync(incident, kind);
            await PutBackAsync(incident, copy);

            Task started = incident.StartAsync(1);

            await incident.Cluster.UntilAsync(() => started.IsCompleted || incident.HasLogged(Refusal));
            Assert.False(started.IsCompleted);
            await PutBackAsync(incident, latest);
            await incident.StartAsync(1);
            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    [Fact]
    public void The_copy_is_still_refused_when_its_log_has_a_snapshot_beyond_the_saved_offset() =>
        Play(static async incident =>
        {
            (DiskCopy copy, _) = await ChangeTwiceAsync(incident, "topic");
            await PutBackAsync(incident, copy);
            incident[1].Properties["metadata.log.max.record.bytes.between.snapshots"] = "1";
            int refusals = 0;
            incident[1].Reports.Warned = line => refusals += line.Contains(Refusal, StringComparison.Ordinal) ? 1 : 0;

            Task started = incident.StartAsync(1);

            await incident.Cluster.UntilAsync(() => started.IsCompleted || refusals >= 10);
            Assert.False(started.IsCompleted);
        });

    [Fact]
    public void The_copy_starts_if_the_backup_has_only_that_change() =>
        Play(static async incident =>
        {
            (DiskCopy copy, _) = await ChangeTwiceAsync(incident, later: "none");
            await PutBackAsync(incident, copy);

            await incident.StartAsync(1);

            await incident.AssertGoesOnAndIsSavedAsync(30);
            Assert.False(incident.HasLogged(Refusal));
        });

    // Returns the disk just after the first change, and after the backup has saved the second.
    private static async Task<(DiskCopy Copy, DiskCopy Latest)> ChangeTwiceAsync(Incident incident, string later)
    {
        await incident.BeginAsync(1, [1], hasBackup: true, $"moldau.backup.secret={SavedCluster.Secret}");
        AdminClient admin = incident.Cluster.Client.Admin;
        await admin.ScramUsers.SetAsync("carol", "her first password");
        await incident.Cluster.SavedAsync();
        Task SetAsync(ConfigResourceType type, string name, string key, string value) =>
            admin.Configs.AlterAsync(new ConfigResource(type, name), [new(key, ConfigOperation.Set, value)]);
        await SetAsync(ConfigResourceType.Topic, Lines.Topic, "retention.ms", "3600000");
        var copy = new DiskCopy(incident[1].Host.Disk);
        await (
            later switch
            {
                "topic" => SetAsync(ConfigResourceType.Topic, Lines.Topic, "retention.ms", "-1"),
                "cluster" => SetAsync(ConfigResourceType.Broker, "", "log.retention.ms", "-1"),
                "password" => admin.ScramUsers.SetAsync("carol", "her second password"),
                _ => Task.CompletedTask,
            }
        );
        await incident.Cluster.SavedAsync();
        incident.Kill(1);
        return (copy, new DiskCopy(incident[1].Host.Disk));
    }

    private static async Task PutBackAsync(Incident incident, DiskCopy copy)
    {
        incident.Kill(1);
        await incident.Cluster.PauseAsync(SavedCluster.Age);
        incident.Delete(1);
        copy.PutBack(SavedCluster.Data);
        await incident.Cluster.RestartClientAsync();
    }
}

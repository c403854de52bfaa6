using Moldau.Simulation.Tests.Backups;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>The log start of a follower never passes that of its leader, and follows it.</summary>
[Trait("category", "full")]
public sealed class FollowerRetentionTests
{
    private static readonly TimeSpan TenDays = TimeSpan.FromDays(10);

    [Fact]
    public void A_follower_whose_clock_jumps_ahead_keeps_its_log_and_leads_with_it() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5]);

            incident[5].Host.MoveClock(TenDays);
            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(7));
            incident[5].Host.MoveClock(-TenDays);
            await incident.StopAsync(4);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void A_replica_that_starts_with_a_wrong_clock_and_finds_no_leader_keeps_its_log() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5]);
            await incident.StopAsync(5, 4);

            incident[5].Host.MoveClock(TenDays);
            await incident.StartAsync(5);
            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(7));

            Assert.Equal((0, 30), (incident.LogOf(5).LogStartOffset.Value, incident.LogOf(5).LogEndOffset.Value));
        });

    [Fact]
    public void A_follower_with_a_smaller_size_limit_keeps_what_its_leader_has() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(5, [4, 5]);
            await incident.StopAsync(5);

            incident[5].Properties["log.retention.bytes"] = "0";
            await incident.StartAsync(5);
            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(7));

            Assert.Equal(0, incident.LogOf(5).LogStartOffset.Value);
        });

    [Theory]
    [InlineData("retention.ms=5000")]
    [InlineData("retention.bytes=0")]
    public void An_idle_follower_removes_the_files_that_the_retention_of_its_leader_has_passed(string retention) =>
        Play(async incident =>
        {
            await incident.BeginAsync(3, [1]);
            await incident.Cluster.Client.Admin.Topics.DeleteAsync([Lines.Topic]);
            await incident.Cluster.CreateOnAsync(Lines.Topic, [1, 2], retention, "internal.segment.bytes=2048");
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 30);

            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(10));

            Assert.Equal((30, 0), (incident.LogOf(2).LogStartOffset.Value, incident.LogOf(2).SizeInBytes));
        });

    [Fact]
    public void A_tiered_follower_whose_clock_jumps_ahead_removes_only_what_the_tier_has() =>
        Play(static async incident =>
        {
            incident.Cluster = await SavedCluster.StartAsync(incident.World, incident.Store, 5);
            await incident.Cluster.CreateOnAsync(Lines.Topic, [4, 5], "internal.segment.bytes=2048", "remote.storage.enable=true");
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 30);
            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(7));

            incident[5].Host.MoveClock(TenDays);
            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(7));
            incident[5].Host.MoveClock(-TenDays);
            await incident.StopAsync(4);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });
}

using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Tests three voters that elect a leader and replicate the metadata log over the simulated network.</summary>
public sealed class QuorumClusterTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Records_are_committed_on_all_voters_in_the_same_order(ulong seed)
    {
        using var cluster = new QuorumCluster(seed);
        cluster.Commit(0, 20);
        Assert.Equal(3, cluster.Running.Count);
        Assert.Equal(Enumerable.Range(0, 20).Select(i => $"t{i}"), QuorumCluster.TopicsOf(cluster.Leader!).Select(topic => topic.Name));
        Assert.All(cluster.Running, voter => Assert.Equal(QuorumCluster.TopicsOf(cluster.Leader!), QuorumCluster.TopicsOf(voter)));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void A_new_leader_keeps_committed_records_and_the_old_one_catches_up_after_its_restart(ulong seed)
    {
        using var cluster = new QuorumCluster(seed);
        cluster.Commit(0, 5);
        int killed = cluster.Leader!.Id;
        int epoch = cluster.Leader.Raft.Status.Epoch;
        cluster.Kill(killed);
        cluster.WaitFor(() => cluster.Leader is not null);
        Assert.True(cluster.Leader!.Raft.Status.Epoch > epoch);
        cluster.Commit(5, 5);

        cluster.Start(killed);
        cluster.Commit(10, 5);
        Assert.Equal(3, cluster.Running.Count);
        Assert.Equal(Enumerable.Range(0, 15).Select(i => $"t{i}"), QuorumCluster.TopicsOf(cluster.Leader!).Select(topic => topic.Name));
        Assert.All(cluster.Running, voter => Assert.Equal(QuorumCluster.TopicsOf(cluster.Leader!), QuorumCluster.TopicsOf(voter)));
    }

    [Theory]
    [InlineData(20)]
    [InlineData(21)]
    [InlineData(22)]
    public void Two_voters_on_slow_volumes_elect_a_leader(ulong seed)
    {
        using var cluster = new QuorumCluster(seed);
        cluster.Commit(0, 5);
        foreach (QuorumVoter voter in cluster.Running)
            cluster.MachineOf(voter.Id).Disk.Volume = new SimulatedVolume { Latency = TimeSpan.FromMilliseconds(200) };
        cluster.Kill(cluster.Leader!.Id);
        cluster.WaitFor(() => cluster.Leader is not null);
        cluster.Commit(5, 1);
        Assert.All(cluster.Running, static voter => Assert.Equal(6, QuorumCluster.TopicsOf(voter).Count()));
    }

    // A voter that has voted waits for the winner, who writes its own state before it says that it leads.
    [Theory]
    [InlineData(20)]
    [InlineData(21)]
    [InlineData(22)]
    [InlineData(23)]
    public void Three_voters_on_slow_volumes_do_not_depose_the_winner_of_an_election(ulong seed)
    {
        using var cluster = new QuorumCluster(seed);
        cluster.Commit(0, 5);
        foreach (QuorumVoter voter in cluster.Running)
            cluster.MachineOf(voter.Id).Disk.Volume = new SimulatedVolume { Latency = TimeSpan.FromMilliseconds(200) };
        int epoch = cluster.Leader!.Raft.Status.Epoch;
        cluster.Leader.Raft.Resign(epoch);
        cluster.WaitFor(() => cluster.Leader?.Raft.Status.Epoch > epoch);
        cluster.Commit(5, 1);
        Assert.Equal(epoch + 1, cluster.Leader.Raft.Status.Epoch);
    }

    [Theory]
    [InlineData(7)]
    [InlineData(8)]
    public void A_voter_behind_the_log_start_continues_from_the_snapshot_of_the_leader(ulong seed)
    {
        using var cluster = new QuorumCluster(seed);
        int absent = cluster.Running.First(voter => !voter.Leads).Id;
        cluster.Kill(absent);
        cluster.Commit(0, 10);
        long end = cluster.TakeSnapshot(10);
        cluster.Start(absent);
        cluster.Commit(10, 5);

        QuorumVoter late = cluster.Running.Single(voter => voter.Id == absent);
        Assert.Contains($"snapshot {end}", late.Listener.Events);
        Assert.Equal(
            Enumerable.Range(0, 10).Select(i => $"t{i}"),
            late.Listener.Snapshot.Select(record => ((TopicRecord)record.Message).Name)
        );
        Assert.Equal(Enumerable.Range(10, 5).Select(i => $"t{i}"), QuorumCluster.TopicsOf(late).Select(topic => topic.Name));

        // Its own log now begins with the snapshot.
        cluster.Kill(absent);
        cluster.Start(absent);
        cluster.Commit(15, 1);
        late = cluster.Running.Single(voter => voter.Id == absent);
        Assert.Contains($"snapshot {end}", late.Listener.Events);
        Assert.Equal(Enumerable.Range(10, 6).Select(i => $"t{i}"), QuorumCluster.TopicsOf(late).Select(topic => topic.Name));
    }

    [Fact]
    public void A_leader_without_free_descriptors_keeps_running_and_sends_its_snapshot_later()
    {
        using var cluster = new QuorumCluster(12);
        int absent = cluster.Running.First(voter => !voter.Leads).Id;
        cluster.Kill(absent);
        cluster.Commit(0, 10);
        string snapshot = $"snapshot {cluster.TakeSnapshot(10)}";
        cluster.FaultsOf(cluster.Leader!.Id).Opening = static _ => DiskFailure.Exhausted;
        cluster.Start(absent);
        cluster.Pass(TimeSpan.FromSeconds(1));
        QuorumVoter late = cluster.Running.Single(voter => voter.Id == absent);
        Assert.DoesNotContain(snapshot, late.Listener.Events);
        cluster.FaultsOf(cluster.Leader!.Id).Clear();
        cluster.Commit(10, 1);
        Assert.Contains(snapshot, late.Listener.Events);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(11)]
    public void Uncommitted_records_of_an_isolated_leader_are_replaced(ulong seed)
    {
        using var cluster = new QuorumCluster(seed);
        cluster.Commit(0, 3);
        QuorumVoter isolated = cluster.Leader!;
        cluster.Isolate(isolated.Id);
        for (int i = 0; i < 5; i++)
            isolated.Raft.Append(isolated.Raft.Status.Epoch, [RaftNodeTests.Topic($"lost{i}")]);
        cluster.WaitFor(() => cluster.Leader is { } next && next != isolated);
        cluster.Heal();
        cluster.Commit(3, 3);
        Assert.Equal(3, cluster.Running.Count);
        Assert.All(cluster.Running, voter =>
            Assert.Equal(Enumerable.Range(0, 6).Select(i => $"t{i}"), QuorumCluster.TopicsOf(voter).Select(topic => topic.Name))
        );
    }

    [Fact]
    public void A_stopping_leader_hands_over_to_another_voter()
    {
        using var cluster = new QuorumCluster(9);
        cluster.Commit(0, 3);
        int stopped = cluster.Leader!.Id;
        cluster.Stop(stopped);
        cluster.WaitFor(() => cluster.Leader is not null);
        cluster.Commit(3, 3);
        Assert.Equal(Enumerable.Range(0, 6).Select(i => $"t{i}"), QuorumCluster.TopicsOf(cluster.Leader!).Select(topic => topic.Name));
    }

    [Fact]
    public void Clocks_that_are_set_back_do_not_delay_an_election()
    {
        using var cluster = new QuorumCluster(13);
        cluster.Commit(0, 3);
        cluster.MoveClocks(TimeSpan.FromHours(-1));
        cluster.Kill(cluster.Leader!.Id);
        cluster.WaitFor(() => cluster.Leader is not null);
        cluster.Commit(3, 3);
        Assert.Equal(Enumerable.Range(0, 6).Select(i => $"t{i}"), QuorumCluster.TopicsOf(cluster.Leader!).Select(topic => topic.Name));
    }

    [Fact]
    public void Clocks_that_are_set_forward_do_not_end_a_leadership()
    {
        using var cluster = new QuorumCluster(14);
        cluster.Commit(0, 3);
        (int leader, int epoch) = (cluster.Leader!.Id, cluster.Leader.Raft.Status.Epoch);
        cluster.MoveClocks(TimeSpan.FromHours(1));
        cluster.Pass(TimeSpan.FromSeconds(10));
        Assert.Equal((leader, epoch), (cluster.Leader!.Id, cluster.Leader.Raft.Status.Epoch));
    }
}

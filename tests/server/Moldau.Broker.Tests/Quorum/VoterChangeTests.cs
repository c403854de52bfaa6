using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Tests observers and changes of the voters over the simulated network (KIP-853).</summary>
public sealed class VoterChangeTests
{
    private static IEnumerable<int> VotersOf(QuorumVoter node) => node.Raft.Status.Voters.Nodes.Select(voter => voter.Id);

    private static void AssertAllHave(QuorumCluster cluster, int topics) =>
        Assert.All(cluster.Running, node =>
            Assert.Equal(Enumerable.Range(0, topics).Select(i => $"t{i}"), QuorumCluster.TopicsOf(node).Select(topic => topic.Name))
        );

    [Theory]
    [InlineData(21)]
    [InlineData(22)]
    public void A_broker_finds_the_quorum_and_follows_it_without_a_vote(ulong seed)
    {
        using var cluster = new QuorumCluster(seed);
        cluster.Commit(0, 5);
        QuorumVoter broker = cluster.Join(new QuorumMember(9) { Joins = true, IsController = false });
        cluster.Commit(5, 5);
        AssertAllHave(cluster, 10);
        Assert.Equal([1, 2, 3], VotersOf(broker));

        cluster.Kill(cluster.Leader!.Id);
        cluster.WaitFor(() => cluster.Leader is { } next && broker.Raft.Status.LeaderId == next.Id);
        cluster.Commit(10, 5);
        Assert.Equal(Enumerable.Range(0, 15).Select(i => $"t{i}"), QuorumCluster.TopicsOf(broker).Select(topic => topic.Name));
    }

    [Theory]
    [InlineData(23)]
    [InlineData(24)]
    public void Two_controllers_join_and_the_quorum_survives_the_loss_of_two(ulong seed)
    {
        using var cluster = new QuorumCluster(seed);
        cluster.Commit(0, 5);
        for (int id = 4; id <= 5; id++)
        {
            QuorumVoter joined = cluster.Join(new QuorumMember(id) { Joins = true });
            cluster.Commit(id, 0);
            Assert.Equal(ErrorCode.None, cluster.Add(joined));
            Assert.Equal(ErrorCode.DuplicateVoter, cluster.Add(joined));
        }

        cluster.Commit(5, 5);
        Assert.All(cluster.Running, node => Assert.Equal([1, 2, 3, 4, 5], VotersOf(node)));
        cluster.Kill(cluster.Leader!.Id);
        cluster.Kill(cluster.Running.First(node => !node.Leads).Id);
        cluster.WaitFor(() => cluster.Leader is not null);
        cluster.Commit(10, 5);
        AssertAllHave(cluster, 15);
    }

    [Theory]
    [InlineData(25)]
    [InlineData(26)]
    public void A_removed_leader_hands_over_and_follows(ulong seed)
    {
        using var cluster = new QuorumCluster(seed);
        cluster.Commit(0, 5);
        QuorumVoter removed = cluster.Leader!;
        Assert.Equal(ErrorCode.None, cluster.Change(new RaftRemoveVoterRequest(removed.Key)));
        cluster.WaitFor(() => cluster.Leader is { } next && next != removed && removed.Raft.Status.LeaderId == next.Id);
        cluster.Commit(5, 5);
        AssertAllHave(cluster, 10);
        Assert.DoesNotContain(removed.Id, VotersOf(removed));
    }

    [Fact]
    public void A_controller_with_auto_join_becomes_a_voter_and_again_after_its_disk_was_replaced()
    {
        using var cluster = new QuorumCluster(27);
        cluster.Commit(0, 5);
        QuorumVoter joined = cluster.Join(new QuorumMember(4) { Joins = true, AutoJoin = true });
        cluster.WaitFor(() => cluster.Leader!.Raft.Status.Voters.Contains(joined.Key));

        cluster.Kill(4);
        cluster.ReplaceDisk(4);
        QuorumVoter again = cluster.Start(4);
        Assert.NotEqual(joined.Key, again.Key);
        cluster.WaitFor(() => cluster.Leader!.Raft.Status.Voters.Contains(again.Key));
        cluster.Commit(5, 5);
        AssertAllHave(cluster, 10);
    }

    [Theory]
    [InlineData(28)]
    [InlineData(29)]
    public void A_static_voter_with_an_empty_disk_does_not_count_for_what_it_has_lost(ulong seed)
    {
        using var cluster = new QuorumCluster(seed, hasStaticVoters: true);
        cluster.Commit(0, 5);
        int replaced = cluster.Running.First(node => !node.Leads).Id;
        cluster.Kill(replaced);
        cluster.ReplaceDisk(replaced);
        cluster.Start(replaced);
        cluster.Commit(5, 5);
        AssertAllHave(cluster, 10);
    }

    [Fact]
    public void Static_voters_move_into_the_log_with_the_upgrade_of_the_quorum()
    {
        using var cluster = new QuorumCluster(30, hasStaticVoters: true);
        cluster.Commit(0, 5);
        Assert.Equal(0, cluster.Leader!.Raft.Status.KRaftVersion);
        // The voters report their directories to the leader after a few seconds.
        cluster.Pass(TimeSpan.FromSeconds(10));
        Assert.Equal(ErrorCode.None, cluster.Change(new RaftUpgradeRequest(1, ValidateOnly: false)));
        cluster.Commit(5, 5);
        Assert.All(cluster.Running, node =>
            Assert.Equal((1, true), (node.Raft.Status.KRaftVersion, node.Raft.Status.Voters.Nodes.All(voter => voter.Key.HasDirectory)))
        );
        Assert.Equal(ErrorCode.None, cluster.Change(new RaftRemoveVoterRequest(cluster.Running.First(node => !node.Leads).Key)));
    }

    [Fact]
    public void Records_that_the_controller_has_prepared_follow_a_change_of_the_voters()
    {
        using var cluster = new QuorumCluster(31);
        cluster.Commit(0, 1);
        QuorumVoter leader = cluster.Leader!;
        int epoch = leader.Raft.Status.Epoch;
        var prepared = leader.Raft.Prepare(epoch, [RaftNodeTests.Topic("t1")], true);
        Assert.Equal(ErrorCode.None, cluster.Change(new RaftRemoveVoterRequest(cluster.Running.First(node => !node.Leads).Key)));
        Assert.Throws<Moldau.Broker.Quorum.OffsetTakenException>(() => leader.Raft.Append(prepared));
        cluster.Commit(1, 1);
        AssertAllHave(cluster, 2);
    }

    [Fact]
    public void A_leader_whose_state_machine_fails_gives_up_its_epoch()
    {
        using var cluster = new QuorumCluster(32);
        QuorumVoter leader = cluster.Leader!;
        int epoch = leader.Raft.Status.Epoch;
        leader.Raft.Resign(epoch - 1);
        cluster.Pass(TimeSpan.FromSeconds(1));
        Assert.Equal(epoch, leader.Raft.Status.Epoch);
        leader.Raft.Resign(epoch);
        cluster.WaitFor(() => cluster.Leader is { } next && next.Raft.Status.Epoch > epoch);
        cluster.Commit(0, 3);
        AssertAllHave(cluster, 3);
    }

    [Fact]
    public void A_leader_stops_in_time_without_the_other_voters()
    {
        using var cluster = new QuorumCluster(33);
        int stopped = cluster.Leader!.Id;
        cluster.Isolate(stopped);
        long before = cluster.NowMs;
        cluster.Stop(stopped);
        Assert.InRange(cluster.NowMs - before, 0, 6000);
    }
}

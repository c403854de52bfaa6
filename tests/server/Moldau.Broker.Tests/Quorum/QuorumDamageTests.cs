using Moldau.Broker.Quorum.Healing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Raft;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Tests three voters whose files are damaged while they are stopped.</summary>
public sealed class QuorumDamageTests
{
    private static readonly int[] All = [1, 2, 3];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_that_has_lost_committed_records_elects_no_leader_without_them_even_after_another_crash(bool hasStaticVoters)
    {
        using var cluster = new QuorumCluster(1, hasStaticVoters);
        cluster.Commit(0, 5);
        int leader = cluster.Leader!.Id;
        (int behind, int damaged) = (leader % 3 + 1, (leader + 1) % 3 + 1);
        cluster.Kill(behind);
        cluster.Commit(5, 5);
        cluster.Kill(leader);
        cluster.Kill(damaged);
        Files(cluster, damaged).FlipInBatch(^1);

        cluster.Start(behind);
        for (int start = 0; start < 2; start++)
        {
            cluster.Start(damaged);
            cluster.Pass(TimeSpan.FromSeconds(15));
            Assert.Null(cluster.Leader);
            cluster.Kill(damaged);
        }

        QuorumVoter voter = cluster.Start(damaged);
        Assert.False(voter.Damage[^1].IsRepaired);
        cluster.Start(leader);
        AssertHealed(cluster, 10);
        Assert.True(voter.Damage[^1].IsRepaired);
        Assert.Single(cluster.MachineOf(damaged).Disk.ListFiles(QuorumMember.Directory), static name =>
            name.StartsWith(Quarantine.Prefix, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(false, "missing")]
    [InlineData(true, "missing")]
    [InlineData(false, "emptied")]
    [InlineData(false, "one slot")]
    public void A_voter_that_has_lost_committed_records_and_its_promises_elects_no_leader_without_them(
        bool hasStaticVoters,
        string promises
    )
    {
        using var cluster = new QuorumCluster(1, hasStaticVoters);
        cluster.Commit(0, 5);
        int leader = cluster.Leader!.Id;
        (int behind, int damaged) = (leader % 3 + 1, (leader + 1) % 3 + 1);
        cluster.Kill(behind);
        MetadataFiles files = Files(cluster, damaged);
        cluster.Commit(5, 1);
        cluster.Kill(leader);
        cluster.Kill(damaged);
        files.Shorten(MetadataFiles.FirstSegment, files.Batches()[^1]);
        if (promises == "missing")
            files.Delete(MetadataFiles.Promises);
        else if (promises == "emptied")
            files.Shorten(MetadataFiles.Promises, 0);
        else
            files.Flip(MetadataFiles.Promises, 10);

        cluster.Start(behind);
        for (int start = 0; start < 2; start++)
        {
            QuorumVoter voter = cluster.Start(damaged);
            cluster.Pass(TimeSpan.FromSeconds(15));
            Assert.Null(cluster.Leader);
            Assert.Contains("Start the other voters", voter.Raft.Refusal, StringComparison.Ordinal);
            cluster.Kill(damaged);
        }

        cluster.Start(damaged);
        cluster.Start(leader);
        AssertHealed(cluster, 6);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(4096 + 10)]
    public void A_torn_slot_of_the_promises_is_no_damage(int position)
    {
        using var cluster = new QuorumCluster(1);
        cluster.Commit(0, 5);
        Array.ForEach(All, cluster.Kill);
        Files(cluster, 1).Flip(MetadataFiles.Promises, position);
        QuorumVoter voter = cluster.Start(1);
        cluster.Start(2);
        cluster.WaitFor(() => cluster.Leader is not null);
        Assert.Empty(voter.Damage);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Voters_that_have_all_lost_their_promises_elect_a_leader_with_the_last_copy_of_a_record(bool hasStaticVoters)
    {
        using var cluster = new QuorumCluster(8, hasStaticVoters);
        cluster.Commit(0, 5);
        Array.ForEach(All, cluster.Kill);
        Array.ForEach(All, id => Files(cluster, id).Delete(MetadataFiles.Promises));
        foreach (int id in All[..2])
        {
            Files(cluster, id).Shorten(MetadataFiles.FirstSegment, Files(cluster, id).Batches()[^id]);
            cluster.Start(id);
        }

        cluster.Pass(TimeSpan.FromSeconds(15));
        cluster.Start(3);
        AssertHealed(cluster, 5);
    }

    [Fact]
    public void Voters_without_promises_whose_logs_end_before_the_snapshot_of_the_third_elect_it()
    {
        using var cluster = new QuorumCluster(10);
        int leader = cluster.Leader!.Id;
        (int behind, int damaged) = (leader % 3 + 1, (leader + 1) % 3 + 1);
        cluster.Kill(behind);
        cluster.Commit(0, 10);
        cluster.TakeSnapshot(10);
        cluster.Pass(TimeSpan.FromSeconds(1));
        Array.ForEach([leader, damaged], cluster.Kill);
        Files(cluster, damaged).Shorten(MetadataFiles.FirstSegment, 0);
        Array.ForEach([behind, damaged], id => Files(cluster, id).Delete(MetadataFiles.Promises));
        Array.ForEach(All, id => cluster.Start(id));
        AssertHealed(cluster, 10);
    }

    [Fact]
    public void A_log_that_another_program_has_written_needs_no_promises_and_a_majority_elects()
    {
        using var cluster = new QuorumCluster(9);
        cluster.Commit(0, 3);
        Array.ForEach(All, cluster.Kill);
        foreach (int id in All[..2])
        {
            PromiseStore.Delete(cluster.MachineOf(id).Disk, QuorumMember.Directory);
            Assert.Empty(cluster.Start(id).Damage);
        }

        AssertHealed(cluster, 3);
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 3)]
    [InlineData(false, 2)]
    public void Voters_that_are_each_damaged_in_another_place_heal_each_other(bool hasStaticVoters, int survivors)
    {
        using var cluster = new QuorumCluster(2, hasStaticVoters);
        cluster.Commit(0, 20);
        cluster.Pass(TimeSpan.FromSeconds(1));
        foreach (int id in All)
        {
            cluster.Kill(id);
            MetadataFiles files = Files(cluster, id);
            files.FlipInBatch(id - 1);
            files.FlipInBatch(^id);
        }

        foreach (int id in All.Take(survivors))
            cluster.Start(id);
        AssertHealed(cluster, 20);
    }

    [Fact]
    public void A_voter_whose_only_snapshot_is_damaged_gets_that_of_the_leader()
    {
        using var cluster = new QuorumCluster(3);
        int damaged = cluster.Leader!.Id % 3 + 1;
        cluster.Kill(damaged);
        cluster.Commit(0, 10);
        cluster.TakeSnapshot(10);
        cluster.Start(damaged);
        cluster.Commit(10, 5);
        cluster.Stop(damaged);
        MetadataFiles files = Files(cluster, damaged);
        files.FlipInBatch(1, files.LastSnapshot);
        cluster.Start(damaged);
        AssertHealed(cluster, 15);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_that_lags_takes_the_last_records_from_one_whose_only_snapshot_is_damaged_and_leads(bool hasStaticVoters)
    {
        using var cluster = new QuorumCluster(7, hasStaticVoters);
        int leader = cluster.Leader!.Id;
        (int behind, int damaged) = (leader % 3 + 1, (leader + 1) % 3 + 1);
        foreach ((int id, int topics) in (ReadOnlySpan<(int, int)>)[(damaged, 5), (behind, 10)])
        {
            // Each gets a snapshot of the leader instead of the log before it.
            cluster.Kill(id);
            cluster.Commit(topics - 5, 5);
            cluster.TakeSnapshot(topics);
            cluster.Start(id);
            cluster.Pass(TimeSpan.FromSeconds(3));
        }

        cluster.Kill(behind);
        cluster.Commit(10, 5);
        cluster.Kill(leader);
        cluster.Kill(damaged);
        MetadataFiles files = Files(cluster, damaged);
        files.FlipInBatch(1, files.LastSnapshot);
        cluster.Start(behind);
        cluster.Start(damaged);
        AssertHealed(cluster, 15);
        Assert.Equal(behind, cluster.Leader!.Id);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_voter_does_not_vote_twice_in_an_epoch_after_losing_quorum_state(bool keepsCopy)
    {
        using var cluster = new QuorumCluster(4);
        cluster.Commit(0, 3);
        Array.ForEach(All, cluster.Kill);
        QuorumVoter voter = cluster.Start(1);
        Assert.True(AskForVote(cluster, voter, candidate: 2));
        cluster.Kill(1);
        Files(cluster, 1).Delete(keepsCopy ? [MetadataFiles.QuorumState] : [MetadataFiles.QuorumState, MetadataFiles.Promises]);
        for (int start = 0; start < 2; start++)
        {
            Assert.False(AskForVote(cluster, cluster.Start(1), candidate: 3));
            cluster.Kill(1);
        }

        Array.ForEach(All, id => cluster.Start(id));
        AssertHealed(cluster, 3);
    }

    [Fact]
    public void Voters_that_have_all_lost_their_votes_elect_a_leader()
    {
        using var cluster = new QuorumCluster(5, hasStaticVoters: true);
        cluster.Commit(0, 3);
        Array.ForEach(All, cluster.Kill);
        Array.ForEach(All, id => Files(cluster, id).Delete(MetadataFiles.QuorumState, MetadataFiles.Promises));
        Array.ForEach(All, id => cluster.Start(id));
        AssertHealed(cluster, 3);
    }

    [Fact]
    public void A_damaged_leader_that_cannot_take_a_snapshot_stalls_no_follower_and_later_resigns()
    {
        using var cluster = new QuorumCluster(6);
        QuorumVoter leader = cluster.Leader!;
        int behind = leader.Id % 3 + 1,
            epoch = leader.Raft.Status.Epoch;
        cluster.Kill(behind);
        cluster.Commit(0, 10);
        MetadataFiles files = Files(cluster, leader.Id);
        files.Flip(MetadataFiles.FirstSegment, files.Batches()[^1] + RecordBatchLayout.LeaderEpoch + 3);
        QuorumVoter follower = cluster.Start(behind);
        cluster.Pass(TimeSpan.FromSeconds(35));
        Assert.Equal(10, QuorumCluster.TopicsOf(follower).Count());
        Assert.False(leader.Damage[^1].IsRepaired);
        // The scrubber finds the damage again.
        leader.Raft.SuspectDamage();
        cluster.WaitFor(() => cluster.Leader?.Raft.Status.Epoch > epoch);
        AssertHealed(cluster, 10);
    }

    [Fact]
    public void A_power_cut_of_all_voters_during_appends_is_no_loss_and_a_majority_elects()
    {
        for (ulong seed = 0; seed < 10; seed++)
        {
            using var cluster = new QuorumCluster(seed);
            cluster.Commit(0, 3);
            QuorumVoter leader = cluster.Leader!;
            for (int i = 3; i < 60; i++)
                leader.Raft.Append(leader.Raft.Status.Epoch, [RaftNodeTests.Topic($"t{i}")]);
            long operations = cluster.MachineOf(leader.Id).Disk.OperationCount + 1 + (long)seed % 3;
            cluster.WaitFor(() => cluster.MachineOf(leader.Id).Disk.OperationCount >= operations);
            foreach (int id in All)
            {
                cluster.MachineOf(id).PowerCut();
                cluster.Kill(id);
            }

            Assert.All((QuorumVoter[])[cluster.Start(leader.Id), cluster.Start(leader.Id % 3 + 1)], static voter =>
                Assert.Empty(voter.Damage)
            );
            cluster.WaitFor(() => cluster.Leader is not null);
        }
    }

    private static MetadataFiles Files(QuorumCluster cluster, int id) => new(cluster.MachineOf(id).Disk);

    private static bool AskForVote(QuorumCluster cluster, QuorumVoter voter, int candidate)
    {
        var request = new RaftVoteRequest(
            voter.Key,
            new ReplicaKey(candidate, new Uuid(7, candidate)),
            50,
            new OffsetAndEpoch(1000, 49),
            false
        );
        Task<RaftResponse?> response = voter.Raft.ReceiveAsync(request);
        cluster.WaitFor(() => response.IsCompleted);
        return Assert.IsType<RaftVoteResponse>(response.GetAwaiter().GetResult()).Granted;
    }

    private static void AssertHealed(QuorumCluster cluster, int topics)
    {
        cluster.WaitFor(() => cluster.Leader is not null);
        cluster.Commit(topics, 1);
        foreach (QuorumVoter voter in cluster.Running)
        {
            Assert.Equal(
                Enumerable.Range(0, topics + 1).Skip(voter.Listener.Snapshot.Count).Select(static i => $"t{i}"),
                QuorumCluster.TopicsOf(voter).Select(static topic => topic.Name)
            );
            cluster.WaitFor(() => Files(cluster, voter.Id).IsIntact);
        }
    }
}

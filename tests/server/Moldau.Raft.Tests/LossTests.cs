using Moldau.Protocol;
using static Moldau.Raft.Tests.Script;

namespace Moldau.Raft.Tests;

/// <summary>Tests replicas that have lost records or their election state to damaged files.</summary>
public sealed class LossTests
{
    private static readonly ReplicaLoss Records20 = new(new OffsetAndEpoch(20, 1), Votes: false);
    private static readonly ReplicaLoss Votes = new(null, Votes: true);
    private static readonly ReplicaLoss Promises = new() { MayBeShort = true };

    [Theory]
    [InlineData(19, 1, false)]
    [InlineData(20, 1, true)]
    [InlineData(11, 2, true)]
    public void A_voter_that_has_lost_records_votes_as_if_it_had_them(long logEnd, int lastEpoch, bool isGranted)
    {
        Script script = Damaged(Records20);
        Assert.Equal(isGranted, script.Ask<RaftVoteResponse>(Vote(2, 3, logEnd, lastEpoch, preVote: true)).Granted);
        Assert.Equal(isGranted, script.Ask<RaftVoteResponse>(Vote(2, 4, logEnd, lastEpoch)).Granted);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_voter_that_has_lost_records_neither_starts_nor_resumes_an_election(int voters)
    {
        Script script = Damaged(Records20, new ElectionState(2, -1, Key(1)), voters);
        Assert.DoesNotContain(script.After(60_000), effect => effect is SendRequest { Request: RaftVoteRequest });
        Assert.Equal((RaftRole.Unattached, 2), (script.Core.Role, script.Core.Epoch));
    }

    [Fact]
    public void The_loss_ends_when_the_log_is_durable_as_far_as_before()
    {
        Script script = Damaged(Records20, new ElectionState(1, 2, null));
        script.Answer(2, Fetched(Records(10, 1, 9), highWatermark: 15));
        script.Flush();
        script.Answer(2, Fetched(Records(19, 1, 3), highWatermark: 15));
        Assert.Equal((Records20, new OffsetAndEpoch(20, 1)), (script.Core.Loss, script.Core.Acknowledged));
        script.Flush();
        Assert.Equal((default(ReplicaLoss), new OffsetAndEpoch(22, 1)), (script.Core.Loss, script.Core.Acknowledged));
        Assert.Contains(script.After(FetchTimeoutMs), effect => effect is SendRequest { Request: RaftVoteRequest });
    }

    [Fact]
    public void A_loss_of_unknown_extent_ends_at_the_end_of_the_leaders_log()
    {
        Script script = Damaged(new ReplicaLoss(new OffsetAndEpoch(ReplicaLoss.UnknownOffset, 1), false), new ElectionState(1, 2, null));
        script.Answer(2, Fetched(Records(10, 1, 5), highWatermark: 12));
        script.Flush();
        Assert.NotNull(script.Core.Loss.LogEnd);
        script.Answer(2, Fetched(null, highWatermark: 15));
        Assert.Null(script.Core.Loss.LogEnd);
    }

    [Theory]
    [InlineData(1000, 2, false)]
    [InlineData(11, ReplicaLoss.RecoveryEpochJump, true)]
    public void A_voter_whose_log_may_be_short_votes_at_first_only_for_a_recovered_log(long logEnd, int lastEpoch, bool isGranted) =>
        Assert.Equal(isGranted, Damaged(Promises).Ask<RaftVoteResponse>(Vote(2, lastEpoch + 1, logEnd, lastEpoch)).Granted);

    [Theory]
    [InlineData(30, 1, false)]
    [InlineData(15, 2, true)]
    public void A_voter_whose_log_may_be_short_votes_as_if_it_had_the_latest_log_of_the_others(long logEnd, int lastEpoch, bool isGranted)
    {
        Script script = Damaged(Promises);
        script.Core.Told(script.NowMs, 2, new OffsetAndEpoch(30, 1));
        script.Core.Told(script.NowMs, 3, new OffsetAndEpoch(15, 2));
        Assert.Equal(isGranted, script.Ask<RaftVoteResponse>(Vote(2, 4, logEnd, lastEpoch)).Granted);
    }

    [Fact]
    public void A_log_is_not_short_when_it_is_durable_as_far_as_those_of_all_other_voters()
    {
        Script script = Damaged(Promises);
        script.Core.Told(script.NowMs, 2, new OffsetAndEpoch(10, 1));
        Assert.Equal(Promises, script.Core.Loss);
        script.Core.Told(script.NowMs, 3, new OffsetAndEpoch(15, 1));
        Assert.True(script.Core.Heal(script.NowMs, new OffsetAndEpoch(10, 1), Records(10, 1, 5)));
        script.Take();
        Assert.Equal(Promises, script.Core.Loss);
        script.Flush();
        Assert.Equal(default, script.Core.Loss);
    }

    [Fact]
    public void A_voter_whose_log_may_lack_the_addition_of_the_others_does_not_lead_alone()
    {
        Script script = Damaged(Promises, voters: 1);
        script.After(60_000);
        Assert.Equal((RaftRole.Unattached, Promises), (script.Core.Role, script.Core.Loss));
    }

    [Fact]
    public void A_leader_that_may_be_outdated_does_not_end_the_loss_of_a_voter_without_its_votes()
    {
        Script script = Damaged(Records20 with { Votes = true }, new ElectionState(1, 2, null));
        script.Answer(2, Fetched(null, highWatermark: 10));
        Assert.Equal(Records20.LogEnd, script.Core.Loss.LogEnd);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_intact_voter_seeks_records_after_repeated_refusals_unless_its_disk_is_new(bool hasLog)
    {
        Script script = hasLog ? Damaged(default) : Of(3, new ElectionState(1, -1, null));
        if (!hasLog)
            script.Start();
        for (int round = 0; round < 2; round++)
        {
            Assert.False(script.Core.NeedsHealing);
            Assert.Contains(script.After(ElectionTimeoutMs), effect => effect is SendRequest { Request: RaftVoteRequest });
            script.Answer(2, new RaftVoteResponse(ErrorCode.None, -1, 1, false));
            script.Answer(3, new RaftVoteResponse(ErrorCode.None, -1, 1, false));
        }

        Assert.Equal(hasLog, script.Core.NeedsHealing);
    }

    [Fact]
    public void Records_from_another_source_heal_the_log_only_where_they_continue_it_and_commit_nothing()
    {
        Script script = Damaged(Records20);
        Assert.False(script.Core.Heal(script.NowMs, new OffsetAndEpoch(10, 0), Records(10, 1, 10)));
        Assert.False(script.Core.Heal(script.NowMs, new OffsetAndEpoch(10, 1), Records(11, 1, 9)));
        Assert.True(script.Core.Heal(script.NowMs, new OffsetAndEpoch(10, 1), Records(10, 1, 10)));
        script.Take();
        // The answer to the fetch that was sent with the shorter log.
        script.Answer(2, Fetched(null, highWatermark: 20));
        script.Flush();
        Assert.Equal((default(ReplicaLoss), -1L), (script.Core.Loss, script.Core.HighWatermark));
    }

    [Fact]
    public void A_follower_that_hears_from_its_leader_needs_no_healing()
    {
        Script script = Damaged(Records20, new ElectionState(1, 2, null));
        script.Answer(2, Fetched(Records(10, 1, 1)));
        Assert.False(script.Core.Heal(script.NowMs, new OffsetAndEpoch(11, 1), Records(11, 1, 9)));
    }

    [Fact]
    public void A_leader_whose_log_is_discarded_resigns_and_remembers_its_end()
    {
        Script script = Leading();
        script.Core.LogDiscarded(script.NowMs, OffsetAndEpoch.Bootstrap, Voters(3), 1);
        Assert.Contains(script.Take(), effect => effect is SendRequest { Request: RaftEndEpochRequest });
        Assert.Equal((0L, new OffsetAndEpoch(3, 1)), (script.Core.Log.EndOffset, script.Core.Acknowledged));
        Assert.False(script.Ask<RaftVoteResponse>(Vote(2, 2, logEnd: 2, lastEpoch: 1)).Granted);
    }

    [Fact]
    public void A_voter_without_its_votes_abstains_until_all_others_have_told_their_epoch_and_then_leaves_that_epoch()
    {
        Script script = Damaged(Votes, ElectionState.Initial);
        script.Answer(2, new RaftFetchResponse(ErrorCode.FencedLeaderEpoch, -1, 4, -1, 0, FetchCheck.Valid, null));
        Assert.False(script.Ask<RaftVoteResponse>(Vote(2, 5, lastEpoch: 1)).Granted);
        script.After(FetchTimeoutMs);
        script.AnswerAll(new RaftFetchResponse(ErrorCode.FencedLeaderEpoch, -1, 6, -1, 0, FetchCheck.Valid, null));
        script.AnswerAll(new RaftFetchResponse(ErrorCode.NotLeaderOrFollower, -1, 6, -1, 0, FetchCheck.Valid, null));
        Assert.False(script.Core.Loss.Votes);
        Assert.False(script.Ask<RaftVoteResponse>(Vote(2, 6, lastEpoch: 1)).Granted);
        Assert.True(script.Ask<RaftVoteResponse>(Vote(2, 8, lastEpoch: 1)).Granted);
    }

    [Fact]
    public void A_voter_without_its_votes_follows_anonymously_until_the_leader_has_outlasted_earlier_elections()
    {
        Script script = Damaged(Votes, ElectionState.Initial);
        script.Receive(new RaftBeginEpochRequest(Key(1), 2, 3, []));
        for (int second = 1; second < 10; second++)
        {
            script.After(1000);
            SendRequest next = script.Answer(2, Fetched(null, epoch: 3)).OfType<SendRequest>().Single();
            Assert.Equal(-1, Assert.IsType<RaftFetchRequest>(next.Request).Replica.Id);
        }

        script.After(1000);
        IReadOnlyList<RaftEffect> effects = script.Answer(2, Fetched(null, epoch: 3));
        Assert.Equal(new ElectionState(3, 2, Key(2)), effects.OfType<PersistElection>().Single().State);
        Assert.Equal(Key(1), Assert.IsType<RaftFetchRequest>(effects.OfType<SendRequest>().Single().Request).Replica);
    }

    [Fact]
    public void The_only_voter_leads_in_a_new_epoch_without_its_votes()
    {
        Script script = Damaged(Votes, ElectionState.Initial, voters: 1);
        Assert.Equal((RaftRole.Leader, 3), (script.Core.Role, script.Core.Epoch));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_second_leader_of_an_epoch_is_refused_by_a_voter_with_records_of_it_and_replaced_by_any_other(int epoch, bool refuses)
    {
        Script script = Damaged(default, new ElectionState(epoch, 2, null));
        IReadOnlyList<RaftEffect> effects = script.Receive(new RaftBeginEpochRequest(Key(1), 3, epoch, []));
        Assert.Equal((refuses, refuses ? epoch : epoch + 1), (effects.Contains(new RefuseLeader(3, 0)), script.Core.Epoch));
    }

    [Theory]
    [InlineData(7u, 7u, true)]
    [InlineData(7u, 8u, false)]
    [InlineData(7u, null, true)]
    [InlineData(null, 8u, true)]
    public void A_log_with_another_last_batch_diverges_where_its_epoch_begins(uint? last, uint? own, bool matches)
    {
        RaftCore core = Damaged(default).Core;
        RaftRequest sent = new HistoryCheck(core, _ => last).Outgoing(new RaftFetchRequest(Key(2), 1, 8, 1, 0, 0));
        RaftFetchRequest arrived = new HistoryCheck(core, _ => own).Incoming((RaftFetchRequest)sent);
        Assert.Equal(matches ? null : new OffsetAndEpoch(0, 0), core.Log.Check(arrived).Diverging);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(8)]
    public void A_replica_whose_snapshot_is_of_another_history_refuses(long leaderStart)
    {
        var leader = new LogState();
        leader.StartAfter(new OffsetAndEpoch(leaderStart, 1));
        leader.Append(leaderStart, 20, 1);
        Script script = Of(3, new ElectionState(1, 2, null), static (log, history) =>
        {
            history.Reset(6, Voters(3), 1);
            log.StartAfter(new OffsetAndEpoch(6, 1));
            log.Append(6, 9, 1);
            log.Flushed(10);
        });
        script.Start();
        FetchCheck check = leader.Check(new RaftFetchRequest(Key(1), 1, 10, 1, 0, 0) { IsOtherHistory = true });
        Assert.Single(script.Answer(2, new RaftFetchResponse(ErrorCode.None, 2, 1, -1, leaderStart, check, null)).OfType<RefuseLeader>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_that_learns_of_its_rollback_has_lost_its_promises(bool leads)
    {
        Script script = leads ? Leading() : Following();
        script.Core.RolledBack(script.NowMs);
        Assert.Contains(script.Take(), effect => effect is PersistElection { HasLostVotes: true });
        Assert.Equal((false, Promises with { Votes = true }), (script.Core.IsLeader, script.Core.Loss));
        Assert.False(script.Ask<RaftVoteResponse>(Vote(3, 5, lastEpoch: 4)).Granted);
        Assert.DoesNotContain(script.After(60_000), effect => effect is SendRequest { Request: RaftVoteRequest });
    }

    [Fact]
    public void The_only_voter_goes_on_when_it_learns_of_a_rollback()
    {
        Script script = LeadingAlone();
        script.Core.RolledBack(script.NowMs);
        Assert.Equal((true, default(ReplicaLoss)), (script.Core.IsLeader, script.Core.Loss));
    }

    /// <summary>Starts replica 1 with ten records of epoch 1.</summary>
    private static Script Damaged(ReplicaLoss loss, ElectionState? election = null, int voters = 3)
    {
        Script script = Of(
            voters,
            election ?? new ElectionState(1, -1, null),
            (log, history) =>
            {
                history.Reset(0, Voters(voters), 1);
                log.Epochs.Append(1, 0);
                log.Restore(0, 10, 10);
            },
            loss: loss
        );
        script.Start();
        return script;
    }
}

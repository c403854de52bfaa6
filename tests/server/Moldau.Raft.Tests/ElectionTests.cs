using Moldau.Protocol;

namespace Moldau.Raft.Tests;

public sealed class ElectionTests
{
    private static RaftVoteResponse Granted(int epoch) => new(ErrorCode.None, -1, epoch, true);

    private static RaftVoteResponse Rejected(int epoch) => new(ErrorCode.None, -1, epoch, false);

    [Fact]
    public void A_rejected_pre_vote_does_not_change_the_epoch()
    {
        Script script = Script.Started(3);
        script.After(Script.ElectionTimeoutMs);
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
        script.AnswerAll(Rejected(0));
        Assert.Equal((RaftRole.Unattached, 0), (script.Core.Role, script.Core.Epoch));
    }

    [Fact]
    public void A_lost_election_is_followed_by_a_pause_and_a_pre_vote()
    {
        Script script = Script.Started(3);
        script.After(Script.ElectionTimeoutMs);
        script.Answer(2, Granted(0));
        Assert.Equal((RaftRole.Candidate, 1), (script.Core.Role, script.Core.Epoch));
        script.AnswerAll(Rejected(1));
        Assert.Empty(script.After(49));
        script.After(1);
        Assert.Equal((RaftRole.Prospective, 1), (script.Core.Role, script.Core.Epoch));
    }

    [Fact]
    public void A_higher_epoch_in_a_response_ends_the_candidacy()
    {
        Script script = Script.Started(3);
        script.After(Script.ElectionTimeoutMs);
        script.Answer(2, Granted(0));
        script.Answer(3, new RaftVoteResponse(ErrorCode.FencedLeaderEpoch, 2, 9, false));
        Assert.Equal((RaftRole.Follower, 9, 2), (script.Core.Role, script.Core.Epoch, script.Core.LeaderId));
    }

    /// <summary>A new Kafka node knows no voters, and ends if it is told of a leader without endpoints.</summary>
    [Fact]
    public void While_it_asks_for_votes_it_names_its_leader_with_the_endpoints()
    {
        Script script = Script.Following();
        script.After(Script.FetchTimeoutMs);
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
        RaftFetchResponse response = script.Ask<RaftFetchResponse>(Script.Fetch(9, 0, 0, epoch: 0));
        Assert.Equal((ErrorCode.FencedLeaderEpoch, 2), (response.Error, response.LeaderId));
        Assert.Equal(Script.Voter(2).Endpoints, response.LeaderEndpoints);
    }

    [Fact]
    public void A_late_pre_vote_response_is_not_counted_as_a_vote()
    {
        Script script = Script.Started(3);
        SendRequest[] preVotes =
        [
            .. script.After(Script.ElectionTimeoutMs).OfType<SendRequest>().Where(sent => sent.Request is RaftVoteRequest),
        ];
        Assert.Equal(2, preVotes.Length);
        script.Core.Answered(script.NowMs, 2, preVotes[0].CorrelationId, Granted(0));
        Assert.Equal(RaftRole.Candidate, script.Core.Role);
        script.Core.Answered(script.NowMs, 3, preVotes[1].CorrelationId, Granted(0));
        Assert.Equal(RaftRole.Candidate, script.Core.Role);
    }

    [Fact]
    public void A_candidate_requests_votes_after_its_own_vote_is_durable()
    {
        Script script = Script.Started(3);
        IReadOnlyList<RaftEffect> asked = script.After(Script.ElectionTimeoutMs);
        Assert.All(asked.OfType<SendRequest>().Select(sent => sent.Request).OfType<RaftVoteRequest>(), vote =>
            Assert.True(vote.PreVote && vote.Epoch == 0)
        );

        List<RaftEffect> effects = [.. script.Answer(2, Granted(0))];
        Assert.Equal(new ElectionState(1, -1, Script.Key(1)), Assert.IsType<PersistElection>(effects[0]).State);
        RaftVoteRequest[] votes = [.. effects.OfType<SendRequest>().Select(sent => sent.Request).Cast<RaftVoteRequest>()];
        Assert.Equal(2, votes.Length);
        Assert.All(votes, vote => Assert.True(!vote.PreVote && vote.Epoch == 1 && vote.Candidate == Script.Key(1)));
        Assert.Equal([Script.Key(2), Script.Key(3)], votes.Select(vote => vote.Voter!.Value));
    }

    [Fact]
    public void A_candidate_with_a_majority_becomes_leader_and_informs_the_voters()
    {
        Script script = Script.Started(3);
        script.After(Script.ElectionTimeoutMs);
        script.Answer(2, Granted(0));
        List<RaftEffect> effects = [.. script.Answer(3, Granted(1))];
        Assert.Equal(RaftRole.Leader, script.Core.Role);
        LeaderChangeRecord change = Assert.IsType<LeaderChangeRecord>(Assert.Single(effects.OfType<AppendControlBatch>()).Records[0]);
        Assert.Equal([1, 3], change.GrantingVoters);
        RaftBeginEpochRequest[] begins = [.. effects.OfType<SendRequest>().Select(sent => sent.Request).OfType<RaftBeginEpochRequest>()];
        Assert.Equal(2, begins.Length);
        Assert.True(effects.FindLastIndex(effect => effect is PersistElection) < effects.FindIndex(effect => effect is SendRequest));
    }

    [Fact]
    public void Vote_requests_are_repeated_after_a_timeout_or_failure()
    {
        Script script = Script.Started(3);
        SendRequest[] first =
        [
            .. script.After(Script.ElectionTimeoutMs).OfType<SendRequest>().Where(sent => sent.Request is RaftVoteRequest),
        ];
        script.Core.Unanswered(script.NowMs, 2, first[0].CorrelationId);
        Assert.Empty(script.Take());
        SendRequest again = Assert.Single(script.After(20).OfType<SendRequest>());
        Assert.Equal(2, again.To.Id);
    }

    [Fact]
    public void A_follower_without_successful_fetches_requests_pre_votes_and_follows_its_leader_again_when_refused()
    {
        Script script = Script.Following();
        script.After(Script.FetchTimeoutMs);
        Assert.Equal((RaftRole.Prospective, 1, 2), (script.Core.Role, script.Core.Epoch, script.Core.LeaderId));
        script.AnswerAll(new RaftVoteResponse(ErrorCode.None, 2, 1, false));
        Assert.Equal((RaftRole.Follower, 1, 2), (script.Core.Role, script.Core.Epoch, script.Core.LeaderId));
    }

    [Fact]
    public void An_observer_never_starts_an_election()
    {
        var options = new RaftOptions { Local = Script.Key(9) };
        Script script = Script.Of(3, new ElectionState(1, 2, null), options: options);
        script.Start();
        IReadOnlyList<RaftEffect> effects = script.After(60_000);
        Assert.All(effects.OfType<SendRequest>(), sent => Assert.IsType<RaftFetchRequest>(sent.Request));
        Assert.Equal(1, script.Core.Epoch);
    }

    [Fact]
    public void The_first_preferred_candidate_starts_an_election_at_once_and_the_others_later()
    {
        Script first = Script.Following();
        first.Receive(new RaftEndEpochRequest(2, 1, [Script.Key(1), Script.Key(3)], []));
        Assert.Equal(RaftRole.Prospective, first.Core.Role);

        Script second = Script.Following();
        second.Receive(new RaftEndEpochRequest(2, 1, [Script.Key(3), Script.Key(1)], []));
        Assert.Equal(RaftRole.Follower, second.Core.Role);
        second.After(500);
        Assert.Equal(RaftRole.Prospective, second.Core.Role);
    }

    [Fact]
    public void A_lost_pre_vote_after_a_resignation_is_repeated_without_a_fetch_timeout()
    {
        Script script = Script.Following();
        script.Receive(new RaftEndEpochRequest(2, 1, [Script.Key(1), Script.Key(3)], []));
        script.After(Script.ElectionTimeoutMs);
        Assert.Equal(RaftRole.Follower, script.Core.Role);
        script.After(Script.ElectionTimeoutMs);
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
    }

    [Fact]
    public void A_response_that_a_resignation_has_overtaken_does_not_revive_the_leader()
    {
        Script script = Script.Following();
        script.Receive(new RaftEndEpochRequest(2, 1, [Script.Key(3), Script.Key(1)], []));
        script.Answer(2, Script.Fetched(null));
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(3, 1, preVote: true)).Granted);
        script.After(500);
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
    }

    [Fact]
    public void BeginQuorumEpoch_makes_a_follower_and_an_older_epoch_is_fenced()
    {
        Script script = Script.Started(3);
        RaftBeginEpochResponse answer = script.Ask<RaftBeginEpochResponse>(new RaftBeginEpochRequest(Script.Key(1), 3, 4, []));
        Assert.Equal((ErrorCode.None, 3, 4), (answer.Error, answer.LeaderId, answer.Epoch));
        Assert.Equal(RaftRole.Follower, script.Core.Role);
        Assert.Equal(
            ErrorCode.FencedLeaderEpoch,
            script.Ask<RaftBeginEpochResponse>(new RaftBeginEpochRequest(Script.Key(1), 2, 3, [])).Error
        );
    }

    [Fact]
    public void A_second_leader_of_the_same_epoch_is_not_followed()
    {
        Script script = Script.Following();
        RaftBeginEpochResponse answer = script.Ask<RaftBeginEpochResponse>(new RaftBeginEpochRequest(Script.Key(1), 3, 1, []));
        Assert.Equal((2, -1), (answer.Epoch, answer.LeaderId));
    }

    [Fact]
    public void Higher_epochs_do_not_delay_an_election()
    {
        Script script = Script.Started(3);
        for (int epoch = 2; epoch < 5; epoch++)
        {
            script.After(300);
            script.Receive(Script.Vote(2, epoch, logEnd: 0) with { Voter = new ReplicaKey(1, Script.Directory(9)) });
            script.Core.ElectionPersisted(300);
        }

        script.After(100);
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
    }

    [Fact]
    public void A_leader_without_fetches_from_a_majority_resigns()
    {
        Script script = Script.Leading();
        script.After(1500);
        script.Receive(Script.Fetch(2, 3, 1, maxWaitMs: 0));
        script.After(2900);
        Assert.Equal(RaftRole.Leader, script.Core.Role);
        List<RaftEffect> effects = [.. script.After(100)];
        Assert.Equal(RaftRole.Resigned, script.Core.Role);
        RaftEndEpochRequest end = effects.OfType<SendRequest>().Select(sent => sent.Request).OfType<RaftEndEpochRequest>().First();
        Assert.Equal([Script.Key(2), Script.Key(3)], end.PreferredCandidates);
    }

    [Fact]
    public void A_stopping_leader_is_stopped_after_all_voters_have_acknowledged()
    {
        Script script = Script.Leading();
        script.Core.Stop(script.NowMs);
        script.Take();
        Assert.False(script.Core.IsStopped);
        script.Answer(2, new RaftEndEpochResponse(ErrorCode.None, 1, 1));
        Assert.False(script.Core.IsStopped);
        script.Answer(3, new RaftEndEpochResponse(ErrorCode.None, 1, 1));
        Assert.True(script.Core.IsStopped);
    }

    [Fact]
    public void A_stopping_leader_does_not_wait_for_voters_that_are_down()
    {
        Script script = Script.Leading();
        script.Core.Stop(script.NowMs);
        SendRequest[] sent = [.. script.Take().OfType<SendRequest>()];
        script.Answer(2, new RaftEndEpochResponse(ErrorCode.None, 1, 1));
        script.Core.Unanswered(script.NowMs, 3, sent.Single(request => request.To.Id == 3).CorrelationId);
        Assert.True(script.Core.IsStopped);
    }

    [Fact]
    public void Becomes_a_candidate_at_once_if_a_voter_does_not_support_pre_votes()
    {
        Script script = Script.Started(3);
        script.After(Script.ElectionTimeoutMs);
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
        script.Answer(2, new RaftVoteResponse(ErrorCode.UnsupportedVersion, -1, 0, false));
        Assert.Equal((RaftRole.Candidate, 1), (script.Core.Role, script.Core.Epoch));
        script.Answer(2, Granted(1));
        Assert.Equal(RaftRole.Leader, script.Core.Role);
    }
}

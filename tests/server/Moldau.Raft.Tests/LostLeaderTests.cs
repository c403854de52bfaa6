using Moldau.Protocol;

namespace Moldau.Raft.Tests;

/// <summary>Tests what followers do when their leader has crashed or is silent.</summary>
public sealed class LostLeaderTests
{
    private static readonly RaftVoteResponse Refusal = new(ErrorCode.None, 2, 1, false);

    [Fact]
    public void A_refused_connection_to_the_leader_starts_an_election_before_the_fetch_timeout()
    {
        (Script script, SendRequest fetch) = Following(1);
        Refuse(script, fetch);
        Assert.True(script.Ask<RaftVoteResponse>(PreVote(1, 3)).Granted);
        script.After(50);
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
    }

    [Fact]
    public void Voters_with_higher_ids_start_later()
    {
        (Script script, SendRequest fetch) = Following(3);
        Refuse(script, fetch);
        script.After(99);
        Assert.Equal(RaftRole.Follower, script.Core.Role);
        script.After(1);
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
    }

    [Fact]
    public void A_response_of_the_leader_ends_the_suspicion()
    {
        (Script script, SendRequest fetch) = Following(1);
        Refuse(script, fetch);
        script.Answer(3, new RaftFetchResponse(ErrorCode.NotLeaderOrFollower, 2, 1, -1, 0, FetchCheck.Valid, null));
        script.After(20);
        script.Answer(2, Script.Fetched(null));
        script.After(1000);
        Assert.Equal(RaftRole.Follower, script.Core.Role);
        Assert.False(script.Ask<RaftVoteResponse>(PreVote(1, 3)).Granted);
    }

    [Fact]
    public void A_refusal_before_the_first_fetch_starts_no_election()
    {
        Script script = Script.Of(3, new ElectionState(1, 2, null));
        Refuse(script, script.Start().OfType<SendRequest>().Single());
        script.After(Script.FetchTimeoutMs - 1);
        Assert.Equal(RaftRole.Follower, script.Core.Role);
    }

    [Theory]
    [InlineData(1, 3, 3, RaftRole.Prospective)]
    [InlineData(3, 1, 3, RaftRole.Unattached)]
    [InlineData(1, 3, 4, RaftRole.Unattached)]
    [InlineData(3, 1, 2, RaftRole.Prospective)]
    public void Of_two_voters_that_ask_at_once_the_one_with_less_log_or_the_higher_id_yields(
        int local,
        int rival,
        long rivalEnd,
        RaftRole expected
    )
    {
        Script script = Following(local).Script;
        script.After(Script.FetchTimeoutMs);
        script.Receive(PreVote(local, rival, rivalEnd));
        Assert.Equal(expected, script.Core.Role);
    }

    [Fact]
    public void A_voter_yields_once_in_an_epoch()
    {
        Script script = Following(3).Script;
        script.After(Script.FetchTimeoutMs);
        script.Receive(PreVote(3, 1));
        script.After(Script.ElectionTimeoutMs);
        script.Receive(PreVote(3, 1));
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
    }

    [Fact]
    public void A_voter_that_has_refused_is_asked_once_more_when_it_loses_the_leader_too()
    {
        Script script = Following(1).Script;
        script.After(Script.FetchTimeoutMs);
        script.Answer(3, Refusal);
        Assert.Equal(3, Assert.Single(script.Receive(PreVote(1, 3, logEnd: 2)).OfType<SendRequest>()).To.Id);
        script.Answer(3, Refusal);
        Assert.Empty(script.Receive(PreVote(1, 3, logEnd: 2)).OfType<SendRequest>());
    }

    [Fact]
    public void An_observer_asks_another_voter_and_gives_a_silent_leader_only_one_more_fetch()
    {
        Script script = Following(9).Script;
        Assert.Equal(3, script.After(Script.FetchTimeoutMs).OfType<SendRequest>().Last().To.Id);
        script.Answer(3, new RaftFetchResponse(ErrorCode.NotLeaderOrFollower, 2, 1, -1, 0, FetchCheck.Valid, null));
        Assert.Equal(RaftRole.Follower, script.Core.Role);
        Assert.Equal(1, script.After(750).OfType<SendRequest>().Last().To.Id);
    }

    // A follower of replica 2 with three records, and its pending fetch.
    private static (Script Script, SendRequest Fetch) Following(int local)
    {
        var options = new RaftOptions { Local = Script.Key(local), LocalEndpoints = Script.Voter(local).Endpoints };
        Script script = Script.Of(3, new ElectionState(1, 2, null), options: options);
        script.Start();
        script.Answer(2, Script.Fetched(Script.Records(0, 1, 3)));
        return (script, script.Flush().OfType<SendRequest>().Single());
    }

    private static void Refuse(Script script, SendRequest sent)
    {
        script.Core.Refused(script.NowMs, sent.To.Id, sent.CorrelationId);
        script.Take();
    }

    private static RaftVoteRequest PreVote(int voter, int candidate, long logEnd = 3) =>
        new(Script.Key(voter), Script.Key(candidate), 1, new OffsetAndEpoch(logEnd, 1), PreVote: true);
}

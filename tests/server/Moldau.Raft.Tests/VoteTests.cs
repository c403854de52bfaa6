using Moldau.Protocol;

namespace Moldau.Raft.Tests;

public sealed class VoteTests
{
    [Theory]
    [InlineData(-1, 0)]
    [InlineData(5, -1)]
    [InlineData(5, 3)]
    public void Refuses_an_invalid_log_end(long logEnd, int lastEpoch)
    {
        RaftVoteResponse answer = Script.Started(3).Ask<RaftVoteResponse>(Script.Vote(2, epoch: 3, logEnd, lastEpoch));
        Assert.Equal((ErrorCode.InvalidRequest, false), (answer.Error, answer.Granted));
    }

    [Fact]
    public void Fences_an_older_epoch()
    {
        Script script = Script.Started(3, new ElectionState(5, -1, null));
        RaftVoteResponse answer = script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 4));
        Assert.Equal((ErrorCode.FencedLeaderEpoch, 5, false), (answer.Error, answer.Epoch, answer.Granted));
    }

    [Fact]
    public void Refuses_a_request_for_another_directory_id()
    {
        RaftVoteRequest request = Script.Vote(2, epoch: 3) with { Voter = new ReplicaKey(1, Script.Directory(9)) };
        Assert.Equal(ErrorCode.InvalidVoterKey, Script.Started(3).Ask<RaftVoteResponse>(request).Error);
    }

    [Fact]
    public void Votes_once_per_epoch()
    {
        Script script = Script.Started(3);
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 3)).Granted);
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(3, epoch: 3)).Granted);
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 3)).Granted);
    }

    [Fact]
    public void Remembers_its_vote_across_a_restart()
    {
        Script script = Script.Started(3, new ElectionState(3, -1, Script.Key(2)));
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(3, epoch: 3)).Granted);
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 3)).Granted);
    }

    [Fact]
    public void Refuses_a_candidate_whose_log_is_less_up_to_date()
    {
        Script script = Script.Started(3, new ElectionState(2, -1, null), WithLog(endOffset: 10, epoch: 2));
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 3, logEnd: 100, lastEpoch: 1)).Granted);
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 3, logEnd: 9, lastEpoch: 2)).Granted);
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 3, logEnd: 10, lastEpoch: 2)).Granted);
    }

    /// <summary>Before kraft.version 1, nothing tells a new disk from one whose records have decided elections.</summary>
    [Fact]
    public void A_static_voter_with_an_empty_log_votes_for_records_only_after_it_has_caught_up()
    {
        Script script = Script.Started(3, recovered: static (_, voters) => voters.Reset(0, Script.Voters(3), 0));
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 1, logEnd: 5, lastEpoch: 0)).Granted);
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(3, epoch: 1, logEnd: 0, lastEpoch: 0)).Granted);
        script.Receive(new RaftBeginEpochRequest(Script.Key(1), 2, 2, Script.Voter(2).Endpoints));
        script.AnswerAll(Script.Fetched(Script.Records(0, 2, 3), highWatermark: 3, epoch: 2));
        script.Flush();
        script.AnswerAll(Script.Fetched(null, highWatermark: 3, epoch: 2));
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(3, epoch: 3, logEnd: 3, lastEpoch: 2)).Granted);
    }

    /// <summary>The other voter has all that was committed, and cannot lead without this vote.</summary>
    [Fact]
    public void One_of_two_static_voters_votes_with_an_empty_log()
    {
        Script script = Script.Started(2, recovered: static (_, voters) => voters.Reset(0, Script.Voters(2), 0));
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 1, logEnd: 5, lastEpoch: 0)).Granted);
    }

    [Fact]
    public void Refuses_to_vote_while_it_knows_the_leader()
    {
        Assert.False(Script.Following().Ask<RaftVoteResponse>(Script.Vote(3, epoch: 1)).Granted);
    }

    [Fact]
    public void A_former_leader_does_not_vote_in_its_epoch()
    {
        Script script = Script.Started(3, new ElectionState(3, 1, null));
        Assert.Equal(RaftRole.Resigned, script.Core.Role);
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 3)).Granted);
    }

    [Fact]
    public void A_vote_is_durable_before_it_is_answered()
    {
        List<RaftEffect> effects = [.. Script.Started(3).Receive(Script.Vote(2, epoch: 3))];
        int persisted = effects.FindLastIndex(effect => effect is PersistElection { State: { Epoch: 3, Voted: { Id: 2 } } });
        Assert.InRange(persisted, 0, effects.FindIndex(effect => effect is SendResponse) - 1);
    }

    [Fact]
    public void A_vote_in_a_new_epoch_is_written_once() =>
        Assert.Single(Script.Started(3).Receive(Script.Vote(2, epoch: 3)).OfType<PersistElection>());

    [Fact]
    public void A_pre_vote_is_granted_without_changing_the_election_state()
    {
        Script script = Script.Started(3, new ElectionState(3, -1, null));
        IReadOnlyList<RaftEffect> effects = script.Receive(Script.Vote(2, epoch: 3, preVote: true));
        Assert.True(Assert.IsType<RaftVoteResponse>(Assert.Single(effects.OfType<SendResponse>()).Response).Granted);
        Assert.Empty(effects.OfType<PersistElection>());
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(3, epoch: 3, preVote: true)).Granted);
    }

    [Fact]
    public void A_follower_with_successful_fetches_refuses_pre_votes()
    {
        Script script = Script.Following();
        Assert.True(script.Ask<RaftVoteResponse>(Script.Vote(3, epoch: 1, preVote: true)).Granted);
        script.Answer(2, Script.Fetched(null));
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(3, epoch: 1, preVote: true)).Granted);
    }

    [Fact]
    public void A_leader_refuses_pre_votes_of_its_epoch() =>
        Assert.False(Script.Leading().Ask<RaftVoteResponse>(Script.Vote(3, epoch: 1, preVote: true)).Granted);

    internal static Action<LogState, VoterHistory> WithLog(long endOffset, int epoch) =>
        (log, voters) =>
        {
            log.Restore(0, endOffset, endOffset);
            log.Epochs.Append(epoch, 0);
            voters.Reset(0, Script.Voters(3), 1);
        };

    [Fact]
    public void Requests_no_vote_for_records_that_are_not_durable()
    {
        Script script = Script.Following();
        script.Answer(2, Script.Fetched(Script.Records(0, 1, 5)));
        Assert.Empty(script.After(Script.FetchTimeoutMs).OfType<SendRequest>());
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
        Assert.Equal(
            [5L, 5L],
            script.Flush().OfType<SendRequest>().Select(sent => Assert.IsType<RaftVoteRequest>(sent.Request).LogEnd.Offset)
        );
    }
}

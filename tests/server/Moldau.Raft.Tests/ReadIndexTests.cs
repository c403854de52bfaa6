using Moldau.Protocol;

namespace Moldau.Raft.Tests;

public sealed class ReadIndexTests
{
    private static readonly RaftFetchRequest Read = RaftFetchRequest.ForReadIndex(1);
    private static readonly RaftBeginEpochResponse Accepted = new(ErrorCode.None, 1, 1);

    [Fact]
    public void A_follower_has_no_read_index() =>
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Script.Following().Ask<RaftFetchResponse>(Read).Error);

    [Fact]
    public void A_leader_that_learns_of_a_successor_refuses_the_requests_of_all_rounds()
    {
        Script script = Committed();
        script.Receive(Read, token: 1);
        script.Receive(Read, token: 2);
        Assert.Equal(
            [(1, ErrorCode.NotLeaderOrFollower, -1), (2, ErrorCode.NotLeaderOrFollower, -1)],
            Answers(script.Answer(2, new RaftBeginEpochResponse(ErrorCode.FencedLeaderEpoch, 3, 2)))
        );
    }

    [Fact]
    public void Fetches_do_not_confirm_a_leader()
    {
        Script script = Committed();
        script.Receive(Read);
        Assert.Empty(Answers(script.Receive(Script.Fetch(2, 3, 1), token: 9)));
        Assert.Empty(Answers(script.Receive(Script.Fetch(3, 3, 1), token: 10)));
    }

    [Fact]
    public void Only_the_commit_of_a_record_from_after_the_read_confirms_a_leader()
    {
        Script script = Committed();
        script.Append(1);
        script.Receive(Read);
        script.Append(1);
        script.Flush();
        Assert.Empty(Answers(script.Receive(Script.Fetch(2, 4, 1), token: 9)));
        Assert.Equal([(1, ErrorCode.None, 5)], Answers(script.Receive(Script.Fetch(2, 5, 1), token: 10)));
    }

    [Fact]
    public void A_response_to_a_request_from_before_the_read_does_not_confirm_a_leader()
    {
        Script script = Committed();
        script.Receive(Read, token: 1);
        script.Receive(Read, token: 2);
        Assert.Equal([(1, ErrorCode.None, 3)], Answers(script.Answer(2, Accepted)));
        Assert.Empty(Answers(script.Answer(3, Accepted)));
        Assert.Equal([(2, ErrorCode.None, 3)], Answers(script.Answer(3, Accepted)));
    }

    [Fact]
    public void A_voter_that_has_lost_its_votes_follows_a_leader_without_confirming_it()
    {
        Script script = Script.Of(3, loss: new ReplicaLoss(null, true));
        script.Start();
        RaftBeginEpochResponse answer = script.Ask<RaftBeginEpochResponse>(new RaftBeginEpochRequest(Script.Key(1), 2, 1, []));
        Assert.Equal((ErrorCode.BrokerNotAvailable, RaftRole.Follower), (answer.Error, script.Core.Role));

        Script leader = Committed();
        leader.Receive(Read);
        Assert.Empty(Answers(leader.Answer(2, Accepted with { Error = answer.Error })));
    }

    [Fact]
    public void A_new_leader_answers_when_a_record_of_its_epoch_is_committed()
    {
        Script script = Script.Leading();
        script.Receive(Read);
        Assert.Empty(Answers(script.Answer(2, Accepted)));
        Assert.Equal([(1, ErrorCode.None, 3)], Answers(script.Receive(Script.Fetch(2, 3, 1), token: 9)));
    }

    [Fact]
    public void Requests_that_arrive_during_a_round_share_the_next_one()
    {
        Script script = Committed();
        Assert.Equal(2, script.Receive(Read, token: 1).OfType<SendRequest>().Count());
        Assert.Empty(script.Receive(Read, token: 2));
        Assert.Empty(script.Receive(Read, token: 3));
        script.Answer(2, Accepted);
        Assert.Equal([(2, ErrorCode.None, 3), (3, ErrorCode.None, 3)], Answers(script.Answer(2, Accepted)));
        Assert.Equal(3, script.Core.Log.EndOffset);
    }

    [Fact]
    public void The_only_voter_answers_at_once() => Assert.Equal(3, Script.LeadingAlone().Ask<RaftFetchResponse>(Read).HighWatermark);

    [Fact]
    public void A_leader_that_does_not_know_the_request_answers_it_with_the_high_watermark_and_no_records()
    {
        RaftFetchResponse answer = Committed().Ask<RaftFetchResponse>(Read with { Replica = new ReplicaKey(-1, Uuid.Zero) });
        Assert.Equal((ErrorCode.None, 3, false), (answer.Error, answer.HighWatermark, answer.Check.IsValid));
    }

    private static Script Committed()
    {
        Script script = Script.Leading();
        script.Receive(Script.Fetch(2, 3, 1, maxWaitMs: 0));
        return script;
    }

    private static (long Token, ErrorCode Error, long HighWatermark)[] Answers(IReadOnlyList<RaftEffect> effects) =>
        [
            .. effects
                .OfType<SendResponse>()
                .Select(static sent => (sent.Token, sent.Response.Error, ((RaftFetchResponse)sent.Response).HighWatermark)),
        ];
}

using Moldau.Protocol;

namespace Moldau.Raft.Tests;

/// <summary>Tests changes of the voter set (KIP-853) and of kraft.version on the leader.</summary>
public sealed class VoterChangeTests
{
    private static readonly RaftVersionsResponse Versions = new(ErrorCode.None, 0, 1);
    private static readonly RaftBeginEpochResponse Accepted = new(ErrorCode.None, 1, 1);

    private static RaftAddVoterRequest Add(int id, bool ackWhenCommitted = true) =>
        new(Script.Voter(id) with { MaxKRaftVersion = 0 }, ackWhenCommitted);

    private static RaftVoterChangeResponse? AnswerTo(IEnumerable<RaftEffect> effects, long token = 1) =>
        effects
            .OfType<SendResponse>()
            .Where(sent => sent.Token == token)
            .Select(sent => sent.Response)
            .OfType<RaftVoterChangeResponse>()
            .SingleOrDefault();

    /// <summary>Returns the leader of three, which has committed its first batch. Replica 4 has caught up.</summary>
    private static Script Ready()
    {
        Script script = Script.Leading();
        script.Receive(Script.Fetch(2, 3, 1, maxWaitMs: 0));
        script.Receive(Script.Fetch(4, 3, 1, maxWaitMs: 0));
        Assert.Equal(3, script.Core.HighWatermark);
        return script;
    }

    /// <summary>Lets voters that the leader has asked accept its epoch, and fetch. Returns the effects.</summary>
    private static List<RaftEffect> Confirm(Script script, params int[] voters) =>
        [
            .. voters.SelectMany(id =>
                script.Answer(id, Accepted).Concat(script.Receive(Script.Fetch(id, script.Core.Log.EndOffset, 1, maxWaitMs: 0), token: 9))
            ),
        ];

    private static void AssertRefused(Script script, IReadOnlyList<RaftEffect> effects, string reason)
    {
        Assert.Empty(effects.OfType<ProposeControlBatch>());
        Assert.Equal(ErrorCode.InvalidRequest, AnswerTo(effects)?.Error);
        Assert.Contains(reason, AnswerTo(effects)!.Message);
        Assert.Equal((RaftRole.Leader, Script.Voters(3)), (script.Core.Role, script.Core.Voters.Current));
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(false, 3L)]
    [InlineData(true, null)]
    [InlineData(true, 2L)]
    public void A_voter_is_not_removed_unless_the_others_answer_and_fetch_from_now_on(bool answers, long? fetched)
    {
        // Voter 2 has fetched a moment ago.
        Script script = Ready();
        script.After(1);
        List<RaftEffect> effects = [.. script.Receive(new RaftRemoveVoterRequest(Script.Key(3)))];
        if (answers)
            effects.AddRange(script.Answer(2, Accepted));
        if (fetched is { } offset)
            effects.AddRange(script.Receive(Script.Fetch(2, offset, 1, maxWaitMs: 0), token: 9));
        effects.AddRange(script.After(2000));
        AssertRefused(script, effects, "behind it: 2.");
    }

    [Theory]
    [InlineData(ErrorCode.UnsupportedVersion, "not a controller listener")]
    [InlineData(ErrorCode.InvalidVoterKey, "is not node 4")]
    public void A_node_is_not_added_if_a_broker_or_another_controller_answers_at_its_endpoint(ErrorCode answer, string reason)
    {
        Script script = Ready();
        script.Receive(Add(4));
        script.Answer(4, Versions);
        Assert.Empty(Confirm(script, 2, 3).OfType<ProposeControlBatch>());
        AssertRefused(script, script.Answer(4, new RaftBeginEpochResponse(answer, -1, 1)), reason);
    }

    [Fact]
    public void Adding_a_node_that_does_not_answer_in_time_can_be_repeated()
    {
        Script script = Ready();
        script.Receive(Add(4));
        script.Answer(4, Versions);
        Confirm(script, 2, 3);
        Assert.Equal(ErrorCode.RequestTimedOut, AnswerTo(script.After(2000))?.Error);
        Assert.Equal(Script.Voters(3), script.Core.Voters.Current);
    }

    [Fact]
    public void A_voter_without_a_controller_does_not_stand_for_election()
    {
        Script script = Script.Of(3, options: new RaftOptions { Local = Script.Key(1), CanLead = false });
        script.Start();
        Assert.DoesNotContain(script.After(60_000).OfType<SendRequest>(), static sent => sent.Request is RaftVoteRequest);
    }

    [Fact]
    public void A_voter_is_added_after_it_has_reported_its_versions()
    {
        Script script = Ready();
        SendRequest asked = Assert.Single(script.Receive(Add(4)).OfType<SendRequest>());
        Assert.Equal((4, 9004), (asked.To.Id, asked.To.Endpoints[0].Port));
        Assert.IsType<RaftVersionsRequest>(asked.Request);
        script.Answer(4, Versions);
        script.AppendProposed(Confirm(script, 2, 4));
        Assert.Equal([1, 2, 3, 4], script.Core.Voters.Current.Nodes.Select(voter => voter.Id));
        Assert.Equal(Script.Voter(4), script.Core.Voters.Current.Find(4));

        // Three of four voters are needed now.
        script.Flush();
        Assert.Null(AnswerTo(script.Receive(Script.Fetch(2, 4, 1, maxWaitMs: 0), token: 9)));
        Assert.Equal(3, script.Core.HighWatermark);
        Assert.Equal(ErrorCode.None, AnswerTo(script.Receive(Script.Fetch(4, 4, 1, maxWaitMs: 0), token: 9))?.Error);
        Assert.Equal(4, script.Core.HighWatermark);
    }

    [Fact]
    public void A_voter_that_joins_automatically_gets_its_response_before_the_commit()
    {
        Script script = Ready();
        script.Receive(Add(4, ackWhenCommitted: false));
        script.After(1);
        script.Answer(4, Versions);
        Confirm(script, 2);
        // It does not fetch while it waits for the response.
        Assert.Equal(ErrorCode.None, AnswerTo(script.AppendProposed(script.Answer(4, Accepted)))?.Error);
        Assert.Equal(ErrorCode.RequestTimedOut, script.Ask<RaftVoterChangeResponse>(new RaftRemoveVoterRequest(Script.Key(3))).Error);
    }

    [Fact]
    public void Only_one_change_is_made_at_a_time_and_the_next_one_waits_for_its_commit()
    {
        Script script = Ready();
        script.Receive(new RaftRemoveVoterRequest(Script.Key(3)));
        script.AppendProposed(Confirm(script, 2));
        Assert.Equal(ErrorCode.RequestTimedOut, script.Ask<RaftVoterChangeResponse>(Add(4)).Error);

        // The request expires, but the change is in the log.
        Assert.Equal(ErrorCode.RequestTimedOut, AnswerTo(script.After(2000))?.Error);
        Assert.Contains("commit the latest voter change", script.Ask<RaftVoterChangeResponse>(Add(4)).Message);
        script.Flush();
        script.Receive(Script.Fetch(2, 4, 1, maxWaitMs: 0));
        Assert.Single(script.Receive(Add(4)).OfType<SendRequest>(), sent => sent.Request is RaftVersionsRequest);
    }

    [Fact]
    public void A_proposed_change_blocks_the_next_one_until_it_is_appended()
    {
        Script script = Ready();
        script.Receive(new RaftRemoveVoterRequest(Script.Key(3)));
        IReadOnlyList<RaftEffect> proposed = Confirm(script, 2);
        Assert.Equal(ErrorCode.RequestTimedOut, AnswerTo(script.After(2500))?.Error);
        Assert.Contains("previous voter change", script.Ask<RaftVoterChangeResponse>(new RaftRemoveVoterRequest(Script.Key(2))).Message);
        script.AppendProposed(proposed);
        Assert.Equal(2, script.Core.Voters.Current.Count);
    }

    [Fact]
    public void Nothing_changes_before_a_record_of_the_epoch_is_committed()
    {
        Script script = Script.Leading();
        script.Receive(Script.Fetch(4, 3, 1, maxWaitMs: 0));
        Assert.Equal(ErrorCode.RequestTimedOut, script.Ask<RaftVoterChangeResponse>(Add(4)).Error);
        Assert.Equal(ErrorCode.RequestTimedOut, script.Ask<RaftVoterChangeResponse>(new RaftRemoveVoterRequest(Script.Key(3))).Error);
    }

    [Theory]
    [InlineData(2, ErrorCode.DuplicateVoter)]
    [InlineData(5, ErrorCode.RequestTimedOut)]
    public void Known_voters_and_replicas_that_lag_behind_are_not_added(int id, ErrorCode expected)
    {
        Script script = Ready();
        IReadOnlyList<RaftEffect> effects = script.Receive(Add(id));
        Assert.Empty(effects.OfType<SendRequest>());
        Assert.Equal(expected, AnswerTo(effects)?.Error);
    }

    [Fact]
    public void A_voter_that_does_not_answer_or_is_too_old_is_not_added()
    {
        Script script = Ready();
        int asked = Assert.Single(script.Receive(Add(4)).OfType<SendRequest>()).CorrelationId;
        script.Core.Unanswered(script.NowMs, 4, asked);
        Assert.Equal(ErrorCode.RequestTimedOut, AnswerTo(script.Take())?.Error);
        script.After(20);
        script.Receive(Add(4));
        Assert.Equal(ErrorCode.InvalidRequest, AnswerTo(script.Answer(4, new RaftVersionsResponse(ErrorCode.None, 0, 0)))?.Error);
        Assert.Equal(3, script.Core.Voters.Current.Count);
    }

    [Fact]
    public void The_last_voter_and_a_voter_with_another_directory_cannot_be_removed()
    {
        Assert.Equal(
            ErrorCode.VoterNotFound,
            Script.LeadingAlone().Ask<RaftVoterChangeResponse>(new RaftRemoveVoterRequest(Script.Key(1))).Error
        );
        Assert.Equal(
            ErrorCode.VoterNotFound,
            Ready().Ask<RaftVoterChangeResponse>(new RaftRemoveVoterRequest(new ReplicaKey(2, Script.Directory(77)))).Error
        );
    }

    [Fact]
    public void A_removed_leader_commits_without_its_own_vote_resigns_and_names_successors()
    {
        Script script = Ready();
        script.Receive(new RaftRemoveVoterRequest(Script.Key(1)));
        script.AppendProposed(Confirm(script, 2, 3));
        script.Flush();
        script.Receive(Script.Fetch(3, 4, 1, maxWaitMs: 0), token: 8);
        Assert.Equal((RaftRole.Leader, 3L), (script.Core.Role, script.Core.HighWatermark));
        IReadOnlyList<RaftEffect> effects = script.Receive(Script.Fetch(2, 4, 1, maxWaitMs: 0), token: 9);
        Assert.Equal(ErrorCode.None, AnswerTo(effects)?.Error);
        Assert.Equal(RaftRole.Resigned, script.Core.Role);
        Assert.Equal(
            [Script.Key(2), Script.Key(3)],
            effects.OfType<SendRequest>().Select(sent => sent.Request).OfType<RaftEndEpochRequest>().First().PreferredCandidates
        );
        script.After(60_000);
        Assert.Equal((RaftRole.Unattached, 2), (script.Core.Role, script.Core.Epoch));
    }

    [Fact]
    public void A_leader_that_was_alone_needs_a_majority_after_a_voter_was_added()
    {
        Script script = Script.LeadingAlone();
        script.After(100_000);
        script.Receive(Script.Fetch(2, 3, 1, maxWaitMs: 0));
        script.Receive(Add(2));
        script.Answer(2, Versions);
        script.AppendProposed(Confirm(script, 2));
        script.After(2999);
        Assert.Equal(RaftRole.Leader, script.Core.Role);
        script.After(1);
        Assert.Equal(RaftRole.Resigned, script.Core.Role);
    }

    [Fact]
    public void A_follower_that_becomes_the_only_voter_waits_for_its_leader_to_end()
    {
        Script script = Script.Following();
        var batch = new BatchOutline(0, 0, 1, 100, Voters: Script.Voters(1));
        script.Answer(2, Script.Fetched(new FetchedRecords(new byte[100], [batch])));
        script.Flush();
        Assert.Equal(RaftRole.Follower, script.Core.Role);
        script.Receive(new RaftEndEpochRequest(2, 1, [Script.Key(1)], []));
        Assert.Equal((RaftRole.Leader, 2), (script.Core.Role, script.Core.Epoch));
    }

    [Fact]
    public void A_voter_with_new_endpoints_is_updated_in_the_log()
    {
        Script script = Ready();
        VoterNode moved = Script.Voter(2) with { Endpoints = [new VoterEndpoint("CONTROLLER", "elsewhere", 1)] };
        Assert.Equal(ErrorCode.FencedLeaderEpoch, script.Ask<RaftVoterChangeResponse>(new RaftUpdateVoterRequest(moved, 0)).Error);
        Assert.Equal(
            "elsewhere",
            Assert.Single(script.Receive(new RaftUpdateVoterRequest(moved, 1)).OfType<SendRequest>()).To.Endpoints[0].Host
        );
        Assert.Equal(ErrorCode.None, AnswerTo(script.AppendProposed(script.Answer(2, Versions)))?.Error);
        Assert.Equal(moved, script.Core.Voters.Current.Find(2));
    }

    [Fact]
    public void A_request_ends_with_the_leadership()
    {
        Script script = Ready();
        script.Receive(Add(4));
        Assert.Equal(
            ErrorCode.NotLeaderOrFollower,
            AnswerTo(script.Receive(new RaftBeginEpochRequest(Script.Key(1), 3, 2, []), token: 9))?.Error
        );
        Assert.Equal(ErrorCode.NotLeaderOrFollower, script.Ask<RaftVoterChangeResponse>(Add(4)).Error);
    }

    [Fact]
    public void The_upgrade_from_static_voters_needs_the_report_of_each()
    {
        Script script = Script.Leading(
            static (_, voters) =>
                voters.Reset(
                    0,
                    new VoterSet(
                        Enumerable.Range(1, 3).Select(id => new VoterNode(new ReplicaKey(id, Uuid.Zero), Script.Voter(id).Endpoints, 0, 1))
                    ),
                    0
                )
        );
        script.Receive(Script.Fetch(2, 1, 1, maxWaitMs: 0));
        Assert.Equal(ErrorCode.UnsupportedVersion, script.Ask<RaftVoterChangeResponse>(new RaftRemoveVoterRequest(Script.Key(3))).Error);
        Assert.Equal(ErrorCode.InvalidUpdateVersion, script.Ask<RaftVoterChangeResponse>(new RaftUpgradeRequest(1, false)).Error);
        for (int id = 2; id <= 3; id++)
        {
            script.Receive(new RaftUpdateVoterRequest(Script.Voter(id), 1));
            Assert.Equal(ErrorCode.None, AnswerTo(script.Answer(id, Versions))?.Error);
        }

        Assert.Equal(ErrorCode.None, script.Ask<RaftVoterChangeResponse>(new RaftUpgradeRequest(1, ValidateOnly: true)).Error);
        Assert.Equal(0, script.Core.Voters.KRaftVersion);
        script.AppendProposed(script.Receive(new RaftUpgradeRequest(1, false)));
        script.Flush();
        Assert.Equal(ErrorCode.None, AnswerTo(script.Receive(Script.Fetch(3, 3, 1, maxWaitMs: 0), token: 9))?.Error);
        Assert.Equal((Script.Voters(3), 1), (script.Core.Voters.Current, script.Core.Voters.KRaftVersion));
    }

    [Fact]
    public void A_removed_voter_remains_a_candidate_until_its_removal_is_committed()
    {
        Script script = Script.Started(2, new ElectionState(1, 1, null), static (log, voters) =>
        {
            log.Restore(0, 4, 4);
            log.Epochs.Append(1, 0);
            voters.Reset(0, Script.Voters(2), 1);
            voters.Add(3, new VoterSet([Script.Voter(2)]));
        });
        script.After(10_000);
        Assert.Equal((RaftRole.Prospective, 2), (script.Core.Role, script.Core.Epoch));
        script.Answer(2, new RaftVoteResponse(ErrorCode.None, -1, 2, true));
        Assert.Equal(RaftRole.Candidate, script.Core.Role);
        script.Answer(2, new RaftVoteResponse(ErrorCode.None, -1, 3, true));
        Assert.Equal(RaftRole.Leader, script.Core.Role);
        script.Flush();
        script.Receive(Script.Fetch(2, 5, 3, epoch: 3));
        Assert.Equal((RaftRole.Resigned, 5L), (script.Core.Role, script.Core.HighWatermark));
    }
}

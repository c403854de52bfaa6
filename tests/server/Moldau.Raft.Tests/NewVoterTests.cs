namespace Moldau.Raft.Tests;

/// <summary>
/// Tests elections with static voters whose log is empty: in a new cluster, after their first start, and after the loss of a disk.
/// </summary>
public sealed class NewVoterTests
{
    private static readonly RaftOptions Joining = new()
    {
        Local = Script.Key(1),
        LocalEndpoints = Script.Voter(1).Endpoints,
        JoinsCluster = true,
    };

    [Fact]
    public void Votes_for_a_candidate_that_does_not_know_it()
    {
        Script script = Started();
        Assert.False(Votes(script, candidate: 2, logEnd: 5));
        script.Core.Introduced(2, isKnown: false);
        Assert.False(Votes(script, candidate: 3, logEnd: 5));
        Assert.True(Votes(script, candidate: 2, logEnd: 5));
    }

    [Fact]
    public void Does_not_vote_for_records_if_any_voter_knows_it()
    {
        Script script = Started();
        script.Core.Introduced(2, isKnown: false);
        script.Core.Introduced(3, isKnown: true);
        Assert.False(Votes(script, candidate: 2, logEnd: 5));
    }

    [Fact]
    public void Neither_votes_for_an_empty_log_nor_stands_for_election_in_an_existing_cluster()
    {
        Script script = Started(Joining);
        Assert.False(Votes(script, candidate: 2, logEnd: 0));
        Assert.DoesNotContain(script.After(60_000).OfType<SendRequest>(), static sent => sent.Request is RaftVoteRequest);
    }

    /// <summary>A restart in the middle of the log must not turn a new disk into a voter that was always there.</summary>
    [Fact]
    public void A_new_disk_with_a_part_of_the_log_is_still_new_after_a_restart()
    {
        Script script = Script.Of(
            3,
            new ElectionState(1, -1, null),
            static (log, voters) =>
            {
                log.Restore(0, 4, 4);
                log.Epochs.Append(1, 0);
                voters.Reset(0, Script.Voters(3), 0);
            },
            Joining
        );
        script.Start();
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 2, logEnd: 9, lastEpoch: 1, preVote: true)).Granted);
        Assert.DoesNotContain(script.After(20_000).OfType<SendRequest>(), static sent => sent.Request is RaftVoteRequest);
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_stored_new_disk_elects_and_is_elected_only_by_a_voter_that_does_not_know_it(bool? isKnown, bool elects)
    {
        Script script = PartlyFetched();
        if (isKnown is { } known)
            script.Core.Introduced(2, known);
        Assert.Equal(elects, script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 1, logEnd: 9, lastEpoch: 1, preVote: true)).Granted);
        WaitForPreVote(script);
        script.Answer(2, new RaftVoteResponse(Protocol.ErrorCode.None, -1, 1, true));
        Assert.Equal((elects, !elects), (script.Core.Role == RaftRole.Candidate, script.Core.HasForgotten));
    }

    [Fact]
    public void A_new_disk_does_not_skip_the_pre_vote_for_a_voter_that_lacks_it()
    {
        Script script = PartlyFetched();
        WaitForPreVote(script);
        script.Answer(2, new RaftVoteResponse(Protocol.ErrorCode.UnsupportedVersion, -1, 1, false));
        Assert.NotEqual(RaftRole.Candidate, script.Core.Role);
    }

    [Fact]
    public void An_empty_log_that_has_stood_without_a_pre_vote_still_refuses_a_voter_that_knows_it()
    {
        Script script = Script.Of(
            3,
            ElectionState.Initial,
            static (_, voters) => voters.Reset(0, Script.Voters(3), 0),
            Joining with
            {
                JoinsCluster = false,
            }
        );
        script.Start();
        script.Core.Introduced(2, isKnown: true);
        WaitForPreVote(script);
        script.Answer(2, new RaftVoteResponse(Protocol.ErrorCode.UnsupportedVersion, -1, 0, false));
        Assert.Equal(RaftRole.Candidate, script.Core.Role);
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(2, script.Core.Epoch + 1, logEnd: 9, lastEpoch: 1, preVote: false)).Granted);
    }

    /// <summary>The other two have elected the leader without it, and commit each record before it has flushed that.</summary>
    [Theory]
    [InlineData(5, true, true)]
    [InlineData(5, false, false)]
    [InlineData(6, true, false)]
    public void Votes_once_it_has_flushed_what_a_stopped_leader_had_committed(long highWatermark, bool isFlushed, bool votes)
    {
        Script script = Started();
        script.Receive(new RaftBeginEpochRequest(Script.Key(1), 2, 1, Script.Voter(2).Endpoints));
        script.Answer(2, Script.Fetched(Script.Records(0, epoch: 1, 5), highWatermark));
        script.Receive(new RaftEndEpochRequest(2, 1, [Script.Key(3)], Script.Voter(2).Endpoints));
        if (isFlushed)
            script.Flush();
        Assert.Equal(votes, script.Ask<RaftVoteResponse>(Script.Vote(3, epoch: 1, logEnd: 6, lastEpoch: 1, preVote: true)).Granted);
    }

    [Fact]
    public void Records_that_replace_a_discarded_log_do_not_count_as_the_committed_ones()
    {
        Script script = Started();
        script.Receive(new RaftBeginEpochRequest(Script.Key(1), 2, 2, Script.Voter(2).Endpoints));
        script.Answer(2, Script.Fetched(Script.Records(0, epoch: 1, 5), highWatermark: 10, epoch: 2));
        script.Flush();
        script.Answer(2, Script.Fetched(Script.Records(5, epoch: 2, 5), highWatermark: 10, epoch: 2));
        script.Core.LogDiscarded(script.NowMs, null, Script.Voters(3), 0);
        Assert.True(script.Core.Heal(script.NowMs, script.Core.Log.End, Script.Records(0, epoch: 1, 5, 7)));
        script.Flush();
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(3, epoch: 2, logEnd: 12, lastEpoch: 1, preVote: true)).Granted);
    }

    /// <summary>Its quorum-state shows that the disk has been there since.</summary>
    [Fact]
    public void A_voter_that_has_voted_with_its_empty_log_keeps_its_vote()
    {
        Script script = Started(Joining, new ElectionState(1, -1, Script.Key(2)));
        Assert.True(Votes(script, candidate: 2, logEnd: 1, epoch: 2));
    }

    [Fact]
    public void An_empty_log_leads_only_after_every_voter_has_agreed_or_had_time_to_start()
    {
        Script script = Started();
        script.After(Script.ElectionTimeoutMs);
        script.Answer(2, new RaftVoteResponse(Protocol.ErrorCode.None, -1, 0, true));
        Assert.Equal(RaftRole.Prospective, script.Core.Role);
        script.Answer(3, new RaftVoteResponse(Protocol.ErrorCode.None, -1, 0, true));
        Assert.Equal(RaftRole.Candidate, script.Core.Role);

        Script alone = Started();
        WaitForPreVote(alone);
        alone.Answer(2, new RaftVoteResponse(Protocol.ErrorCode.None, -1, 0, true));
        // The absent voter may have a log with the first epochs.
        Assert.Equal((RaftRole.Candidate, 1000), (alone.Core.Role, alone.Core.Epoch));
    }

    [Theory]
    [InlineData(Protocol.ErrorCode.None)]
    [InlineData(Protocol.ErrorCode.InconsistentClusterId)]
    public void An_empty_log_does_not_lead_against_the_vote_of_a_voter(Protocol.ErrorCode error)
    {
        Script script = Started();
        WaitForPreVote(script);
        script.Answer(3, new RaftVoteResponse(error, -1, 0, false));
        script.Answer(2, new RaftVoteResponse(Protocol.ErrorCode.None, -1, 0, true));
        Assert.NotEqual(RaftRole.Candidate, script.Core.Role);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_empty_initial_voter_votes_for_records_after_a_while_unless_it_is_known(bool isKnown)
    {
        Script script = Script.Of(3, options: new RaftOptions { Local = Script.Key(1), RepeatsDirectoryIds = true });
        script.Start();
        Assert.False(Votes(script, candidate: 2, logEnd: 5));
        if (isKnown)
            script.Core.Introduced(3, isKnown);
        for (int i = 0; i < 4; i++)
        {
            script.After(2000);
            Assert.False(Votes(script, candidate: 2, logEnd: 5));
        }

        script.After(2000);
        Assert.Equal(!isKnown, Votes(script, candidate: 2, logEnd: 5));
    }

    [Fact]
    public void An_empty_initial_voter_does_not_count_the_time_in_which_the_candidate_was_away()
    {
        Script script = Script.Of(3, options: new RaftOptions { Local = Script.Key(1), RepeatsDirectoryIds = true });
        script.Start();
        Assert.False(Votes(script, candidate: 2, logEnd: 5));
        script.After(60_000);
        Assert.False(Votes(script, candidate: 2, logEnd: 5));
    }

    [Fact]
    public void An_initial_voter_that_was_alone_gives_a_returning_voter_the_time_to_remember_it()
    {
        Script script = PartlyFetched(kraftVersion: 1);
        WaitForPreVote(script);
        script.Answer(2, new RaftVoteResponse(Protocol.ErrorCode.None, -1, 1, true));
        Assert.NotEqual(RaftRole.Candidate, script.Core.Role);
        Assert.False(script.Ask<RaftVoteResponse>(Script.Vote(2, epoch: 1, logEnd: 9, lastEpoch: 1, preVote: true)).Granted);
    }

    /// <summary>The objection of that voter may come after the pre-vote of the other one.</summary>
    [Fact]
    public void An_empty_log_neither_leads_nor_is_elected_by_a_voter_that_another_one_knows()
    {
        Script script = Started();
        script.Core.Introduced(3, isKnown: true);
        WaitForPreVote(script);
        script.Answer(2, new RaftVoteResponse(Protocol.ErrorCode.None, -1, 0, true));
        Assert.NotEqual(RaftRole.Candidate, script.Core.Role);
        Assert.False(Votes(script, candidate: 2, logEnd: 0));
    }

    private static Script PartlyFetched(short kraftVersion = 0)
    {
        Script script = Script.Of(
            3,
            new ElectionState(1, -1, null),
            (log, voters) =>
            {
                log.Restore(0, 4, 4);
                log.Epochs.Append(1, 0);
                voters.Reset(0, Script.Voters(3), kraftVersion);
            },
            Joining with
            {
                JoinsCluster = false,
                HadForgotten = true,
                RepeatsDirectoryIds = true,
            }
        );
        script.Start();
        return script;
    }

    // After the time that the others have to start.
    private static void WaitForPreVote(Script script)
    {
        script.After(12 * Script.ElectionTimeoutMs);
        while (script.Core.Role != RaftRole.Prospective)
            script.After(100);
    }

    private static bool Votes(Script script, int candidate, long logEnd, int epoch = 1) =>
        script.Ask<RaftVoteResponse>(Script.Vote(candidate, epoch, logEnd, lastEpoch: 0, preVote: true)).Granted;

    private static Script Started(RaftOptions? options = null, ElectionState? election = null)
    {
        Script script = Script.Of(3, election, static (_, voters) => voters.Reset(0, Script.Voters(3), 0), options);
        script.Start();
        return script;
    }
}

using Moldau.Protocol;

namespace Moldau.Raft.Tests;

public sealed class FollowerTests
{
    [Fact]
    public void Does_not_fetch_until_its_log_is_durable()
    {
        Script script = Script.Following();
        IReadOnlyList<RaftEffect> effects = script.Answer(2, Script.Fetched(Script.Records(0, 1, 3, 2)));
        Assert.Single(effects.OfType<AppendFetched>());
        Assert.Empty(effects.OfType<SendRequest>());
        RaftFetchRequest next = Assert.IsType<RaftFetchRequest>(Assert.Single(script.Flush().OfType<SendRequest>()).Request);
        Assert.Equal((5L, 1), (next.FetchOffset, next.LastFetchedEpoch));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(0, 2)]
    public void Refuses_batches_with_an_offset_gap_or_a_higher_epoch(long baseOffset, int epoch)
    {
        Script script = Script.Following();
        IReadOnlyList<RaftEffect> effects = script.Answer(2, Script.Fetched(Script.Records(baseOffset, epoch, 3)));
        Assert.Empty(effects.OfType<AppendFetched>());
        Assert.Equal(0, script.Core.Log.EndOffset);
        Assert.Single(script.After(20).OfType<SendRequest>());
    }

    [Fact]
    public void Limits_the_leaders_high_watermark_to_its_own_log()
    {
        Script script = Script.Following();
        IReadOnlyList<RaftEffect> effects = script.Answer(2, Script.Fetched(Script.Records(0, 1, 3), highWatermark: 10));
        Assert.Equal(new HighWatermarkMoved(3), effects.OfType<HighWatermarkMoved>().Single());
    }

    [Fact]
    public void Remembers_what_was_committed_when_it_first_heard_from_the_leader()
    {
        Script script = Script.Following();
        Assert.Equal(-1, script.Core.CommittedAtStart);
        script.Answer(2, Script.Fetched(Script.Records(0, 1, 3), highWatermark: 10));
        script.Flush();
        script.Answer(2, Script.Fetched(Script.Records(3, 1, 3), highWatermark: 12));
        Assert.Equal(10, script.Core.CommittedAtStart);
    }

    [Fact]
    public void Truncates_its_log_where_it_diverges_from_the_leaders()
    {
        Script script = Script.Following(
            (log, voters) =>
            {
                log.Restore(0, 20, 20);
                log.Epochs.Append(0, 0);
                log.Epochs.Append(1, 12);
                voters.Reset(0, Script.Voters(3), 1);
            }
        );
        var diverging = new RaftFetchResponse(ErrorCode.None, 2, 1, -1, 0, new FetchCheck(new OffsetAndEpoch(8, 0), null), null);
        IReadOnlyList<RaftEffect> effects = script.Answer(2, diverging);
        Assert.Equal(new TruncateLog(8), effects[0]);
        RaftFetchRequest next = Assert.IsType<RaftFetchRequest>(Assert.Single(effects.OfType<SendRequest>()).Request);
        Assert.Equal((8L, 0), (next.FetchOffset, next.LastFetchedEpoch));
    }

    [Fact]
    public void A_leader_that_lacks_committed_records_is_refused()
    {
        Script script = Script.Following();
        script.Answer(2, Script.Fetched(Script.Records(0, 1, 5), highWatermark: 5));
        script.Flush();
        var diverging = new RaftFetchResponse(ErrorCode.None, 2, 1, -1, 0, new FetchCheck(new OffsetAndEpoch(2, 1), null), null);
        Assert.Contains(new RefuseLeader(2, 2), script.Answer(2, diverging));
        Assert.False(script.Core.TryDropTail(script.NowMs, 2));
        Assert.Equal(5, script.Core.Log.EndOffset);
    }

    [Fact]
    public void A_committed_tail_of_an_earlier_run_is_dropped_with_its_snapshot_but_not_its_voters()
    {
        Script script = Script.Following(
            static (log, voters) =>
            {
                log.Restore(0, 20, 20);
                log.Epochs.Append(1, 0);
                log.AddSnapshot(new OffsetAndEpoch(15, 1));
                voters.Reset(15, Script.Voters(3), 1);
            }
        );
        var diverging = new RaftFetchResponse(ErrorCode.None, 2, 1, -1, 0, new FetchCheck(new OffsetAndEpoch(12, 1), null), null);
        Assert.Contains(new RefuseLeader(2, 12), script.Answer(2, diverging));

        Assert.True(script.Core.TryDropTail(script.NowMs, 12));

        Assert.Equal([new DeleteSnapshotsAfter(12), new TruncateLog(12)], script.Take().Take(2));
        Assert.Equal((new OffsetAndEpoch(12, 1), 3), (script.Core.Acknowledged, script.Core.Voters.Current.Count));
    }

    [Fact]
    public void A_flush_that_started_before_a_truncation_is_ignored()
    {
        Script script = Script.Following();
        script.Answer(2, Script.Fetched(Script.Records(0, 1, 5)));
        int before = script.Core.Log.Generation;
        script.Flush();
        script.Answer(2, new RaftFetchResponse(ErrorCode.None, 2, 1, -1, 0, new FetchCheck(new OffsetAndEpoch(2, 1), null), null));
        script.Answer(2, Script.Fetched(Script.Records(2, 1, 3)));
        Assert.Empty(script.Flushed(5, before));
        Assert.Equal(2, script.Core.Log.FlushedOffset);
    }

    [Fact]
    public void A_voter_set_applies_from_its_record_on_until_the_record_is_truncated()
    {
        Script script = Script.Following();
        var batch = new BatchOutline(0, 2, 1, 100, KRaftVersion: 1, Voters: Script.Voters(2));
        script.Answer(2, Script.Fetched(new FetchedRecords(new byte[100], [batch])));
        Assert.Equal(2, script.Core.Voters.Current.Count);
        script.Flush();
        script.Answer(2, new RaftFetchResponse(ErrorCode.None, 2, 1, -1, 0, new FetchCheck(new OffsetAndEpoch(0, 0), null), null));
        Assert.Equal(3, script.Core.Voters.Current.Count);
    }

    [Fact]
    public void Fetches_a_snapshot_in_parts_and_continues_after_it()
    {
        Script script = Script.Following();
        var id = new OffsetAndEpoch(40, 1);
        IReadOnlyList<RaftEffect> effects = script.Answer(
            2,
            new RaftFetchResponse(ErrorCode.None, 2, 1, 50, 40, new FetchCheck(null, id), null)
        );
        Assert.Equal(new BeginSnapshotFetch(id), effects[0]);
        Assert.Equal(0, Assert.IsType<RaftFetchSnapshotRequest>(effects.OfType<SendRequest>().Single().Request).Position);

        effects = script.Answer(2, new RaftFetchSnapshotResponse(ErrorCode.None, 2, 1, id, 30, 0, new byte[20]));
        Assert.Equal(20, Assert.IsType<RaftFetchSnapshotRequest>(effects.OfType<SendRequest>().Single().Request).Position);

        effects = script.Answer(2, new RaftFetchSnapshotResponse(ErrorCode.None, 2, 1, id, 30, 20, new byte[10]));
        Assert.Equal(new InstallSnapshot(id), effects[^1]);
        Assert.Empty(effects.OfType<SendRequest>());

        script.Core.SnapshotInstalled(script.NowMs, id, Script.Voters(3), 1);
        effects = script.Take();
        Assert.Equal(new HighWatermarkMoved(40), effects[0]);
        RaftFetchRequest next = Assert.IsType<RaftFetchRequest>(effects.OfType<SendRequest>().Single().Request);
        Assert.Equal((40L, 1), (next.FetchOffset, next.LastFetchedEpoch));
        Assert.Equal(39, script.Core.Voters.CurrentOffset);
    }

    [Theory]
    [InlineData(41, 0, 10)]
    [InlineData(40, 5, 10)]
    [InlineData(40, 0, 31)]
    [InlineData(40, 0, 0)]
    public void An_unexpected_part_of_a_snapshot_is_not_written(long endOffset, long position, int bytes)
    {
        Script script = Script.Following();
        script.Answer(2, new RaftFetchResponse(ErrorCode.None, 2, 1, 50, 40, new FetchCheck(null, new OffsetAndEpoch(40, 1)), null));
        IReadOnlyList<RaftEffect> effects = script.Answer(
            2,
            new RaftFetchSnapshotResponse(ErrorCode.None, 2, 1, new OffsetAndEpoch(endOffset, 1), 30, position, new byte[bytes])
        );
        Assert.Empty(effects.OfType<AppendSnapshotPiece>());
    }

    [Fact]
    public void A_snapshot_that_the_leader_has_deleted_is_abandoned()
    {
        Script script = Script.Following();
        var id = new OffsetAndEpoch(40, 1);
        script.Answer(2, new RaftFetchResponse(ErrorCode.None, 2, 1, 50, 40, new FetchCheck(null, id), null));
        IReadOnlyList<RaftEffect> effects = script.Answer(
            2,
            new RaftFetchSnapshotResponse(ErrorCode.SnapshotNotFound, 2, 1, id, 0, 0, default)
        );
        Assert.IsType<RaftFetchRequest>(effects.OfType<SendRequest>().Single().Request);
    }

    [Fact]
    public void A_new_leader_does_not_interrupt_the_installation_of_a_snapshot()
    {
        Script script = Script.Following();
        var id = new OffsetAndEpoch(40, 1);
        script.Answer(2, new RaftFetchResponse(ErrorCode.None, 2, 1, 50, 40, new FetchCheck(null, id), null));
        script.Answer(2, new RaftFetchSnapshotResponse(ErrorCode.None, 2, 1, id, 30, 0, new byte[30]));
        Assert.Empty(script.Receive(new RaftBeginEpochRequest(Script.Key(1), 3, 2, [])).OfType<SendRequest>());
        Assert.Empty(script.After(10_000).OfType<SendRequest>());
        Assert.Equal((RaftRole.Follower, 3), (script.Core.Role, script.Core.LeaderId));

        script.Core.SnapshotInstalled(script.NowMs, id, Script.Voters(3), 1);
        SendRequest next = Assert.Single(script.Take().OfType<SendRequest>());
        Assert.Equal((3, 40L), (next.To.Id, Assert.IsType<RaftFetchRequest>(next.Request).FetchOffset));
    }

    [Fact]
    public void Asks_another_voter_while_the_leader_cannot_be_reached_but_expects_one_response()
    {
        Script script = Script.Of(3, new ElectionState(1, 2, null));
        int toLeader = Assert.Single(script.Start().OfType<SendRequest>()).CorrelationId;
        script.Core.Unanswered(script.NowMs, 2, toLeader);
        SendRequest other = Assert.Single(script.Take().OfType<SendRequest>());
        Assert.Equal(3, other.To.Id);
        Assert.Equal(2, Assert.Single(script.After(20).OfType<SendRequest>()).To.Id);

        // The leader was asked again: what the other voter says about the log comes too late.
        script.Core.Answered(script.NowMs, 3, other.CorrelationId, Script.Fetched(Script.Records(0, 1, 3)));
        Assert.Empty(script.Take());
    }

    [Fact]
    public void Requests_have_the_configured_sizes()
    {
        var options = new RaftOptions
        {
            Local = Script.Key(1),
            LocalEndpoints = Script.Voter(1).Endpoints,
            FetchMaxBytes = 100,
            FetchSnapshotMaxBytes = 200,
        };
        Script script = Script.Of(3, new ElectionState(1, 2, null), options: options);
        Assert.Equal(100, Assert.IsType<RaftFetchRequest>(script.Start().OfType<SendRequest>().Single().Request).MaxBytes);
        var snapshot = new FetchCheck(null, new OffsetAndEpoch(10, 1));
        IReadOnlyList<RaftEffect> effects = script.Answer(2, new RaftFetchResponse(ErrorCode.None, 2, 1, 10, 10, snapshot, null));
        Assert.Equal(200, Assert.IsType<RaftFetchSnapshotRequest>(effects.OfType<SendRequest>().Single().Request).MaxBytes);
    }
}

using Moldau.Protocol;

namespace Moldau.Tiering.Tests.Rules;

/// <summary>Tests which remote segments count for a log, and which are deleted. A segment has ten bytes for each offset.</summary>
public sealed class TierRuleTests
{
    private static readonly Lineage OneEpoch = new([new(0, 0)]);

    // An unclean election has replaced the records from offset 15 on.
    private static readonly Lineage Elected = new([new(0, 0), new(2, 15)]);

    private int ids;

    [Fact]
    public void KAFKA_15241_The_copy_of_a_lost_epoch_does_not_count_as_tiered()
    {
        RemoteLog remote = Of(Segment(0, 9), Segment(10, 19), Segment(20, 29, epoch: 1));
        Assert.Equal(10, Elected.CopiedEnd(remote, 0, highWatermark: 100));
        Assert.Equal([(0, 10), (10, 15)], Spans(remote, Elected));
    }

    [Fact]
    public void After_an_unclean_election_each_offset_is_read_from_the_segment_of_its_epoch()
    {
        RemoteSegment lost = Segment(10, 19),
            own = Segment(12, 24) with { Epochs = [new(0, 12), new(2, 15)] };
        var chain = new RemoteChain(Of(Segment(0, 9), lost, own), Elected);
        Assert.Equal([new(lost, 10, 15), new(own, 15, 25)], chain.After(10));
    }

    [Fact]
    public void A_segment_that_reaches_past_the_high_watermark_frees_nothing_on_the_disk() =>
        Assert.Equal(10, OneEpoch.CopiedEnd(Of(Segment(0, 9), Segment(10, 19)), 0, highWatermark: 19));

    [Fact]
    public void Nothing_after_a_gap_or_an_unfinished_copy_counts_as_tiered()
    {
        Assert.Equal(10, OneEpoch.CopiedEnd(Of(Segment(0, 9), Segment(20, 29)), 0, 100));
        Assert.Equal(10, OneEpoch.CopiedEnd(Of(Segment(0, 9), Started(10, 19), Segment(20, 29)), 0, 100));
    }

    [Fact]
    public void A_log_that_has_lost_its_early_epochs_keeps_its_segments() =>
        Assert.Equal([(0, 10), (10, 20)], Spans(Of(Segment(0, 9), Segment(10, 19, epoch: 1)), new Lineage([new(4, 20)])));

    [Fact]
    public void KAFKA_20732_Offsets_that_two_leaders_have_copied_count_once_for_the_retention()
    {
        RemoteLog remote = Of(Segment(0, 9), Segment(10, 19), Segment(10, 19), Segment(5, 14), Started(20, 29));
        var chain = new RemoteChain(remote, OneEpoch);
        Assert.Equal(0, TierRetention.NextStart(chain, 0, localOnlyBytes: 50, retentionBytes: 151, long.MinValue));
    }

    [Theory]
    [InlineData(251, 0)]
    [InlineData(250, 10)]
    [InlineData(150, 20)]
    [InlineData(0, 30)]
    [InlineData(-1, 0)]
    public void Retention_keeps_at_least_its_bytes(long retentionBytes, long start)
    {
        var chain = new RemoteChain(Of(Segment(0, 9), Segment(10, 19), Segment(20, 29)), OneEpoch);
        Assert.Equal(start, TierRetention.NextStart(chain, 0, localOnlyBytes: 50, retentionBytes, long.MinValue));
    }

    [Fact]
    public void Retention_by_time_stops_at_the_first_segment_that_has_not_expired()
    {
        RemoteLog remote = Of(Segment(0, 9), Segment(10, 19) with { MaxTimestampMs = 500 }, Segment(20, 29));
        Assert.Equal(10, TierRetention.NextStart(new RemoteChain(remote, OneEpoch), 0, 0, -1, expiredBeforeMs: 100));
    }

    [Fact]
    public void KAFKA_15352_Only_segments_before_the_start_are_deleted()
    {
        RemoteLog remote = Of(Segment(0, 9), Segment(10, 19));
        Assert.Equal([0], Garbage(remote, OneEpoch, logStart: 19));
    }

    [Fact]
    public void KAFKA_17428_A_failed_upload_is_deleted_when_others_have_its_records()
    {
        RemoteLog remote = Of(Segment(0, 9), Started(10, 19), Segment(10, 14));
        Assert.Empty(Garbage(remote, OneEpoch, 0));
        Assert.Equal([10], Garbage(remote.With(Segment(15, 24)), OneEpoch, 0));
    }

    [Fact]
    public void KAFKA_16511_A_segment_whose_first_epoch_lies_before_the_start_is_read_and_expires()
    {
        var afterDeletion = new Lineage([new(2, 15)]);
        RemoteLog remote = Of(Segment(0, 9), Segment(10, 19) with { Epochs = [new(0, 10), new(2, 12)] });
        Assert.Equal([0], Garbage(remote, afterDeletion, logStart: 15));
        Assert.Equal(20, TierRetention.NextStart(new RemoteChain(remote, afterDeletion), 15, 0, -1, expiredBeforeMs: 100));
        Assert.Equal([0, 10], Garbage(remote, new Lineage([new(2, 20)]), logStart: 20));
    }

    [Fact]
    public void KAFKA_17062_Failed_uploads_do_not_count_for_the_retention()
    {
        var chain = new RemoteChain(Of(Segment(0, 9), Started(10, 19), Started(10, 19), Started(10, 19)), OneEpoch);
        Assert.Equal(0, TierRetention.NextStart(chain, 0, localOnlyBytes: 100, retentionBytes: 150, long.MinValue));
    }

    [Fact]
    public void KAFKA_17062_A_deletion_that_was_begun_is_finished() =>
        Assert.Equal([10], Garbage(Of(Segment(10, 19) with { State = RemoteSegmentState.DeleteStarted }), OneEpoch, 0));

    [Fact]
    public void A_leader_that_was_replaced_deletes_nothing_of_its_successor()
    {
        RemoteLog remote = Of(Segment(0, 9, epoch: 9), Segment(20, 29), Started(20, 29) with { Epochs = [new(9, 20)] });
        Assert.Empty(Garbage(remote, OneEpoch, logStart: 20));
    }

    [Theory]
    [InlineData(0, 40, 10)]
    [InlineData(12, 40, 12)]
    [InlineData(0, 5, 5)]
    [InlineData(25, 40, 40)]
    // A truncation has lowered the starts while they were read.
    [InlineData(12, 5, 5)]
    public void The_first_available_offset_is_in_the_tier_or_on_the_disk(long logStart, long localStart, long first) =>
        Assert.Equal(first, new RemoteChain(Of(Segment(10, 19)), OneEpoch).FirstAvailable(logStart, localStart));

    private static RemoteLog Of(params RemoteSegment[] segments) =>
        segments.Aggregate(RemoteLog.Empty, static (log, next) => log.With(next));

    private static IEnumerable<(long, long)> Spans(RemoteLog remote, Lineage lineage) =>
        new RemoteChain(remote, lineage).Spans.Select(static span => (span.From, span.To));

    private static IEnumerable<long> Garbage(RemoteLog remote, Lineage lineage, long logStart) =>
        TierRetention.Garbage(remote, lineage, logStart, highWatermark: 100, leaderEpoch: 5).Select(static each => each.StartOffset);

    private RemoteSegment Started(long start, long end) => Segment(start, end) with { State = RemoteSegmentState.CopyStarted };

    private RemoteSegment Segment(long start, long end, int epoch = 0) =>
        new()
        {
            Partition = new RemotePartition(new Uuid(1, 1), "t", 0),
            Id = new Uuid(2, ++ids),
            StartOffset = start,
            EndOffset = end,
            MaxTimestampMs = 0,
            SizeBytes = (int)(end + 1 - start) * 10,
            Epochs = [new SegmentEpoch(epoch, start)],
            State = RemoteSegmentState.CopyFinished,
        };
}

using Moldau.Mirroring.Service.Copying;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage;

namespace Moldau.Mirroring.Tests;

public sealed class CopyRuleTests
{
    private static readonly CopyPosition Begun = new(LeaderEpoch: 3) { Start = 0, IsBegun = true };

    [Fact]
    public void Consent_for_consumed_records_does_not_cover_what_the_source_deletes_later()
    {
        CopyPosition accepted = CopyRules.Located(Begun, 2, 5, 20, isByTime: false).WithConsent(to: 7);
        Assert.True(CopyRules.Located(accepted, 2, 7, 20, isByTime: false) is { Stop: null, SkipTo: 7 });

        CopyPosition stopped = CopyRules.Located(accepted, 2, 8, 20, isByTime: false);
        Assert.True(stopped is { Stop: { Kind: StopKind.Overtaken, IsAccepted: false }, SkipTo: 0 });
        Assert.True(CopyRules.Located(stopped.WithConsent(), 2, 9, 20, isByTime: false) is { Stop: null, SkipTo: 9 });
    }

    [Fact]
    public void Records_that_are_copied_without_schemas_are_noted_although_they_show_no_id()
    {
        var facts = new CopyFacts(0, FetchedRun.Read(Batch(0), 0), 1, [], MayHaveMissed: false) { MissingSchemaIds = [] };
        CopyPosition noted = CopyRules.Fetched(Begun, facts);
        Assert.True(noted.ToStatus(0, 1, 0).MayLackSchemas);
        Assert.Same(noted, CopyRules.Fetched(noted, facts));
        Assert.False(CopyRules.Fetched(noted, facts with { MissingSchemaIds = null }).ToStatus(0, 1, 0).MayLackSchemas);
    }

    [Fact]
    public void A_damaged_batch_is_not_copied_under_a_new_checksum()
    {
        byte[] good = Batch(0),
            bad = Batch(1);
        bad[^1] ^= 1;
        Assert.Equal(1, FetchedRun.Read((byte[])[.. good, .. bad], 0).To);
        Assert.Contains(
            "wrong checksum",
            Assert.Throws<RecordFormatException>(() => FetchedRun.Read(bad, 1)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_start_beyond_31_bits_is_reached_in_appends_that_each_fit_a_segment()
    {
        const long Start = 10_000_000_000;
        var facts = new CopyFacts(0, FetchedRun.Read(Batch(Start), Start), Start + 1, [], MayHaveMissed: false);
        long end = 0;
        foreach (ReadOnlyMemory<byte> append in CopyRules.Appends(Begun with { Start = Start, SkipTo = Start }, facts, nowMs: 0))
        {
            ReplicatedRecords found = ReplicatedRecords.Scan(append.Span);
            Assert.Equal((end, 3), (found.FirstOffset.Value, found.LastLeaderEpoch.Value));
            Assert.InRange(found.LastOffset - end, 0, int.MaxValue - 1);
            end = found.LastOffset + 1;
        }

        Assert.Equal(Start + 1, end);
    }

    [Theory]
    [InlineData(false, -1)]
    [InlineData(true, 7 + CopiedBatch.ProducerIdShift)]
    public void A_copied_batch_has_no_producer_id_of_this_cluster_and_no_delete_horizon(bool isTransactional, long expected)
    {
        byte[] batch = Batch(
            5,
            new()
            {
                ProducerId = new(7),
                ProducerEpoch = 0,
                BaseSequence = 0,
                IsTransactional = isTransactional,
                DeleteHorizonMs = 9999,
            }
        );
        CopiedBatch.Adopt(batch, new LeaderEpoch(3));
        RecordBatch.EnsureValid(batch);
        var header = new RecordBatchHeader(batch);
        Assert.Equal((expected, null), (header.ProducerId.Value, header.DeleteHorizonMs));
        using RecordReader records = RecordReader.Open(batch);
        foreach (Protocol.Batches.Record record in records)
            Assert.Equal((5, 1234), (record.Offset.Value, record.TimestampMs));
    }

    [Theory]
    [InlineData(4, 100, false)]
    [InlineData(4, 99, true)]
    [InlineData(3, 200, true)] // A former leader with a longer log has won an unclean election.
    public void A_source_without_the_last_copied_record_stops_the_copy(int answeredEpoch, long epochEnd, bool stops)
    {
        CopyPosition position = Begun with { Epochs = [new(2, 0, 0), new(4, 50, 0), new(6, 100, 0)] };
        Assert.Equal(stops, CopyRules.Validated(position, logEnd: 100, answeredEpoch, epochEnd).Stop is not null);
    }

    [Fact]
    public void A_gap_with_too_few_offsets_for_its_aborts_is_not_guessed()
    {
        ProducerInfo[] open =
        [
            new(new(CopiedBatch.ToLocal(1)), 0, 0, 0, -1, (Offset)1),
            new(new(CopiedBatch.ToLocal(2)), 0, 0, 0, -1, (Offset)2),
        ];
        var facts = new CopyFacts(10, FetchedRun.Read(Batch(11), 11), 12, open, MayHaveMissed: false);
        Assert.Equal(StopKind.Undecided, CopyRules.Fetched(Begun with { SkipTo = 11 }, facts).Stop?.Kind);
    }

    [Theory]
    [InlineData(false, StopKind.Undecided)]
    [InlineData(true, null)]
    internal void A_kept_copy_stops_again_only_if_the_marker_of_an_open_transaction_may_be_gone(bool isRecent, StopKind? expected)
    {
        var facts = new CopyFacts(10, FetchedRun.Read(Batch(11), 10), 12, [default], MayHaveMissed: true) { HasRecentOpen = isRecent };
        Assert.Equal(expected, CopyRules.Fetched(Begun with { UncheckedTo = 12 }, facts).Stop?.Kind);
    }

    private static byte[] Batch(long offset, RecordBatchOptions? options = null)
    {
        using var builder = new RecordBatchBuilder((options ?? new()) with { BaseOffset = (Offset)offset, LeaderEpoch = new(1) });
        builder.Append(1234, "key"u8.ToArray(), "value"u8.ToArray());
        return builder.BuildArray();
    }
}

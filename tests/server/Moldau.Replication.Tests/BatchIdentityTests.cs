using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Replication.Tests;

public sealed class BatchIdentityTests
{
    private static readonly RecordBatchOptions Options = new() { BaseOffset = (Offset)10, LeaderEpoch = (LeaderEpoch)3 };
    private static readonly BatchIdentity Own = BatchIdentity.Of(Batch(Options, 1, 2))!.Value;

    [Theory]
    [InlineData(10, 3, 2, HistoryVerdict.Same)]
    [InlineData(10, 3, 9, HistoryVerdict.Other)]
    [InlineData(11, 3, 9, HistoryVerdict.Other)]
    [InlineData(10, 2, 9, HistoryVerdict.Other)]
    [InlineData(11, 4, 9, HistoryVerdict.Same)]
    [InlineData(12, 3, 9, HistoryVerdict.Unknown)]
    public void Other_records_are_another_history_unless_a_later_epoch_shows_them(
        long offset,
        int epoch,
        byte value,
        HistoryVerdict expected
    ) => Assert.Equal(expected, Own.Judge(Batch(new() { BaseOffset = (Offset)offset, LeaderEpoch = (LeaderEpoch)epoch }, 1, value)));

    [Fact]
    public void What_compaction_or_a_gap_has_left_says_nothing()
    {
        byte[] emptied = new byte[RecordBatchLayout.HeaderBytes];
        RecordBatchWriter.WriteEmptied(emptied, new RecordBatchHeader(Batch(Options, 1, 2)));
        byte[][] remains =
        [
            [],
            emptied,
            Batch(Options with { LastOffsetDelta = 1 }, 1),
            Batch(Options with { DeleteHorizonMs = 5 }, 1, 2),
            Abort(timeMs: -1),
        ];
        Assert.All(remains, static each => Assert.Equal(HistoryVerdict.Unknown, Own.Judge(each)));
        Assert.Equal(HistoryVerdict.Other, Own.Judge(Abort(timeMs: 1000)));
    }

    [Fact]
    public void No_flipped_bit_makes_a_copy_contradict_its_original()
    {
        byte[] whole = Batch(Options, 1, 2);
        for (int bit = 0; bit < whole.Length * 8; bit++)
        {
            byte[] copy = [.. whole];
            copy[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotEqual(HistoryVerdict.Other, Own.Judge(copy));
        }
    }

    [Fact]
    public void Replicas_agree_unless_their_epochs_or_their_whole_batches_differ()
    {
        byte[] whole = Batch(Options, 1, 2);
        Assert.True(BatchIdentity.Agree([whole, whole, Batch(Options with { LastOffsetDelta = 1 }, 1)]));
        Assert.True(BatchIdentity.Agree([whole, Batch(Options with { BaseOffset = (Offset)12 }, 9)]));
        Assert.False(BatchIdentity.Agree([whole, Batch(Options, 1, 9)]));
        Assert.False(BatchIdentity.Agree([whole, Batch(Options with { LeaderEpoch = (LeaderEpoch)4 }, 1, 2)]));
    }

    [Fact]
    public void The_batch_that_skips_the_fewest_records_comes_first()
    {
        byte[] emptied = new byte[RecordBatchLayout.HeaderBytes];
        RecordBatchWriter.WriteEmptied(emptied, new RecordBatchHeader(Batch(Options, 1, 2)));
        byte[][] best =
        [
            Batch(Options, 1, 2),
            Batch(Options with { LastOffsetDelta = 1 }, 1),
            Batch(Options with { BaseOffset = (Offset)12 }, 9),
            emptied,
        ];
        Assert.Equal(best, Enumerable.Reverse(best).OrderBy(static each => BatchIdentity.RankOf(each)));
    }

    [Theory]
    [InlineData(11, 1)]
    [InlineData(12, 2)]
    [InlineData(99, 3)]
    public void A_proof_covers_the_batches_through_its_offset(long offset, int count)
    {
        byte[][] batches = [.. Enumerable.Range(5, 3).Select(static each => Batch(Options with { BaseOffset = (Offset)(2 * each) }, 1, 2))];
        byte[] all = [.. batches.SelectMany(static each => each)];
        Assert.Equal(count * batches[0].Length, FetchedBatches.Through(all, offset).Length);
    }

    private static byte[] Abort(long timeMs) =>
        ControlBatch.EndTxnMarker(new ProducerId(1), 0, committed: false, 0, timeMs, (Offset)11, Options.LeaderEpoch);

    private static byte[] Batch(RecordBatchOptions options, params byte[] values)
    {
        using var builder = new RecordBatchBuilder(options);
        foreach (byte value in values)
            builder.Append(1000, NullableBytes.Null, new[] { value });
        return builder.BuildArray();
    }
}

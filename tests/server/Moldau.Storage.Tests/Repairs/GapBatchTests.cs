using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Epochs;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Tests.Repairs;

public sealed class GapBatchTests
{
    private static readonly EpochStart[] Epochs = [new((LeaderEpoch)1, 0), new((LeaderEpoch)4, 13), new((LeaderEpoch)5, 30)];

    [Fact]
    public void A_gap_has_a_batch_for_each_epoch_and_the_abort_markers_within_it()
    {
        long[] aborts = [9, 10, 15, 16, 20];
        Assert.Equal(
            ["abort 10-10 in 1", "gap 11-12 in 1", "gap 13-14 in 4", "abort 15-15 in 4", "abort 16-16 in 4", "gap 17-19 in 4"],
            GapBatch.Fill(10, 20, Epochs, aborts.Select(static offset => new LostAbort(offset, (ProducerId)7))).Select(Describe)
        );
    }

    [Fact]
    public void A_gap_with_more_offsets_than_a_batch_can_have_is_split() =>
        Assert.Equal(
            [$"gap 30-{29L + int.MaxValue} in 5", $"gap {30L + int.MaxValue}-2999999999 in 5"],
            GapBatch.Fill(30, 3_000_000_000, Epochs, []).Select(Describe)
        );

    private static string Describe(byte[] batch)
    {
        Assert.True(RecordBatch.IsValid(batch));
        var header = new RecordBatchHeader(batch);
        return $"{(GapBatch.Is(header) ? "gap" : "abort")} {header.BaseOffset.Value}-{header.LastOffset.Value} in {header.LeaderEpoch.Value}";
    }
}

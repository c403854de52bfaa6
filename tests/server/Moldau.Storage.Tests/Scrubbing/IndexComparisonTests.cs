using Moldau.Protocol.Batches;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Tests.Scrubbing;

public sealed class IndexComparisonTests
{
    // Six batches of two records, one every 100 bytes. The second entry is that of the batch with offsets 8 and 9.
    [Theory]
    [InlineData(3, true)]
    [InlineData(5, true)]
    [InlineData(7, true)]
    [InlineData(1, false)]
    [InlineData(6, false)]
    [InlineData(9, false)]
    [InlineData(99, false)]
    public void An_offset_entry_may_name_any_batch_before_the_next_entry(int offset, bool isRight)
    {
        var comparison = new IndexComparison(0, ("index", [new(offset, 100), new OffsetIndexEntry(9, 400)]), ("timeindex", []));
        for (int i = 0; i < 6; i++)
            comparison.Add(new RecordBatchHeader(TestBatch.At(2 * i, 0, 1000, "a", "b")), 100 * i);
        comparison.Finish(isClosed: false);

        Assert.Equal(isRight ? null : 0, comparison.OffsetDamage?.Position);
    }
}

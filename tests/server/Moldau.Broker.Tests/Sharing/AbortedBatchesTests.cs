using Moldau.Broker.Sharing;
using Moldau.Protocol;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Tests.Sharing;

public sealed class AbortedBatchesTests
{
    [Theory]
    [InlineData(100)]
    [InlineData(10_000)]
    public void Only_the_transactions_around_the_batches_are_looked_at(int offsets)
    {
        // Two producers in turn, with transactions of two batches and a marker. Two of three are aborted.
        AbortedTransaction[] all =
        [
            .. from i in Enumerable.Range(0, 100_000)
            where i % 3 != 0
            select new AbortedTransaction(new ProducerId(i % 2), 3 * i, 3 * i + 2, 3 * i + 3),
        ];
        int seen = 0;
        var aborted = new AbortedBatches(
            (from, before) =>
            {
                AbortedTransaction[] found = [.. all.Where(each => each.LastOffset >= from && each.FirstOffset < before)];
                seen += found.Length;
                return found;
            },
            10
        );
        for (int offset = 0; offset < offsets; offset++)
            Assert.Equal(offset / 3 % 3 != 0, aborted.Contains(new ProducerId(offset / 3 % 2), offset));
        Assert.InRange(seen, 1, offsets);
    }

    [Fact]
    public void A_batch_is_not_taken_for_committed_if_the_lookup_fails() =>
        Assert.Null(new AbortedBatches(static (_, _) => null, 10).Contains(new ProducerId(1), 0));
}

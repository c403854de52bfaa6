using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Tests;

/// <summary>Tests the rack-aware choice of partitions (KIP-1123).</summary>
public sealed class RackAwarePartitionerTests
{
    // The leader of a partition is its number modulo 3.
    private static readonly TopicMetadata Topic = new(
        "orders",
        default,
        ErrorCode.None,
        false,
        [.. Enumerable.Range(0, 6).Select(static number => new PartitionMetadata(number, ErrorCode.None, number % 3, 0, [], [], []))]
    );

    [Theory]
    [InlineData(1, false, new[] { 1, 4 })]
    [InlineData(9, false, new[] { 0, 1, 2, 3, 4, 5 })]
    [InlineData(1, true, new[] { 0, 1, 2, 3, 4, 5 })]
    public void Records_without_a_key_stay_in_the_rack_if_it_has_a_leader(int near, bool hasKeys, int[] expected)
    {
        var partitioner = new Partitioner(new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { }), stickyBytes: 1, broker =>
            broker == near
        );
        IEnumerable<ProducerRecord> records =
            from number in Enumerable.Range(0, 500)
            select hasKeys
                ? new ProducerRecord("orders", BitConverter.GetBytes(number), default)
                : new ProducerRecord("orders", new byte[1]);
        Assert.Equal(expected, records.Select(record => partitioner.Choose(Topic, record, bytes: 1)).Distinct().Order());
    }

    [Fact]
    public void A_rack_aware_producer_needs_a_rack() =>
        Assert.Contains(
            "client.rack",
            Assert.Throws<ArgumentException>(new ProducerOptions { RackAware = true }.Check).Message,
            StringComparison.Ordinal
        );
}

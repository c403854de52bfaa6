using Moldau.Broker.Coordination.Runtime;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>The expected partitions are those of a Kafka 4.4 node with 50 partitions.</summary>
public sealed class KeyPartitionerTests
{
    [Theory]
    [InlineData("", 0)]
    [InlineData("simple", 26)]
    [InlineData("j0", 34)]
    [InlineData("consumer-7", 0)]
    [InlineData("zz-test", 1)]
    [InlineData("group-b", 48)]
    public void A_group_has_the_same_partition_as_in_kafka(string group, int partition) =>
        Assert.Equal(partition, KeyPartitioner.Partition(group, 50));

    [Fact]
    public void The_smallest_hash_counts_as_0() => Assert.Equal(0, KeyPartitioner.Partition("polygenelubricants", 50));
}

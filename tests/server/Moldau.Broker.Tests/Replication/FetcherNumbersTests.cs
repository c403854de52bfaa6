using Moldau.Broker.Replication;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Replication;

public sealed class FetcherNumbersTests
{
    /// <summary>Values of Apache Kafka's <c>AbstractFetcherManager.getFetcherId</c>.</summary>
    [Theory]
    [InlineData("orders", 0, 4, 1)]
    [InlineData("orders", 1, 4, 0)]
    [InlineData("a-long-name-of-a-topic", 7, 5, 2)]
    [InlineData("__consumer_offsets", 49, 3, 1)]
    public void Partitions_are_spread_as_in_Kafka(string topic, int partition, int fetchers, int expected) =>
        Assert.Equal(expected, FetcherNumbers.Of(new TopicPartition(topic, partition), fetchers));
}

using Moldau.Client.Admin;

namespace Moldau.Broker.Tests.Controllers;

public sealed class ServiceTopicReplicaTests
{
    [Theory]
    [InlineData(1, "1", "1", 1)]
    [InlineData(1, null, null, 1)]
    [InlineData(2, "1", "1", 2)]
    [InlineData(3, "1", "1", 3)]
    [InlineData(1, "3", "1", 3)]
    [InlineData(1, "1", "3", 3)]
    [InlineData(9, "5", "5", 3)]
    public void Only_a_small_cluster_has_fewer_than_three_replicas(int brokers, string? ofTopics, string? ofOffsets, short expected) =>
        Assert.Equal(expected, ServiceTopics.ReplicationFactor(brokers, key => key == "default.replication.factor" ? ofTopics : ofOffsets));
}

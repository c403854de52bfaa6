using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Diagnosing;

public sealed class KafkaBrokerTests
{
    // The controller would refuse the moves of mirror topics, and the balancer would plan them again and again.
    [Theory]
    [InlineData("_moldau_mirrors", new[] { 3 })]
    [InlineData("orders", new int[0])]
    public void Plans_avoid_brokers_without_mirrors_in_a_cluster_that_has_some(string topic, int[] avoided)
    {
        var view = new ClusterView(
            new ClusterDescription("id", 1, [new(1, "host1", 9092), new(2, "host2", 9092), new(3, "host3", 9092)]),
            [new TopicMetadata(topic, default, ErrorCode.None, false, [])],
            new Dictionary<int, IReadOnlyList<LogDirDescription>>
            {
                [1] = [],
                [2] = [],
                [3] = [],
            },
            new Dictionary<TopicPartition, PartitionReassignment>()
        )
        {
            Reports = new Dictionary<int, SurveyReport> { [1] = new(), [2] = new() },
        };
        Assert.Equal(avoided, view.ToPlan().Where(static each => each.Use == BrokerUse.Avoided).Select(static each => each.Id));
    }
}

using Moldau.Coordinators.Groups.Assignment;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Groups.Assignment;

public sealed class MetadataHashTests
{
    private static readonly FixedCluster Cluster = new(
        new FixedTopic("orders", new Uuid(1, 2), 3, [], ["b", "a"], ["rack-1"]),
        new FixedTopic("empty", new Uuid(-1, -2), 0),
        new FixedTopic("large", new Uuid(3, 4), 100, ["eu-1", "eu-2", "eu-3"])
    );

    /// <summary>
    /// The expected values come from Kafka 4.4: Utils.computeGroupHash with Utils.computeTopicHash for each topic that exists, in a class that
    /// implements CoordinatorMetadataImage with the topics above, run with <c>java -cp 'libs/*' MetadataHashes.java</c>.
    /// </summary>
    [Theory]
    [InlineData("", 0L)]
    [InlineData("missing", 0L)]
    [InlineData("orders", 8561602293117007603L)]
    [InlineData("empty", -8896857471269815583L)]
    [InlineData("large", -4787813094280072678L)]
    [InlineData("orders empty", 9213137599618274276L)]
    [InlineData("orders empty large", 1774645930968134761L)]
    [InlineData("large missing orders large", 1307036929521471700L)]
    public void The_hash_is_that_of_Kafka(string topics, long expected) =>
        Assert.Equal(expected, new MetadataHash().Of(Cluster, topics.Split(' ')));
}

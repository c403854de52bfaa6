using Moldau.Client.Admin;
using Moldau.Client.Tests.Clusters;
using Moldau.Security;

namespace Moldau.Client.Tests.Security;

/// <summary>A client learns from the brokers what its own user may do.</summary>
public sealed class OwnOperationsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Allowed_operations_are_known_also_for_topics_that_do_not_exist()
    {
        await using ConfiguredNode node = await ConfiguredNode.StartAsync(
            "PLAINTEXT",
            new()
            {
                ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                ["allow.everyone.if.no.acl.found"] = "true",
            }
        );
        await using KafkaClient client = KafkaClient.Create(node.Bootstrap);
        AclAdmin acls = client.Admin.Acls;
        await acls.CreateAsync(
            [
                new AclEntry(ResourceType.Topic, "closed", "User:bob", AclOperation.Read),
                new AclEntry(ResourceType.Topic, "shared", "User:ANONYMOUS", AclOperation.Write),
            ],
            Cancellation
        );
        IReadOnlyDictionary<string, IReadOnlyList<AclOperation>> allowed = await acls.TopicOperationsAsync(
            ["closed", "shared", "open", "no topic's name"],
            Cancellation
        );
        Assert.Empty(allowed["closed"]);
        Assert.Equal([AclOperation.Write, AclOperation.Describe], allowed["shared"]);
        Assert.Contains(AclOperation.AlterConfigs, allowed["open"]);
        Assert.Equal(allowed["open"], allowed["no topic's name"]);
        Assert.Empty(await acls.TopicOperationsAsync([], Cancellation));
        Assert.Contains(AclOperation.Alter, await acls.ClusterOperationsAsync(Cancellation));
    }
}

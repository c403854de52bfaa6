using Moldau.Broker.Peers;
using Moldau.Broker.Tests.Handlers.Permissions;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Quotas;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>Tests who gets the identity of a node, and what it gives (docs/design/services.md#node-identity).</summary>
public sealed class NodeIdentityTests
{
    private static readonly (ResourceType, string, AclOperation) ClusterAction = (
        ResourceType.Cluster,
        Access.ClusterName,
        AclOperation.ClusterAction
    );

    [Theory]
    [InlineData("no claim")]
    [InlineData("other incarnation")]
    [InlineData("zero incarnation")]
    [InlineData("other node")]
    [InlineData("short")]
    public void A_user_with_ClusterAction_and_the_client_id_of_a_service_is_no_node_without_the_right_claim(string fault) =>
        GuardedNode.Run(async node =>
        {
            await PermitAsync(node, ClusterAction);
            NodeIntroduction own = node.World.Node.Context.Introduction;
            UnknownTag? tag = fault switch
            {
                "other incarnation" => TagOf(own with { Incarnation = new Uuid(7, 7) }),
                "zero incarnation" => TagOf(own with { Incarnation = Uuid.Zero }),
                "other node" => TagOf(own with { NodeId = own.NodeId + 1 }),
                "short" => new UnknownTag(ApiVersionsRequest.SenderTag, TagOf(own).Data[..^1]),
                _ => null,
            };
            await GreetAsync(node.Client, tag);
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, await CreateAsync(node.Client, "t"));
        });

    [Fact]
    public void A_claim_never_matches_the_registration_of_a_restored_cluster() =>
        Assert.False(new NodeIntroduction(1, Uuid.Zero).Matches(Uuid.Zero));

    [Fact]
    public void The_right_claim_counts_only_on_the_listener_between_brokers() =>
        GuardedNode.Run(
            async node =>
            {
                await PermitAsync(node, ClusterAction);
                await GreetAsync(node.Client, TagOf(node.World.Node.Context.Introduction));
                Assert.Equal(ErrorCode.TopicAuthorizationFailed, await CreateAsync(node.Client, "t"));
            },
            ("inter.broker.listener.name", "ADMIN")
        );

    [Fact]
    public void An_open_connection_has_the_identity_only_while_its_user_has_ClusterAction() =>
        GuardedNode.Run(async node =>
        {
            await GreetAsync(node.Client, TagOf(node.World.Node.Context.Introduction));
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, await CreateAsync(node.Client, "before"));
            await PermitAsync(node, ClusterAction);
            Assert.Equal(ErrorCode.None, await CreateAsync(node.Client, "during"));
            await PermitAsync(node, (ResourceType.Cluster, Access.ClusterName, AclOperation.Describe));
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, await CreateAsync(node.Client, "after"));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_default_quotas_of_users_apply_to_all_but_nodes(bool isNode) =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            await ClientQuotaTests.SetAsync(client, "producer_byte_rate", 500, ("user", null));
            await ClientQuotaTests.SetAsync(client, "consumer_byte_rate", 500, ("user", null));
            NodeIntroduction own = world.Node.Context.Introduction;
            await GreetAsync(client, TagOf(isNode ? own : own with { Incarnation = new Uuid(7, 7) }));
            ProduceResponse produced = await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), new string('x', 10_000))), 9);
            FetchResponse fetched = await client.AskAsync(Batches.Fetch("t", 0, 0), 12);
            Assert.Equal((isNode, isNode), (produced.ThrottleTimeMs == 0, fetched.ThrottleTimeMs == 0));
        });

    [Fact]
    public void Other_brokers_recognize_a_node_and_tell_the_controller_until_it_is_unregistered() =>
        ClusterWorld.RunSeparate(1, async cluster =>
        {
            int[] brokers = [.. cluster.Node(1).Context.Metadata.Image.Cluster.Brokers.Keys];
            RawClient admin = await cluster.ConnectAsync(brokers[0]),
                service = await cluster.ConnectAsync(brokers[0]);
            await ClientQuotaTests.SetAsync(admin, "controller_mutation_rate", 0.01, ("user", null));
            await GreetAsync(service, TagOf(cluster.Node(brokers[1]).Context.Introduction));
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            Assert.Equal([ErrorCode.None, ErrorCode.None], [await CreateAsync(service, "a"), await CreateAsync(service, "b")]);

            await cluster.StopAsync(brokers[1]);
            Assert.Equal(0, (await admin.AskAsync(new UnregisterBrokerRequest { BrokerId = brokers[1] }, 0)).ErrorCode);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            await CreateAsync(service, "c");
            Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, await CreateAsync(service, "d"));
        });

    private static async Task PermitAsync(GuardedNode node, (ResourceType, string, AclOperation) permission)
    {
        await node.PermitAsync(permission);
        await node.World.Scheduler.Delay(TimeSpan.FromSeconds(1));
    }

    private static UnknownTag TagOf(NodeIntroduction claim) => new ApiVersionsRequest { Sender = claim.Sender }.UnknownTags![0];

    private static async Task GreetAsync(RawClient client, UnknownTag? tag)
    {
        var request = new ApiVersionsRequest
        {
            ClientSoftwareName = "moldau",
            ClientSoftwareVersion = "1",
            UnknownTags = tag is { } field ? [field] : null,
        };
        Assert.Equal(0, (await client.AskAsync(request, 4)).ErrorCode);
    }

    private static async Task<ErrorCode> CreateAsync(RawClient client, string topic)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 10_000 };
        CreateTopicsRequest.CreatableTopic created = request.Topics.Add();
        (created.Name, created.NumPartitions, created.ReplicationFactor) = (topic, 1, 1);
        return (ErrorCode)(await client.AskAsync(request, 6, "broker-1-tables")).Topics[0].ErrorCode;
    }
}

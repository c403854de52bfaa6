using Moldau.Broker.Controllers;
using Moldau.Broker.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Tests.Node;

public sealed class AuthorizerStartTests
{
    private const string Topic = "salaries";

    [Fact]
    public void A_returning_node_does_not_authorize_by_outdated_permissions() =>
        ClusterWorld.Run(
            1,
            async cluster =>
            {
                await AddAsync(cluster, [Entry(Topic, AclPermission.Allow)]);
                await cluster.Node(3).Context.Metadata.WaitUntilAsync(static image => image.Acls.Entries.Count == 1);
                Assert.True(MayRead(cluster.Node(3).Context));
                await cluster.StopAsync(3);
                // More than a follower receives in one response, so that it publishes the entries in parts.
                for (int request = 0; request < 3; request++)
                    await AddAsync(
                        cluster,
                        Enumerable.Range(0, 100).Select(i => Entry($"{request}-{i}-{new string('x', 30_000)}", AclPermission.Allow))
                    );
                await AddAsync(cluster, [Entry(Topic, AclPermission.Deny)]);

                List<(int Entries, bool MayRead)> published = [];
                Task start = cluster.StartAsync(3);
                // The node begins on its own machine.
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
                NodeContext node = cluster.Node(3).Context;
                await node.Metadata.WaitUntilAsync(image =>
                {
                    published.Add((image.Acls.Entries.Count, MayRead(node)));
                    return node.Authorizer.IsReadyFor(Alice(node));
                });
                await start;
                Assert.Contains(published, static image => image.Entries is > 1 and < 302);
                Assert.DoesNotContain(published, static image => image.MayRead);
                Assert.Equal(302, published[^1].Entries);
            },
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("super.users", "User:ANONYMOUS")
        );

    private static async Task AddAsync(ClusterWorld cluster, IEnumerable<CreateAclsRequest.AclCreation> entries)
    {
        var request = new CreateAclsRequest();
        foreach (CreateAclsRequest.AclCreation entry in entries)
            request.Creations.Add(entry);
        CreateAclsResponse? response = await cluster.Node(1).Context.Controller.SendOwnAsync(request);
        Assert.All(response!.Results, static result => Assert.Equal(ErrorCode.None, (ErrorCode)result.ErrorCode));
    }

    private static CreateAclsRequest.AclCreation Entry(string topic, AclPermission permission) =>
        new()
        {
            ResourceType = (sbyte)ResourceType.Topic,
            ResourceName = topic,
            ResourcePatternType = (sbyte)PatternType.Literal,
            Principal = "User:alice",
            Host = Acl.Wildcard,
            Operation = (sbyte)AclOperation.Read,
            PermissionType = (sbyte)permission,
        };

    private static Access Alice(NodeContext node) => new(new Principal(Principal.User, "alice"), "10.0.0.1", node.Authorizer);

    private static bool MayRead(NodeContext node) => Alice(node).Allows(AclOperation.Read, ResourceType.Topic, Topic);
}

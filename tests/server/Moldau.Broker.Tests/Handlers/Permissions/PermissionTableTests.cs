using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Tests.Handlers.Permissions;

/// <summary>Tries each row of <see cref="PermissionTable"/> whose API the node serves.</summary>
public sealed class PermissionTableTests
{
    private const string Existing = "existing",
        Missing = "missing";

    // The response leaves out what the client may not see, instead of an error.
    private static readonly ApiKey[] Filtered = [ApiKey.ListGroups, ApiKey.ListTransactions];

    // Tokens need a listener with authentication.
    private static readonly ApiKey[] NeedAuthentication = [ApiKey.CreateDelegationToken, ApiKey.DescribeDelegationToken];

    // Their topics are known by id, or from the assignment of a member, which the samples do not have. The tests of share groups do.
    private static readonly ApiKey[] WithOtherTopics = [ApiKey.ShareFetch, ApiKey.ShareAcknowledge, ApiKey.ShareGroupDescribe];

    [Fact]
    public void Every_API_of_a_node_is_in_the_table() =>
        GuardedNode.Run(node =>
        {
            Assert.Empty(
                node.Handlers.All.Select(static handler => handler.Key)
                    .Except(PermissionTable.All.Select(static row => row.Api))
                    .Except(PermissionTable.Open)
            );
            return Task.CompletedTask;
        });

    [Fact]
    public void Each_permission_is_sufficient_and_necessary() =>
        GuardedNode.Run(async node =>
        {
            List<string> wrong = [];
            foreach ((ApiHandler handler, ApiPermission row) in Served(node))
            {
                await CreateTopicAsync(node);
                (IRequest request, short version) = SampleRequests.Of(row, Existing, handler.MaxVersion);
                bool fromController = row is { Api: ApiKey.DescribeCluster };
                ApiPermission[] others = [.. PermissionTable.All.Where(other => other.Api == row.Api && other != row)];
                await node.PermitAsync(others.Select(Permission));
                IReadOnlyList<ErrorCode> refusals = GuardedNode.RefusalsIn(await node.AskAsync(request, version, fromController), version);
                ErrorCode expected = row is { Api: ApiKey.Fetch, Resource: ResourceType.Cluster }
                    ? ErrorCode.TopicAuthorizationFailed
                    : AccessErrors.Of(row.Resource);
                if (!refusals.SequenceEqual([expected]))
                    wrong.Add($"{row.Api} without {row.Operation} on {row.Resource}: {string.Join(' ', refusals)}");
                await CheckAllowedAsync(others.Append(row).Select(Permission), $"{row.Api} with {row.Operation} on {row.Resource}");
                if (row.OrOnCluster is { } operation)
                    await CheckAllowedAsync(
                        [(ResourceType.Cluster, Access.ClusterName, operation)],
                        $"{row.Api} with {operation} on the cluster"
                    );

                async Task CheckAllowedAsync(IEnumerable<(ResourceType Type, string Name, AclOperation Operation)> permissions, string what)
                {
                    await CreateTopicAsync(node);
                    await node.PermitAsync(permissions);
                    refusals = GuardedNode.RefusalsIn(await node.AskAsync(request, version, fromController), version);
                    if (refusals.Count > 0)
                        wrong.Add($"{what}: {string.Join(' ', refusals)}");
                }
            }

            Assert.True(wrong.Count == 0, string.Join(Environment.NewLine, wrong));
        });

    [Fact]
    public void A_topic_that_the_client_may_not_see_looks_like_one_that_does_not_exist() =>
        GuardedNode.Run(async node =>
        {
            await CreateTopicAsync(node);
            List<string> wrong = [];
            foreach (
                (ApiHandler handler, ApiPermission row) in Served(node).Where(static served => served.Row.Resource == ResourceType.Topic)
            )
            {
                await node.PermitAsync(PermissionTable.All.Where(other => other.Api == row.Api && other != row).Select(Permission));
                string existing = await AnswerAsync(Existing),
                    missing = await AnswerAsync(Missing);
                if (existing.Replace(Existing, Missing, StringComparison.Ordinal) != missing)
                    wrong.Add($"{row.Api}: {existing} {missing}");

                async Task<string> AnswerAsync(string topic)
                {
                    (IRequest request, short version) = SampleRequests.Of(row, topic, handler.MaxVersion);
                    return (await node.AskAsync(request, version)).ToJson(version).ToJsonString();
                }
            }

            Assert.True(wrong.Count == 0, string.Join(Environment.NewLine, wrong));
        });

    [Theory]
    [InlineData(ApiKey.Produce)]
    [InlineData(ApiKey.Fetch)]
    public void An_empty_topic_name_is_refused_like_any_other(ApiKey api) =>
        GuardedNode.Run(async node =>
        {
            (IRequest request, short version) = SampleRequests.Of(PermissionTable.Find(api, ResourceType.Topic)!, "", 12);
            Assert.Equal([ErrorCode.TopicAuthorizationFailed], GuardedNode.RefusalsIn(await node.AskAsync(request, version), version));
        });

    private static IEnumerable<(ApiHandler Handler, ApiPermission Row)> Served(GuardedNode node) =>
        from row in PermissionTable.All
        where !Filtered.Contains(row.Api) && !NeedAuthentication.Contains(row.Api)
        where row.Resource != ResourceType.Topic || !WithOtherTopics.Contains(row.Api)
        // The topics of a transaction are left out too.
        where row is not { Api: ApiKey.DescribeTransactions, Resource: ResourceType.Topic }
        join handler in node.Handlers.All on row.Api equals handler.Key
        select (handler, row);

    private static (ResourceType Type, string Name, AclOperation Operation) Permission(ApiPermission row) =>
        (
            row.Resource,
            row.Resource switch
            {
                ResourceType.Topic => Existing,
                ResourceType.Group => Acl.Wildcard,
                ResourceType.Cluster => Access.ClusterName,
                _ => SampleRequests.TransactionalId,
            },
            row.Operation
        );

    private static async Task CreateTopicAsync(GuardedNode node)
    {
        if (node.World.Node.Context.Metadata.Image.Topics.Find(Existing) is null)
            await node.World.CreateTopicAsync(Existing);
    }
}

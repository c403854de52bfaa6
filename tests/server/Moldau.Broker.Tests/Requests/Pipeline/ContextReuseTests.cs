using Moldau.Broker.Requests;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests.Pipeline;

public sealed class ContextReuseTests
{
    /// <summary>It would keep the objects of the response for the life of the process.</summary>
    [Theory]
    [InlineData(10, true)]
    [InlineData(4_000, false)]
    public void A_context_is_reused_unless_its_response_was_large(int groups, bool isReused)
    {
        List<RequestContext> contexts = [];
        var handler = new ScriptedHandler<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups, context =>
        {
            if (contexts.Count == 0)
            {
                for (int i = 0; i < groups; i++)
                    context.Response.Groups.Add().GroupId = new string('g', 100);
            }

            contexts.Add(context);
            return ValueTask.CompletedTask;
        });
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                Assert.Equal(groups, (await client.AskAsync(new ListGroupsRequest(), 4)).Groups.Count);
                Assert.Empty((await client.AskAsync(new ListGroupsRequest(), 4)).Groups);
            },
            [handler]
        );
        Assert.Equal(isReused, contexts[0] == contexts[1]);
    }

    [Fact]
    public void The_context_of_a_long_description_is_reused_until_only_short_ones_follow()
    {
        List<RequestContext> contexts = [];
        var handler = new ScriptedHandler<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups, context =>
        {
            for (int i = 0; contexts.Count < 2 && i < 400; i++)
                context.Response.Groups.Add().GroupId = new string('g', 100);
            contexts.Add(context);
            return ValueTask.CompletedTask;
        });
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                for (int i = 0; i < 30; i++)
                    Assert.Equal(i < 2 ? 400 : 0, (await client.AskAsync(new ListGroupsRequest(), 4)).Groups.Count);
            },
            [handler]
        );
        Assert.Same(contexts[0], contexts[1]);
        Assert.NotSame(contexts[0], contexts[^1]);
    }

    [Fact]
    public void The_context_of_a_large_request_serves_only_requests_of_a_similar_size()
    {
        List<RequestContext> contexts = [];
        var handler = new ScriptedHandler<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups, context =>
        {
            foreach (string state in context.Request.StatesFilter)
                context.Response.Groups.Add().GroupId = state;
            contexts.Add(context);
            return ValueTask.CompletedTask;
        });
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                foreach (int count in (int[])[1, 10_000, 1, 9_000])
                {
                    string[] names = [.. Enumerable.Range(count, count).Select(static i => $"{i}")];
                    ListGroupsResponse response = await client.AskAsync(new ListGroupsRequest { StatesFilter = [.. names] }, 4);
                    Assert.Equal(names, response.Groups.Select(static group => group.GroupId));
                }
            },
            [handler]
        );
        Assert.NotSame(contexts[1], contexts[2]);
        Assert.Same(contexts[1], contexts[3]);
    }
}

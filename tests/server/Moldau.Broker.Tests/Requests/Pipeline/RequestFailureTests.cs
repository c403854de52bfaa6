using Moldau.Broker.Requests;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests.Pipeline;

/// <summary>A bug in one request fails that request and, where the API has an error for it, no other.</summary>
public sealed class RequestFailureTests
{
    // No layout has room for the length of such a string.
    private static readonly string TooLong = new('x', 40_000);

    private static readonly ApiHandler[] Handlers =
    [
        new ScriptedHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, async context =>
        {
            if (context.Request.GroupId == "later")
                await Task.Yield();
            if (context.Request.GroupId != "")
                throw new InvalidOperationException("a bug");
        }),
        new ScriptedHandler<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups, context =>
        {
            context.Response.Groups.Add().GroupId = TooLong;
            return ValueTask.CompletedTask;
        }),
        new ScriptedHandler<DeleteGroupsRequest, DeleteGroupsResponse>(ApiKey.DeleteGroups, context =>
        {
            context.Response.Results.Add().GroupId = TooLong;
            return ValueTask.CompletedTask;
        }),
    ];

    [Theory]
    [InlineData("now")]
    [InlineData("later")]
    public void A_handler_that_throws_gives_an_unknown_server_error(string when) =>
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                Assert.Equal(
                    ErrorCode.UnknownServerError,
                    (ErrorCode)(await client.AskAsync(new HeartbeatRequest { GroupId = when }, 4)).ErrorCode
                );
                Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(new HeartbeatRequest(), 4)).ErrorCode);
            },
            Handlers
        );

    [Fact]
    public void A_response_that_cannot_be_encoded_is_replaced_by_an_error_between_the_others() =>
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                await client.SendBytesAsync([
                    .. RawClient.Encode(new HeartbeatRequest(), 4, 7),
                    .. RawClient.Encode(new ListGroupsRequest(), 4, 8),
                    .. RawClient.Encode(new HeartbeatRequest(), 4, 9),
                ]);
                await client.AnswerAsync<HeartbeatResponse>(ApiKey.Heartbeat, 4, 7);
                ListGroupsResponse failed = await client.AnswerAsync<ListGroupsResponse>(ApiKey.ListGroups, 4, 8);
                Assert.Equal((ErrorCode.UnknownServerError, 0), ((ErrorCode)failed.ErrorCode, failed.Groups.Count));
                await client.AnswerAsync<HeartbeatResponse>(ApiKey.Heartbeat, 4, 9);
            },
            Handlers
        );

    [Fact]
    public void Without_an_error_for_the_whole_response_the_connection_is_closed() =>
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync(),
                    other = await world.ConnectAsync();
                await client.SendAsync(new DeleteGroupsRequest(), 2);
                Assert.Null(await client.ReadFrameAsync());
                await other.AskAsync(new HeartbeatRequest(), 4);
            },
            Handlers
        );
}

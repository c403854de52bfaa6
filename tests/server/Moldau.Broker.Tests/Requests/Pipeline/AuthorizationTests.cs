using Moldau.Broker.Handlers;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Tests.Requests.Pipeline;

public sealed class AuthorizationTests
{
    [Theory]
    [InlineData(AclOperation.Alter, ErrorCode.None)]
    [InlineData(AclOperation.Describe, ErrorCode.ClusterAuthorizationFailed)]
    public void A_request_is_handled_for_callers_with_the_permission_for_its_API(AclOperation allowed, ErrorCode expected)
    {
        int handled = 0;
        ServerWorld.Run(
            async world =>
            {
                UnregisterBrokerResponse response = await (await world.ConnectAsync()).AskAsync(new UnregisterBrokerRequest(), 0);
                Assert.Equal(expected, (ErrorCode)response.ErrorCode);
                Assert.Equal(expected == ErrorCode.None ? 1 : 0, handled);
            },
            [new ScriptedHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>(ApiKey.UnregisterBroker, _ =>
                {
                    handled++;
                    return ValueTask.CompletedTask;
                })],
            parts => parts with { Authorizer = new Only(allowed) }
        );
    }

    [Theory]
    [InlineData(5, ErrorCode.ClusterAuthorizationFailed)]
    [InlineData(60, ErrorCode.RequestTimedOut)]
    public void A_request_waits_for_the_permissions_and_fails_with_a_retriable_error_after_a_timeout(
        int readyAfterSeconds,
        ErrorCode expected
    )
    {
        var authorizer = new AclAuthorizer([], false);
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                int correlation = await client.SendAsync(new UnregisterBrokerRequest(), 0);
                Assert.True(await client.IsSilentForAsync(TimeSpan.FromSeconds(4)));
                Task<UnregisterBrokerResponse> answer = client.AnswerAsync<UnregisterBrokerResponse>(
                    ApiKey.UnregisterBroker,
                    0,
                    correlation
                );
                await world.Scheduler.Delay(TimeSpan.FromSeconds(readyAfterSeconds - 4));
                authorizer.CompleteLoad();
                Assert.Equal(expected, (ErrorCode)(await answer).ErrorCode);
            },
            [
                new ScriptedHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>(ApiKey.UnregisterBroker, static _ =>
                    ValueTask.CompletedTask
                ),
            ],
            parts => parts with { Authorizer = authorizer }
        );
    }

    [Fact]
    public void Nodes_are_not_refused_for_good_before_the_rules_are_known() =>
        ServerWorld.Run(
            async world =>
                Assert.Equal(
                    (short)ErrorCode.UnknownServerError,
                    (await (await world.ConnectAsync()).AskAsync(new VoteRequest(), 0)).ErrorCode
                ),
            [new ScriptedHandler<VoteRequest, VoteResponse>(ApiKey.Vote, static _ => ValueTask.CompletedTask)],
            static parts => parts with { Authorizer = new AclAuthorizer([], false) }
        );

    [Fact]
    public void Authorized_operations_are_those_that_the_authorizer_allows()
    {
        var access = new Access(Principal.Anonymous, "", new Only(AclOperation.Describe));
        Assert.Equal(1 << (int)AclOperation.Describe, AuthorizedOperations.Of(access, ResourceType.Topic, "t"));
        Assert.Equal(1 << (int)AclOperation.Describe, AuthorizedOperations.OfCluster(access));
        Assert.Equal(0, AuthorizedOperations.OfCluster(access with { Authorizer = new Only(AclOperation.Alter) }));
    }

    private sealed class Only(AclOperation allowed) : IAuthorizer
    {
        public bool IsAllowed(Access caller, AclOperation operation, ResourceType type, string name) => operation == allowed;
    }
}

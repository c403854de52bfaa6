using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Handlers.Permissions;

/// <summary>Tests version 6 of InitProducerId, which may still change in Kafka.</summary>
public sealed class TwoPhaseCommitTests
{
    private static readonly (ResourceType, string, AclOperation) MayWrite = (ResourceType.TransactionalId, "tx", AclOperation.Write);

    [Theory]
    [InlineData("false", 5)]
    [InlineData("true", 6)]
    public void Version_6_is_offered_with_unstable_api_versions_enable(string isEnabled, short highest) =>
        GuardedNode.Run(
            async node =>
            {
                ApiVersionsResponse response = await node.Client.AskAsync(new ApiVersionsRequest(), 0);
                Assert.Equal(highest, Assert.Single(response.ApiKeys, static api => api.ApiKey == (short)ApiKey.InitProducerId).MaxVersion);
            },
            [("unstable.api.versions.enable", isEnabled)]
        );

    [Fact]
    public void Two_phase_commit_needs_a_permission_of_its_own() =>
        GuardedNode.Run(
            async node =>
            {
                await node.PermitAsync(MayWrite);
                Assert.Equal(ErrorCode.TransactionalIdAuthorizationFailed, await InitAsync(node));
                await node.PermitAsync(MayWrite, (ResourceType.TransactionalId, "tx", AclOperation.TwoPhaseCommit));
                // The topic of the coordinator does not exist.
                Assert.Equal(ErrorCode.NotCoordinator, await InitAsync(node));
            },
            [("unstable.api.versions.enable", "true"), ("transaction.two.phase.commit.enable", "true")]
        );

    private static async Task<ErrorCode> InitAsync(GuardedNode node)
    {
        var request = new InitProducerIdRequest { TransactionalId = "tx", Enable2Pc = true };
        return (ErrorCode)(await node.Client.AskAsync(request, 6)).ErrorCode;
    }
}

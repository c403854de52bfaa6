using System.Buffers.Binary;
using Moldau.Broker.Requests;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Requests.Pipeline;

public sealed class AuthenticationTests
{
    private Access? seen;

    [Fact]
    public void A_client_that_is_not_authenticated_is_disconnected_on_any_other_request() =>
        Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            await client.SendAsync(new HeartbeatRequest(), 0);
            Assert.Null(await client.ReadFrameAsync());
            Assert.Null(seen);
        });

    [Fact]
    public void An_authenticated_client_is_served_with_its_principal() =>
        Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.None, (ErrorCode)(await ServerWorld.HandshakeAsync(client)).ErrorCode);
            await client.AskAsync(new HeartbeatRequest(), 0);
            Assert.Equal("User:alice", seen!.Principal.ToString());
            Assert.True(seen.AllowsOnCluster(AclOperation.Alter));
        });

    [Fact]
    public void Before_authentication_a_request_has_access_to_nothing() =>
        ServerWorld.Run(
            async world =>
            {
                await (await world.ConnectAsync()).AskAsync(new ApiVersionsRequest(), 0);
                Assert.False(seen!.AllowsOnCluster(AclOperation.Describe));
            },
            [new ScriptedHandler<ApiVersionsRequest, ApiVersionsResponse>(ApiKey.ApiVersions, Remember)],
            listener: listener => listener with { Authenticator = new LoginAuthenticator() }
        );

    [Fact]
    public void Until_a_client_is_authenticated_all_its_frames_are_bounded() =>
        Run(async world =>
        {
            RawClient stranger = await world.ConnectAsync(),
                known = await world.ConnectAsync();
            await stranger.AskAsync(new SaslHandshakeRequest { Mechanism = "OTHER" }, 1);
            await ServerWorld.HandshakeAsync(known);
            byte[] size = new byte[4];
            BinaryPrimitives.WriteInt32BigEndian(size, LoginAuthenticator.FrameBytesMax + 1);
            await known.SendBytesAsync(size);
            await stranger.SendBytesAsync(size);
            Assert.Null(await stranger.ReadFrameAsync());
            Assert.True(await known.IsSilentForAsync(TimeSpan.FromSeconds(1)));
        });

    private void Run(Func<ServerWorld, Task> scenario) =>
        ServerWorld.Run(
            scenario,
            [new ScriptedHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, Remember)],
            listener: listener => listener with { Authenticator = new LoginAuthenticator() }
        );

    private ValueTask Remember(RequestContext context)
    {
        seen = context.Access;
        return ValueTask.CompletedTask;
    }
}

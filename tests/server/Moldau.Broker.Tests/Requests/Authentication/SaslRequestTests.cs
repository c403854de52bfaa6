using System.Buffers.Binary;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>SaslHandshake and SaslAuthenticate in all versions, request by request.</summary>
public sealed class SaslRequestTests
{
    [Fact]
    public void Only_a_client_that_has_logged_in_is_served() =>
        SaslWorld.Run(static async world =>
        {
            RawClient stranger = await world.ConnectAsync(SaslWorld.Port),
                alice = await world.ConnectAsync(SaslWorld.Port);
            await stranger.AskAsync(new ApiVersionsRequest { ClientSoftwareName = "a", ClientSoftwareVersion = "1" }, 4);
            await stranger.SendAsync(new MetadataRequest(), 12);
            Assert.Null(await stranger.ReadFrameAsync());
            SaslAuthenticateResponse done = await SaslWorld.LogInAsync(alice);
            Assert.Equal((ErrorCode.None, 0), ((ErrorCode)done.ErrorCode, done.SessionLifetimeMs));
            Assert.Single((await alice.AskAsync(new MetadataRequest(), 12)).Brokers);
        });

    [Theory]
    [InlineData("alice", "wrong", "Authentication failed: Invalid username or password")]
    [InlineData("", "x", "Authentication failed: username not specified")]
    public void A_refused_login_is_answered_after_a_delay_with_its_reason(string user, string password, string message) =>
        SaslWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync(SaslWorld.Port);
                long start = world.Time.GetTimestamp();
                SaslAuthenticateResponse refused = await SaslWorld.LogInAsync(client, user, password);
                Assert.Equal((ErrorCode.SaslAuthenticationFailed, message), ((ErrorCode)refused.ErrorCode, refused.ErrorMessage));
                Assert.True(world.Time.GetElapsedTime(start) >= TimeSpan.FromSeconds(2));
                Assert.Null(await client.ReadFrameAsync());
            },
            ("connection.failed.authentication.delay.ms", "2000")
        );

    [Fact]
    public void A_mechanism_that_is_not_enabled_is_refused_with_the_list_of_those_that_are() =>
        SaslWorld.Run(static async world =>
        {
            RawClient client = await world.ConnectAsync(SaslWorld.Port);
            SaslHandshakeResponse refused = await client.AskAsync(new SaslHandshakeRequest { Mechanism = "SCRAM-SHA-512" }, 1);
            Assert.Equal(ErrorCode.UnsupportedSaslMechanism, (ErrorCode)refused.ErrorCode);
            Assert.Equal(["PLAIN", "SCRAM-SHA-256"], refused.Mechanisms);
            Assert.Null(await client.ReadFrameAsync());
        });

    [Fact]
    public void Requests_out_of_order_get_illegal_sasl_state_and_end_the_connection() =>
        SaslWorld.Run(static async world =>
        {
            RawClient first = await world.ConnectAsync(SaslWorld.Port),
                second = await world.ConnectAsync(SaslWorld.Port),
                third = await world.ConnectAsync(SaslWorld.Port),
                fourth = await world.ConnectAsync(SaslWorld.Port);
            Assert.Equal(ErrorCode.IllegalSaslState, (ErrorCode)(await first.AskAsync(new SaslAuthenticateRequest(), 1)).ErrorCode);
            await second.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
            Assert.Equal(
                ErrorCode.IllegalSaslState,
                (ErrorCode)(await second.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1)).ErrorCode
            );
            await third.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
            Assert.Equal(ErrorCode.IllegalSaslState, (ErrorCode)(await third.AskAsync(new ApiVersionsRequest(), 0)).ErrorCode);
            await fourth.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
            MetadataResponse refused = await fourth.AskAsync(new MetadataRequest { Topics = [new() { Name = "t" }] }, 6);
            Assert.Equal(("t", ErrorCode.IllegalSaslState), (refused.Topics[0].Name, (ErrorCode)refused.Topics[0].ErrorCode));
            Assert.Empty(refused.Brokers);
            foreach (RawClient client in (RawClient[])[first, second, third, fourth])
                Assert.Null(await client.ReadFrameAsync());
        });

    [Fact]
    public void A_request_during_a_login_gets_an_error_if_it_is_small_and_its_response_has_one() =>
        SaslWorld.Run(static async world =>
        {
            RawClient fetching = await BeginAsync(),
                producing = await BeginAsync(),
                large = await BeginAsync();
            Assert.Equal(ErrorCode.IllegalSaslState, (ErrorCode)(await fetching.AskAsync(new FetchRequest(), 12)).ErrorCode);
            await producing.SendAsync(new ProduceRequest(), 9);
            await large.SendAsync(
                new MetadataRequest
                {
                    Topics = [.. Enumerable.Repeat(new MetadataRequest.MetadataRequestTopic { Name = new string('t', 200) }, 1000)],
                },
                6
            );
            foreach (RawClient client in (RawClient[])[fetching, producing, large])
                Assert.Null(await client.ReadFrameAsync());

            async Task<RawClient> BeginAsync()
            {
                RawClient client = await world.ConnectAsync(SaslWorld.Port);
                await client.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
                return client;
            }
        });

    [Fact]
    public void On_a_plain_listener_and_after_the_login_sasl_requests_are_refused_and_the_connection_stays() =>
        SaslWorld.Run(static async world =>
        {
            RawClient plain = await world.ConnectAsync(),
                alice = await world.ConnectAsync(SaslWorld.Port);
            await SaslWorld.LogInAsync(alice);
            foreach (RawClient client in (RawClient[])[plain, alice])
            {
                Assert.Equal(
                    ErrorCode.IllegalSaslState,
                    (ErrorCode)(await client.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1)).ErrorCode
                );
                SaslAuthenticateResponse refused = await client.AskAsync(new SaslAuthenticateRequest(), 2);
                Assert.Equal(
                    (ErrorCode.IllegalSaslState, "SaslAuthenticate request received after successful authentication"),
                    ((ErrorCode)refused.ErrorCode, refused.ErrorMessage)
                );
                Assert.Single((await client.AskAsync(new MetadataRequest(), 12)).Brokers);
            }
        });

    [Fact]
    public void After_version_0_of_the_handshake_the_tokens_have_no_headers() =>
        SaslWorld.Run(static async world =>
        {
            RawClient alice = await world.ConnectAsync(SaslWorld.Port),
                thief = await world.ConnectAsync(SaslWorld.Port);
            await alice.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 0);
            await alice.SendBytesAsync([0, 0, 0, 13, .. "\0alice\0secret"u8]);
            Assert.Empty((await alice.ReadFrameAsync())!);
            Assert.Single((await alice.AskAsync(new MetadataRequest(), 12)).Brokers);
            await thief.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 0);
            await thief.SendBytesAsync([0, 0, 0, 12, .. "\0alice\0guess"u8]);
            Assert.Null(await thief.ReadFrameAsync());
        });

    [Fact]
    public void Frames_before_the_login_are_bounded() =>
        SaslWorld.Run(
            static async world =>
            {
                RawClient stranger = await world.ConnectAsync(SaslWorld.Port),
                    alice = await world.ConnectAsync(SaslWorld.Port);
                await SaslWorld.LogInAsync(alice);
                byte[] size = new byte[4];
                BinaryPrimitives.WriteInt32BigEndian(size, 1001);
                await stranger.SendBytesAsync(size);
                await alice.SendBytesAsync(size);
                Assert.Null(await stranger.ReadFrameAsync());
                Assert.True(await alice.IsSilentForAsync(TimeSpan.FromSeconds(1)));
            },
            ("sasl.server.max.receive.size", "1000")
        );

    [Fact]
    public void A_session_ends_unless_the_same_user_logs_in_again() =>
        SaslWorld.Run(
            static async world =>
            {
                RawClient lazy = await world.ConnectAsync(SaslWorld.Port),
                    diligent = await world.ConnectAsync(SaslWorld.Port),
                    thief = await world.ConnectAsync(SaslWorld.Port),
                    fickle = await world.ConnectAsync(SaslWorld.Port);
                foreach (RawClient client in (RawClient[])[lazy, diligent, thief, fickle])
                    Assert.Equal(10_000, (await SaslWorld.LogInAsync(client)).SessionLifetimeMs);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(8));
                Assert.Equal(ErrorCode.None, (ErrorCode)(await SaslWorld.LogInAsync(diligent)).ErrorCode);
                Assert.Equal(
                    "Cannot change principals during re-authentication from User.alice: User.bob",
                    (await SaslWorld.LogInAsync(thief, "bob", "other")).ErrorMessage
                );
                Assert.Equal(
                    "SASL mechanism 'SCRAM-SHA-256' requested by client is not supported for re-authentication of mechanism 'PLAIN'",
                    (await SaslWorld.LogInAsync(fickle, mechanism: "SCRAM-SHA-256")).ErrorMessage
                );
                await world.Scheduler.Delay(TimeSpan.FromSeconds(4));
                Assert.Single((await diligent.AskAsync(new MetadataRequest(), 12)).Brokers);
                await lazy.SendAsync(new MetadataRequest(), 12);
                foreach (RawClient client in (RawClient[])[lazy, thief, fickle])
                    Assert.Null(await client.ReadFrameAsync());
            },
            ("listener.name.sasl_plaintext.plain.connections.max.reauth.ms", "10000")
        );

    [Fact]
    public void A_client_may_log_in_again_at_once_and_then_once_a_second() =>
        SaslWorld.Run(
            static async world =>
            {
                RawClient client = await world.ConnectAsync(SaslWorld.Port);
                for (int i = 0; i < 2; i++)
                    Assert.Equal(ErrorCode.None, (ErrorCode)(await SaslWorld.LogInAsync(client)).ErrorCode);
                Assert.Equal(
                    ErrorCode.IllegalSaslState,
                    (ErrorCode)(await client.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1)).ErrorCode
                );
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal(ErrorCode.None, (ErrorCode)(await SaslWorld.LogInAsync(client)).ErrorCode);
            },
            ("connections.max.reauth.ms", "10000")
        );

    [Fact]
    public void A_second_handshake_during_a_login_ends_the_connection_also_when_the_client_logs_in_again() =>
        SaslWorld.Run(
            static async world =>
            {
                RawClient client = await world.ConnectAsync(SaslWorld.Port);
                await SaslWorld.LogInAsync(client);
                Assert.Equal(
                    ErrorCode.None,
                    (ErrorCode)(await client.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1)).ErrorCode
                );
                Assert.Equal(
                    ErrorCode.IllegalSaslState,
                    (ErrorCode)(await client.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1)).ErrorCode
                );
                Assert.Null(await client.ReadFrameAsync());
            },
            ("connections.max.reauth.ms", "10000")
        );
}

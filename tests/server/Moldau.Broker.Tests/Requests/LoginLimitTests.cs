using Moldau.Broker.Configuration;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Requests.Pipeline;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests;

public sealed class LoginLimitTests
{
    [Fact]
    public void A_client_that_does_not_log_in_is_disconnected_in_time() =>
        Run(async world =>
        {
            RawClient silent = await world.ConnectAsync(),
                talking = await world.ConnectAsync(),
                known = await world.ConnectAsync();
            await ServerWorld.HandshakeAsync(known);
            for (int i = 0; i < 9; i++)
            {
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                await talking.AskAsync(new SaslHandshakeRequest { Mechanism = "OTHER" }, 1);
            }

            Assert.Null(await silent.ReadFrameAsync());
            Assert.Null(await talking.ReadFrameAsync());
            Assert.True(await known.IsSilentForAsync(TimeSpan.FromMinutes(1)));
        });

    [Fact]
    public void Few_clients_of_an_address_log_in_at_a_time() =>
        Run(async world =>
        {
            RawClient[] first = [await world.ConnectAsync(), await world.ConnectAsync(), await world.ConnectAsync()];
            Assert.Null(await (await world.ConnectAsync()).ReadFrameAsync());
            await ServerWorld.HandshakeAsync(first[0]);
            await first[1].CloseAsync();
            await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
            await ServerWorld.HandshakeAsync(await world.ConnectAsync());
            await ServerWorld.HandshakeAsync(await world.ConnectAsync());
        });

    [Fact]
    public void Unauthenticated_clients_do_not_use_the_memory_of_others() =>
        Run(async world =>
        {
            RawClient stranger = await world.ConnectAsync(),
                known = await world.ConnectAsync();
            // Only the size of a request of 1000 bytes.
            await stranger.SendBytesAsync([0, 0, 3, 232]);
            await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
            Task<SaslHandshakeResponse> login = ServerWorld.HandshakeAsync(known);
            await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
            Assert.True(login.IsCompletedSuccessfully);
            await ServerWorld.HandshakeAsync(known);
        });

    [Fact]
    public void The_time_for_a_login_does_not_limit_the_upload_of_the_first_request() =>
        Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                byte[] request = RawClient.Encode(new SaslHandshakeRequest { Mechanism = "TEST" }, 1, 0);
                await client.SendBytesAsync(request[..^1]);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(20));
                await client.SendBytesAsync(request[^1..]);
                await client.AnswerAsync<SaslHandshakeResponse>(ApiKey.SaslHandshake, 1, 0);
            },
            new LoginAuthenticator(isByCertificate: true)
        );

    private static void Run(Func<ServerWorld, Task> scenario, LoginAuthenticator? authenticator = null) =>
        ServerWorld.Run(
            scenario,
            [],
            parts =>
                parts with
                {
                    Options = new NetworkOptions
                    {
                        LoginTime = TimeSpan.FromSeconds(10),
                        LoginsPerIp = 3,
                        QueuedMaxRequestBytes = 1000,
                    },
                },
            listener => listener with { Authenticator = authenticator ?? new LoginAuthenticator() }
        );
}

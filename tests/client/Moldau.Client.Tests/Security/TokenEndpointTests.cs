using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client.Security;
using Moldau.Runtime;
using Moldau.Security.Sasl.OAuth;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Security;

public sealed class TokenEndpointTests
{
    [Theory]
    [InlineData(3600, 0, 2880)]
    [InlineData(3600, 1, 3060)]
    [InlineData(600, 1, 300)]
    [InlineData(100, 0, 80)]
    [InlineData(361, 0, 61)]
    public void A_token_is_replaced_when_Kafkas_clients_would(int lifeSeconds, double random, double expected) =>
        Assert.Equal(expected, new TokenLoginOptions().RefreshAfter(TimeSpan.FromSeconds(lifeSeconds), random).TotalSeconds, 3);

    [Fact]
    public void Pauses_double_up_to_the_longest()
    {
        TokenLoginOptions options = Read(("sasl.login.retry.backoff.ms", "100"), ("sasl.login.retry.backoff.max.ms", "300"));
        Assert.Equal([100, 200, 300, 300], Enumerable.Range(1, 4).Select(failures => options.PauseAfter(failures).TotalMilliseconds));
        Assert.Equal(300, options.PauseAfter(100_000).TotalMilliseconds);
    }

    [Fact]
    public void A_malformed_value_is_named() =>
        Assert.Contains(
            "sasl.login.read.timeout.ms=soon",
            Assert.Throws<KafkaPropertyException>(() => Read(("sasl.login.read.timeout.ms", "soon"))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("503 Busy")]
    [InlineData("429 Too Many Requests")]
    [InlineData("401 Unauthorized")]
    public void An_endpoint_that_fails_is_asked_again_after_a_pause_and_the_last_token_is_used_meanwhile(string answer)
    {
        using var world = new SimulatedWorld(1);
        world.Run(
            async () =>
            {
                IScheduler scheduler = world.Driver.Scheduler;
                int asked = 0;
                bool fails = true;
                using var endpoint = new TcpListener(IPAddress.Loopback, 0);
                endpoint.Start();
                var server = new Thread(Serve) { IsBackground = true };
                server.Start();
                var tokens = new SaslTokens(
                    new SaslOptions
                    {
                        UserName = "a",
                        Password = "b",
                        TokenEndpoint = $"http://127.0.0.1:{((IPEndPoint)endpoint.LocalEndpoint).Port}/",
                    }
                );

                Assert.Contains(answer[..3], (await Assert.ThrowsAnyAsync<KafkaException>(GetAsync)).Message, StringComparison.Ordinal);
                Assert.Equal(answer[..3] != "401", (await Assert.ThrowsAnyAsync<KafkaException>(GetAsync)).IsRetriable);
                Assert.Equal(1, asked);
                fails = false;
                await scheduler.Delay(TimeSpan.FromMilliseconds(100));
                OAuthToken token = await GetAsync();
                Assert.Equal(2, asked);

                fails = true;
                await scheduler.Delay(TimeSpan.FromMinutes(56));
                Assert.Equal(token, await GetAsync());
                await scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal(3, asked);
                await scheduler.Delay(TimeSpan.FromMinutes(5));
                await Assert.ThrowsAnyAsync<KafkaException>(GetAsync);

                Task<OAuthToken> GetAsync() => tokens.GetAsync(scheduler, NullLoggerFactory.Instance, CancellationToken.None);

                void Serve()
                {
                    try
                    {
                        while (true)
                        {
                            using TcpClient client = endpoint.AcceptTcpClient();
                            NetworkStream stream = client.GetStream();
                            var request = new StringBuilder();
                            while (!request.ToString().EndsWith("grant_type=client_credentials", StringComparison.Ordinal))
                                request.Append((char)stream.ReadByte());
                            asked++;
                            string body = fails
                                ? ""
                                : $$"""{"access_token":"{{TokenClaims.WriteUnsecured(new Dictionary<string, object> { ["exp"] = scheduler.Time.GetUtcNow().AddHours(1).ToUnixTimeSeconds() + 0.0 })}}"}""";
                            stream.Write(
                                Encoding.ASCII.GetBytes(
                                    $"HTTP/1.1 {(fails ? answer : "200 OK")}\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}"
                                )
                            );
                        }
                    }
                    catch (Exception closed) when (closed is SocketException or InvalidOperationException)
                    {
                        // By the test.
                    }
                }
            },
            limit: TimeSpan.FromHours(2)
        );
    }

    private static TokenLoginOptions Read(params (string Key, string Value)[] properties) =>
        TokenLoginOptions.FromProperties(properties.ToDictionary(static pair => pair.Key, static pair => pair.Value).GetValueOrDefault);
}

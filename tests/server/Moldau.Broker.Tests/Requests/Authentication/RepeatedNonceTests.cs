using System.Security.Cryptography;
using System.Text;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>
/// librdkafka before 2.6.1 repeats its own nonce in the last message of SCRAM. Apache Kafka 4 refuses that, so that such clients must be
/// found before a cluster goes back.
/// </summary>
public sealed class RepeatedNonceTests
{
    private const string Nonce = "client",
        Password = "pencil";

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void A_login_that_Apache_Kafka_would_refuse_causes_a_warning(int times, int warnings) =>
        NodeWorld.Prepare(async world =>
        {
            var log = new LoggedLines();
            world.Loggers = log;
            await world.StartNodeAsync(
                ("listeners", $"PLAINTEXT://node:9092,SASL_PLAINTEXT://node:{SaslWorld.Port}"),
                ("sasl.enabled.mechanisms", "SCRAM-SHA-256")
            );
            await SaslWorld.AddScramUserAsync(world, "alice", Password);
            for (int login = 0; login < 2; login++)
                Assert.Equal(ErrorCode.None, await LogInAsync(await world.ConnectAsync(SaslWorld.Port), times));
            string[] messages = [.. log.Of(RepeatedNonceEvent)];
            Assert.Equal(warnings, messages.Length);
            Assert.All(messages, static message => Assert.Contains("'alice'", message, StringComparison.Ordinal));
        });

    private const int RepeatedNonceEvent = 93;

    private static async Task<ErrorCode> LogInAsync(RawClient client, int times)
    {
        await client.AskAsync(new ApiVersionsRequest { ClientSoftwareName = "librdkafka", ClientSoftwareVersion = "2.0.2" }, 4);
        await client.AskAsync(new SaslHandshakeRequest { Mechanism = "SCRAM-SHA-256" }, 1);
        string first = $"n=alice,r={Nonce}",
            challenge = Encoding.UTF8.GetString((await SendAsync(client, $"n,,{first}")).AuthBytes),
            both = challenge.Split(',')[0][2..],
            final = $"c=biws,r={string.Concat(Enumerable.Repeat(Nonce, times - 1))}{both}";
        byte[] clientKey = HMACSHA256.HashData(ScramKeys.SaltPassword(ScramMechanism.Sha256, Password, "salt"u8, 4096), "Client Key"u8),
            signature = HMACSHA256.HashData(SHA256.HashData(clientKey), Encoding.UTF8.GetBytes($"{first},{challenge},{final}"));
        string proof = Convert.ToBase64String([.. clientKey.Zip(signature, static (a, b) => (byte)(a ^ b))]);
        return (ErrorCode)(await SendAsync(client, $"{final},p={proof}")).ErrorCode;
    }

    private static Task<SaslAuthenticateResponse> SendAsync(RawClient client, string message) =>
        client.AskAsync(new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(message) }, 2);
}

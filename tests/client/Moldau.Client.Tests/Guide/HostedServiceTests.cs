using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Security.Sasl.OAuth;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guide;

/// <summary>Runs the settings of docs/dotnet/hosted-kafka.md against a node that asks for the same login. Only the addresses are replaced.</summary>
public sealed partial class HostedServiceTests : IDisposable
{
    private readonly string tokenFile = Path.GetTempFileName();

    public static TheoryData<string> Settings =>
        [
            .. Blocks()
                .Matches(File.ReadAllText(Path.Join(RepositoryFolder.Root, "docs", "dotnet", "hosted-kafka.md")))
                .Select(static block => block.Groups[1].Value),
        ];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => File.Delete(tokenFile);

    [Theory, MemberData(nameof(Settings))]
    public async Task The_settings_are_known_and_log_in(string json)
    {
        Dictionary<string, string> settings = JsonSerializer.Deserialize<Dictionary<string, Dictionary<string, string>>>(json)!["Kafka"];
        await using TestKafka kafka = await TestKafka.StartAsync(OptionsFor(new KafkaProperties(settings)));
        settings["SslCaPem"] = kafka.ClientProperties["ssl.ca.pem"];
        if (settings.ContainsKey("SaslOauthbearerTokenEndpointUrl"))
        {
            Dictionary<string, object> claims = new()
            {
                ["sub"] = "shop",
                ["exp"] = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds() + 0.0,
            };
            await File.WriteAllTextAsync(tokenFile, TokenClaims.WriteUnsecured(claims), Cancellation);
            settings["SaslOauthbearerTokenEndpointUrl"] = new Uri(tokenFile).AbsoluteUri;
        }

        var properties = new KafkaProperties(settings);
        Assert.Empty(properties.UnknownNames);
        await using KafkaClient client = KafkaClient.Create(properties.ApplyTo(ClientOptions.For(kafka.BootstrapServers)));
        await using var producer = new Producer(client, properties.ApplyTo(new ProducerOptions()));
        await producer.ProduceAsync(new ProducerRecord("orders", new byte[1]), Cancellation);
        await using var consumer = new Consumer(
            client,
            properties.ApplyTo(new ConsumerOptions { GroupId = "billing", OffsetReset = OffsetReset.Earliest })
        );
        consumer.Subscribe(["orders"]);
        Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1), Cancellation));
    }

    private static TestKafkaOptions OptionsFor(KafkaProperties client) =>
        new()
        {
            Tls = true,
            Users = new Dictionary<string, string> { [client["sasl.username"] ?? "nobody"] = client["sasl.password"] ?? "none" },
            Configuration = new Dictionary<string, string>
            {
                ["sasl.enabled.mechanisms"] = client.ToSecurity().Sasl.Mechanism,
                ["listener.name.secured.oauthbearer.sasl.jaas.config"] =
                    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"node\";",
            },
        };

    [GeneratedRegex("```json\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Blocks();
}

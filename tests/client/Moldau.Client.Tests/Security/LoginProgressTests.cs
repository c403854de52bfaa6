using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Security.Sasl.OAuth;
using Moldau.Testing;

namespace Moldau.Client.Tests.Security;

/// <summary>Tests that a login which has worked is retried, and that one which keeps failing ends with its cause.</summary>
public sealed class LoginProgressTests
{
    private static readonly TimeSpan Life = TimeSpan.FromMinutes(2);

    private readonly LogCollector log = new();
    private Func<string> principal = static () => "alice";
    private int calls;

    [Theory, InlineData(GroupProtocol.Classic), InlineData(GroupProtocol.Consumer)]
    public Task A_principal_that_changes_with_each_token_costs_only_connections(GroupProtocol protocol) =>
        RunAsync(
            async (kafka, client) =>
            {
                principal = () => $"session-{calls}";
                await CopyAsync(kafka, client, protocol, minutes: 7);
                Assert.InRange(calls, 4, 8);
            }
        );

    [Fact]
    public Task A_provider_that_fails_beyond_the_expiry_of_the_token_is_retried() =>
        RunAsync(
            async (kafka, client) =>
            {
                DateTimeOffset start = kafka.Time.GetUtcNow();
                principal = () =>
                    (kafka.Time.GetUtcNow() - start).TotalSeconds is > 60 and < 160
                        ? throw new InvalidOperationException("throttled")
                        : "alice";
                await CopyAsync(kafka, client, GroupProtocol.Classic, minutes: 5);
                Assert.Contains(log.Lines, static line => line.Contains("has worked before", StringComparison.Ordinal));
            }
        );

    [Fact]
    public Task A_login_that_keeps_failing_ends_the_consumer_with_its_cause() =>
        RunAsync(
            async (kafka, client) =>
            {
                await CopyAsync(kafka, client, GroupProtocol.Classic, minutes: 1);
                principal = static () => throw new InvalidOperationException("the role was deleted");
                DateTimeOffset start = kafka.Time.GetUtcNow();
                await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "readers" });
                consumer.Subscribe(["orders"]);
                KafkaException failure = await Assert.ThrowsAnyAsync<KafkaException>(async () =>
                {
                    while (kafka.Time.GetUtcNow() - start < TimeSpan.FromMinutes(10))
                        await consumer.PollAsync(TimeSpan.FromSeconds(10));
                });
                Assert.Equal((ErrorCode.SaslAuthenticationFailed, false), (failure.Code, failure.IsRetriable));
                Assert.Matches("since it last worked.*the role was deleted", failure.Message);
                Assert.True(kafka.Time.GetUtcNow() - start >= Limits.ProgressTime);
            }
        );

    [Fact]
    public Task A_login_that_has_never_worked_fails_at_once() =>
        RunAsync(
            async (_, client) =>
            {
                principal = static () => throw new InvalidOperationException("no role");
                Assert.False((await Assert.ThrowsAsync<KafkaException>(() => client.Admin.Cluster.DescribeAsync())).IsRetriable);
                Assert.Equal(1, calls);
            }
        );

    [Fact]
    public Task Tokens_are_renewed_without_a_login_until_the_client_is_closed() =>
        RunAsync(
            async (kafka, client) =>
            {
                await client.ConnectAsync();
                await kafka.AdvanceAsync(Life * 0.79);
                Assert.Equal(1, calls);
                await kafka.AdvanceAsync(Life * 0.08);
                Assert.Equal(2, calls);
                await client.DisposeAsync();
                await kafka.AdvanceAsync(Life * 3);
                Assert.Equal(2, calls);
            },
            reauthenticationMs: 0
        );

    // Each record has to come back, and no call may throw.
    private static async Task CopyAsync(SimulatedKafka kafka, KafkaClient client, GroupProtocol protocol, int minutes)
    {
        await using var producer = new Producer(client);
        var options = new ConsumerOptions
        {
            GroupId = "copy",
            GroupProtocol = protocol,
            OffsetReset = OffsetReset.Earliest,
        };
        await using var consumer = new Consumer(client, options);
        consumer.Subscribe(["orders"]);
        for (DateTimeOffset end = kafka.Time.GetUtcNow().AddMinutes(minutes); kafka.Time.GetUtcNow() < end; )
        {
            DeliveryReport written = await producer.ProduceAsync(new ProducerRecord("orders", new byte[1]));
            while (!(await consumer.PollAsync(TimeSpan.FromSeconds(1))).Any(record => record.Offset == written.Offset)) { }
            await kafka.AdvanceAsync(TimeSpan.FromSeconds(5));
        }
    }

    private Task RunAsync(Func<SimulatedKafka, KafkaClient, Task> test, int reauthenticationMs = 3_600_000)
    {
        Dictionary<string, string> keys = new()
        {
            ["sasl.enabled.mechanisms"] = "OAUTHBEARER",
            ["listener.name.secured.oauthbearer.sasl.jaas.config"] =
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"node\";",
            ["connections.max.reauth.ms"] = $"{reauthenticationMs}",
        };
        var options = new SimulatedKafkaOptions
        {
            Nodes = 1,
            Users = new Dictionary<string, string> { ["any"] = "any" },
            Configuration = keys,
        };
        return SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                var sasl = new SaslOptions
                {
                    Mechanism = "OAUTHBEARER",
                    TokenProvider = _ => Task.FromResult(Issue(kafka.Time.GetUtcNow())),
                };
                await using KafkaClient client = kafka.CreateClient(
                    ClientOptions.For(kafka.BootstrapServers) with
                    {
                        Security = kafka.Security with { Sasl = sasl },
                        LoggerFactory = log,
                    }
                );
                await test(kafka, client);
            },
            options
        );
    }

    private OAuthToken Issue(DateTimeOffset now)
    {
        calls++;
        Dictionary<string, object> claims = new() { ["sub"] = principal(), ["exp"] = (now + Life).ToUnixTimeMilliseconds() / 1000.0 };
        return new OAuthToken(TokenClaims.WriteUnsecured(claims), now + Life);
    }
}

using System.Text.RegularExpressions;
using Confluent.Kafka;
using Moldau.Compat.Confluent;

namespace Moldau.Compat.Logins;

/// <summary>
/// Confluent.Kafka with the librdkafka of its package, which has every mechanism except GSSAPI without a further library.
/// </summary>
[Collection(nameof(SharedCluster))]
[Trait("category", "long")]
public sealed partial class ConfluentTests
{
    private readonly SharedCluster _shared;

    public ConfluentTests(SharedCluster shared)
    {
        _shared = shared;
        Assert.StartsWith("2.16.", Library.VersionString);
    }

    [Theory]
    [MemberData(nameof(SharedCluster.Logins), MemberType = typeof(SharedCluster))]
    public async Task Records_pass_with_each_login(string mechanism)
    {
        string topic = await _shared.Nodes.CreateTopicAsync("confluent");
        Login alice = _shared.Nodes.Alice(mechanism);
        using (IProducer<Null, string> producer = Producer(alice, 1).Build())
            await Task.WhenAll(
                Enumerable
                    .Range(0, 3)
                    .Select(partition =>
                        producer.ProduceAsync(new TopicPartition(topic, partition), new Message<Null, string> { Value = $"to-{partition}" })
                    )
            );

        var config = new ConsumerConfig(alice.ForLibrdkafka())
        {
            BootstrapServers = _shared.Nodes.Bootstrap(alice, MixedCluster.KafkaNode),
            GroupId = topic,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(config)
            .SetLogHandler(static (_, _) => { })
            .SetOAuthBearerTokenRefreshHandler((client, _) => GiveToken(client, alice))
            .Build();
        consumer.Subscribe(topic);
        string[] read =
        [
            .. Enumerable
                .Range(0, 3)
                .Select(_ => consumer.Consume(ConfluentClient.Patience)?.Message.Value ?? "nothing")
                .Order(StringComparer.Ordinal),
        ];
        consumer.Close();

        Assert.Equal(["to-0", "to-1", "to-2"], read);
    }

    [Theory]
    [InlineData("wrong password", "Local_Authentication SASL authentication error: Authentication failed: Invalid username or password")]
    [InlineData(
        "wrong SCRAM password",
        "Local_Authentication SASL authentication error: Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256"
    )]
    [InlineData("mechanism not enabled", "Unsupported SASL mechanism: broker's supported mechanisms: SCRAM-SHA-512")]
    [InlineData("unknown token", "Local_Authentication SASL authentication error: {\"status\":\"invalid_token\"}")]
    [InlineData("unknown certificate", "SSL")]
    [InlineData("no permission", "TopicAuthorizationFailed")]
    public Task A_refusal_is_that_of_Apache_Kafka(string reason, string error) =>
        _shared.Nodes.AssertRefusedAlikeAsync(reason, error, async (login, node) =>
        {
            var refusal = new TaskCompletionSource<Error>(TaskCreationOptions.RunContinuationsAsynchronously);
            using IProducer<Null, string> producer = Producer(login, node)
                .SetErrorHandler((_, failed) => refusal.TrySetResult(failed))
                .Build();
            Task<Error> sent = producer
                .ProduceAsync("alice-orders", new Message<Null, string> { Value = "x" })
                .ContinueWith(
                    static result =>
                        result.Exception?.InnerException is ProduceException<Null, string> failed
                            ? failed.Error
                            : new Error(ErrorCode.NoError),
                    TaskScheduler.Default
                );
            Error first = await await Task.WhenAny(refusal.Task, sent);
            return $"{first.Code} {Place().Replace(first.Reason, "")}";
        });

    private ProducerBuilder<Null, string> Producer(Login login, int node)
    {
        var config = new ProducerConfig(login.ForLibrdkafka())
        {
            BootstrapServers = _shared.Nodes.Bootstrap(login, node),
            Acks = Acks.All,
            MessageTimeoutMs = 60_000,
        };
        return new ProducerBuilder<Null, string>(config)
            .SetLogHandler(static (_, _) => { })
            .SetOAuthBearerTokenRefreshHandler((client, _) => GiveToken(client, login));
    }

    private static void GiveToken(IClient client, Login login) =>
        client.OAuthBearerSetToken(login.Token, DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds(), "alice");

    // librdkafka puts the address before the reason, and the time after it.
    [GeneratedRegex(@"^\S+/\w+: | \(after .*")]
    private static partial Regex Place();
}

using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Compat.Logins;

/// <summary>Apache Kafka's tools with its Java client, and our command line with ours.</summary>
[Collection(nameof(SharedCluster))]
[Trait("category", "long")]
public sealed partial class CommandLineTests(SharedCluster shared)
{
    private const int Records = 12;

    // The keys spread the records over the partitions, which all three nodes lead.
    private static readonly string[] Values = [.. Enumerable.Range(0, Records).Select(static i => $"value-{i:00}")];
    private static readonly string Input = string.Concat(Values.Select(static value => $"key-{value}:{value}\n"));

    [Theory]
    [MemberData(nameof(SharedCluster.Logins), MemberType = typeof(SharedCluster))]
    public async Task Java_clients_produce_and_consume_with_each_login(string mechanism)
    {
        string topic = await shared.Nodes.CreateTopicAsync("java");
        Login alice = shared.Nodes.Alice(mechanism);

        (
            await shared.Nodes.RunToolAsync(
                alice,
                1,
                Input,
                "console-producer",
                "--topic",
                topic,
                "--command-property",
                "acks=all",
                "--reader-property",
                "parse.key=true",
                "--reader-property",
                "key.separator=:"
            )
        ).Succeeded();
        Finished read = await shared.Nodes.RunToolAsync(
            alice,
            MixedCluster.KafkaNode,
            null,
            "console-consumer",
            "--topic",
            topic,
            "--group",
            topic,
            "--from-beginning",
            "--max-messages",
            $"{Records}",
            "--timeout-ms",
            "60000"
        );

        Assert.Equal(Values, read.Succeeded().Lines.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("wrong password", "SaslAuthenticationException: Authentication failed: Invalid username or password")]
    [InlineData(
        "unknown user",
        "SaslAuthenticationException: Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-512"
    )]
    [InlineData(
        "mechanism not enabled",
        "UnsupportedSaslMechanismException: Client SASL mechanism 'PLAIN' not enabled in the server, enabled mechanisms are [SCRAM-SHA-512]"
    )]
    [InlineData("unknown token", "SaslAuthenticationException: {\"status\":\"invalid_token\"}")]
    [InlineData("unknown certificate", "SslAuthenticationException")]
    [InlineData("no permission", "TopicAuthorizationException: Not authorized to access topics: [alice-orders]")]
    public Task Java_clients_are_refused_as_by_Apache_Kafka(string reason, string error) =>
        shared.Nodes.AssertRefusedAlikeAsync(reason, error, async (login, node) =>
        {
            Finished refused = await shared.Nodes.RunToolAsync(login, node, "x\n", "console-producer", "--topic", "alice-orders");
            return string.Join('\n', JavaError().Matches(refused.Output + refused.Errors).Select(static match => match.Value).Distinct());
        });

    [Theory]
    [MemberData(nameof(SharedCluster.Logins), MemberType = typeof(SharedCluster))]
    public async Task Our_client_produces_and_consumes_with_each_login(string mechanism)
    {
        string topic = await shared.Nodes.CreateTopicAsync("moldau");
        Login alice = shared.Nodes.Alice(mechanism);

        (await shared.Nodes.RunMoldauAsync(alice, 1, Input, "produce", topic, "-K", ":")).Succeeded();
        Finished read = await shared.Nodes.RunMoldauAsync(
            alice,
            MixedCluster.KafkaNode,
            null,
            "consume",
            topic,
            "--group",
            topic,
            "--from-beginning",
            "--max",
            $"{Records}"
        );

        Assert.Equal(Values, read.Succeeded().Lines.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("wrong password", "SASL_AUTHENTICATION_FAILED (Authentication failed: Invalid username or password)")]
    [InlineData("unknown user", "invalid credentials with SASL mechanism SCRAM-SHA-512")]
    [InlineData("mechanism not enabled", "it offers SCRAM-SHA-512")]
    [InlineData("unknown token", "invalid_token")]
    [InlineData("unknown certificate", "certificate")]
    [InlineData("no permission", "topic 'alice-orders': TOPIC_AUTHORIZATION_FAILED")]
    public Task Our_client_is_refused_as_by_Apache_Kafka(string reason, string error) =>
        shared.Nodes.AssertRefusedAlikeAsync(reason, error, async (login, node) =>
        {
            Finished refused = await shared.Nodes.RunMoldauAsync(login, node, "x\n", "produce", "alice-orders");
            Assert.NotEqual(0, refused.ExitCode);
            // A warning about keys for Java precedes it.
            return refused
                .Errors.TrimEnd()
                .Split('\n')[^1]
                .Replace(shared.Nodes.Bootstrap(login, node), "BROKER", StringComparison.Ordinal);
        });

    [GeneratedRegex(@"(?<=^org\.apache\.kafka\.common\.errors\.).*", RegexOptions.Multiline)]
    private static partial Regex JavaError();
}

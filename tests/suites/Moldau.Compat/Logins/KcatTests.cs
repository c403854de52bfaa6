using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Compat.Logins;

/// <summary>
/// kcat with librdkafka 2.0. Apache Kafka refuses the nonce that it sends with SCRAM, and it has no way to be given a signed token.
/// </summary>
[Collection(nameof(SharedCluster))]
[Trait("category", "long")]
public sealed partial class KcatTests(SharedCluster shared)
{
    [Theory]
    [InlineData("PLAIN")]
    [InlineData("certificate")]
    public async Task Records_pass_with_each_login(string mechanism)
    {
        string topic = await shared.Nodes.CreateTopicAsync("kcat");
        Login alice = shared.Nodes.Alice(mechanism);
        for (int partition = 0; partition < 3; partition++)
            (await RunAsync(alice, 1, $"to-{partition}\n", "-P", "-t", topic, "-p", $"{partition}")).Succeeded();

        Finished read = await RunAsync(
            alice,
            MixedCluster.KafkaNode,
            null,
            "-G",
            topic,
            "-q",
            "-c",
            "3",
            "-X",
            "auto.offset.reset=earliest",
            topic
        );

        Assert.Equal(["to-0", "to-1", "to-2"], read.Succeeded().Lines.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("wrong password", "SASL authentication error: Authentication failed: Invalid username or password")]
    [InlineData(
        "unknown user",
        "SASL authentication error: Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-512"
    )]
    [InlineData("mechanism not enabled", "Unsupported SASL mechanism: broker's supported mechanisms: SCRAM-SHA-512")]
    [InlineData("unknown certificate", "SSL")]
    [InlineData("no permission", "Delivery failed for message: Broker: Topic authorization failed")]
    public Task A_refusal_is_that_of_Apache_Kafka(string reason, string error) =>
        shared.Nodes.AssertRefusedAlikeAsync(reason, error, async (login, node) =>
        {
            Finished refused = await RunAsync(login, node, "x\n", "-P", "-t", "alice-orders", "-X", "message.timeout.ms=10000");
            return Refusal().Match(refused.Errors).Value;
        });

    private Task<Finished> RunAsync(Login login, int node, string? input, params string[] arguments) =>
        shared.Nodes.RunKcatAsync(login, node, input, arguments);

    [GeneratedRegex(@"(?<=/bootstrap: )[^/\n]+(?= \(after)|Delivery failed.*")]
    private static partial Regex Refusal();
}

using Moldau.Processes;

namespace Moldau.Compat.Adoption;

/// <summary>Tests <c>moldau apply</c> and <c>moldau export</c> against Apache Kafka.</summary>
public sealed class ExportTests
{
    private const string Resources = """
        topics:
          orders: {partitions: 3, configs: {retention.ms: -1, cleanup.policy: 'compact, delete', min.cleanable.dirty.ratio: 0.10}}
          1.10: {configs: {segment.bytes: 10485760, message.timestamp.type: LogAppendTime}}
        configs:
          cluster: {log.cleaner.threads: 2}
          groups: {billing: {consumer.session.timeout.ms: 50000}}
          client-metrics: {producers: {metrics: [org.apache.kafka.producer.], interval.ms: 60000}}
        users:
          billing: {password: {env: MOLDAU_PASSWORD_BILLING}, mechanisms: {SCRAM-SHA-256: 8192, SCRAM-SHA-512: 4096}}
        acls:
        - {principal: billing, allow: [read, describe], resource: ['topic:orders', 'group:billing-*']}
        - {principal: '*', deny: alter, resource: cluster, host: 10.0.0.1}
        quotas:
        - {user: billing, client-id: {default: true}, producer_byte_rate: 1048576, request_percentage: 12.5}
        - {ip: 10.0.0.1, connection_creation_rate: 10}
        """;

    private static readonly Dictionary<string, string> Settings = new()
    {
        ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        ["super.users"] = "User:ANONYMOUS",
    };

    [Fact]
    [Trait("category", "long")]
    public async Task An_export_of_Kafka_applied_to_Moldau_exports_the_same()
    {
        await using TemporaryNode kafka = new(),
            moldau = new();
        await Task.WhenAll(kafka.LaunchAsync(Settings, Client.RequirePeer()), moldau.LaunchAsync(Settings));
        (await RunAsync(kafka, Resources, "apply", "-f", "-")).Succeeded();
        await SettleAsync(kafka, Resources);
        string export = (await RunAsync(kafka, "", "export")).Succeeded().Output;
        Assert.All(["'1.10':", "billing:", "producers:", "ip: '10.0.0.1'", "deny:"], text =>
            Assert.Contains(text, export, StringComparison.Ordinal)
        );
        (await RunAsync(moldau, export, "apply", "-f", "-")).Succeeded();
        Assert.Equal(export, (await RunAsync(moldau, "", "export")).Succeeded().Output);

        Finished refused = await RunAsync(kafka, "topics:\n  orders:\n    configs:\n      retention.sm: 5", "apply", "-f", "-");
        Assert.Equal(3, refused.ExitCode);
        Assert.Matches("line 4: .*did you mean 'retention.ms'", refused.Errors);
        (await RunAsync(kafka, "{}", "apply", "-f", "-", "--prune", "--scope", "*", "--yes")).Succeeded();
        await SettleAsync(kafka, "{}");
    }

    // A broker of Apache Kafka learns of a change after the controller has confirmed it.
    private static async Task SettleAsync(TemporaryNode node, string file) =>
        (
            await Client.EventuallyAsync(
                () => RunAsync(node, file, "apply", "-f", "-", "--check", "--prune", "--scope", "*", "--scope", "!moldau-probe"),
                static run => run.ExitCode == 0,
                TestContext.Current.CancellationToken
            )
        ).Succeeded();

    private static Task<Finished> RunAsync(TemporaryNode node, string input, params string[] arguments) =>
        ChildProcess.RunAsync(
            MoldauProgram.BuiltExecutable(),
            [.. arguments, "--bootstrap", node.Node.Setup.Bootstrap],
            input,
            new Dictionary<string, string> { ["MOLDAU_PASSWORD_BILLING"] = "secret" },
            TimeSpan.FromMinutes(1),
            TestContext.Current.CancellationToken
        );
}

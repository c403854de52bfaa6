using Moldau.Processes;

namespace Moldau.Compat.JavaTools;

/// <summary>Quotas and client metrics with Apache Kafka's own tools and clients.</summary>
[Trait("category", "long")]
public sealed class JavaQuotaToolTests(NodeFixture node)
{
    private readonly KafkaPeer _peer = Client.RequirePeer();

    [Theory]
    [InlineData(
        "--entity-type users --entity-name java-alice --entity-type clients --entity-default",
        "producer_byte_rate=1048576,request_percentage=12.5",
        "Quota configs for user-principal 'java-alice', the default client-id are "
    )]
    [InlineData(
        "--entity-type clients --entity-name java-app",
        "consumer_byte_rate=1048576",
        "Quota configs for client-id 'java-app' are "
    )]
    [InlineData("--entity-type ips --entity-name 10.1.2.3", "connection_creation_rate=1000", "Quota configs for ip '10.1.2.3' are ")]
    public async Task Quotas_are_set_described_and_removed(string options, string quotas, string description)
    {
        string[] entity = options.Split(' ');
        (await ToolAsync("configs", ["--alter", .. entity, "--add-config", quotas])).Succeeded();
        string described = (await ToolAsync("configs", ["--describe", .. entity])).Succeeded().Output;
        Assert.Contains(description, described, StringComparison.Ordinal);
        foreach (string quota in quotas.Split(','))
            Assert.Contains(quota.Split('=')[0], described, StringComparison.Ordinal);
        (
            await ToolAsync(
                "configs",
                ["--alter", .. entity, "--delete-config", string.Join(',', quotas.Split(',').Select(static quota => quota.Split('=')[0]))]
            )
        ).Succeeded();
        Assert.DoesNotContain(
            "_rate",
            (await ToolAsync("configs", ["--describe", .. entity])).Succeeded().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_java_producer_pushes_its_metrics()
    {
        using CancellationTokenSource deadline = Client.Deadline();
        using var folder = new TemporaryFolder();
        var setup = new NodeSetup(folder.Path, FreePorts.NextPair()) { LogLevel = "debug" };
        await using NodeProcess own = await NodeProcess.StartedAsync(NodeProgram.FromEnvironment(), setup, deadline.Token);
        string[] to = ["--bootstrap-server", setup.Bootstrap];
        (
            await _peer.RunToolAsync(
                [
                    "configs",
                    .. to,
                    "--alter",
                    "--entity-type",
                    "broker-loggers",
                    "--entity-name",
                    "1",
                    "--add-config",
                    "Moldau.Broker=DEBUG",
                ],
                token: deadline.Token
            )
        ).Succeeded();
        (
            await _peer.RunToolAsync(
                [
                    "client-metrics",
                    .. to,
                    "--alter",
                    "--name",
                    "all",
                    "--metrics",
                    "*",
                    "--interval",
                    "200",
                    "--match",
                    "client_software_name=apache-kafka-java",
                ],
                token: deadline.Token
            )
        ).Succeeded();
        (
            await _peer.RunToolAsync(
                [
                    "producer-perf",
                    "--topic",
                    "pushed",
                    "--num-records",
                    "300",
                    "--throughput",
                    "100",
                    "--record-size",
                    "100",
                    "--producer-props",
                    $"bootstrap.servers={setup.Bootstrap}",
                    "client.id=pushing",
                ],
                token: deadline.Token
            )
        ).Succeeded();
        if (!node.IsKafka)
            Assert.Matches(@"Client pushing \(apache-kafka-java [^)]+\) has pushed [1-9]\d+ metrics", own.Log);
        await own.StopAsync();
    }

    private Task<Finished> ToolAsync(string tool, string[] arguments) =>
        _peer.RunToolAsync([tool, "--bootstrap-server", node.Bootstrap, .. arguments], token: TestContext.Current.CancellationToken);
}

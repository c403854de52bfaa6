using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Starts nodes with unmodified Kafka properties files. Only ports and folders are overridden, with <c>--set</c>.</summary>
public sealed partial class ServerPropertiesTests(MoldauCli cli)
{
    /// <summary>The settings of <c>config/server.properties</c> in Kafka's distribution.</summary>
    private const string Distribution = """
        # A comment, and a key that is commented out:
        #log.retention.bytes=1073741824
        process.roles=broker,controller
        node.id=1
        controller.quorum.bootstrap.servers=localhost:9093
        listeners=PLAINTEXT://:9092,CONTROLLER://:9093
        inter.broker.listener.name=PLAINTEXT
        advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
        controller.listener.names=CONTROLLER
        listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
        num.network.threads=3
        num.io.threads=8
        socket.send.buffer.bytes=102400
        socket.receive.buffer.bytes=102400
        socket.request.max.bytes=104857600
        log.dirs=/tmp/kraft-combined-logs
        num.partitions=1
        num.recovery.threads.per.data.dir=1
        offsets.topic.replication.factor=1
        share.coordinator.state.topic.replication.factor=1
        share.coordinator.state.topic.min.isr=1
        transaction.state.log.replication.factor=1
        transaction.state.log.min.isr=1
        log.retention.hours=168
        log.segment.bytes=1073741824
        log.retention.check.interval.ms=300000
        """;

    private static readonly string Shipped = Path.Combine(RepositoryFolder.Root, "deploy", "server.properties");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_unknown_key_is_rejected_with_the_nearest_one()
    {
        string file = Written(Distribution + "\nlog.retension.hours=1\n");

        Finished refused = await cli.RunAsync("start", "--config", file);

        Assert.Equal(
            (1, "moldau: Unknown configuration log.retension.hours: did you mean log.retention.hours?"),
            (refused.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length, refused.Errors.Trim())
        );
        Assert.NotEqual(0, refused.ExitCode);
    }

    [Fact]
    public Task Server_properties_of_the_distribution_start_a_node() => StartsAsync(Written(Distribution));

    [Fact]
    public Task The_shipped_server_properties_start_a_node() => StartsAsync(Shipped);

    [Fact]
    public async Task Every_key_of_the_shipped_server_properties_is_documented()
    {
        string[] keys =
        [
            .. Setting().Matches(await File.ReadAllTextAsync(Shipped, Cancellation)).Select(static match => match.Groups[1].Value),
        ];
        string page = await File.ReadAllTextAsync(
            Path.Combine(RepositoryFolder.Root, "docs", "reference", "configuration.md"),
            Cancellation
        );

        Assert.Contains("broker.rack", keys);
        Assert.All(keys, key => Assert.Contains($"\n| `{key}` |", page, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Properties_files_of_the_installed_Kafka_start_a_node()
    {
        string[] files =
        [
            .. Directory
                .EnumerateFiles(Path.Combine(KafkaPeer.Require().Distribution.Home, "config"), "*.properties")
                .Where(static file => File.ReadLines(file).Contains("process.roles=broker,controller")),
        ];
        Assert.NotEmpty(files);
        foreach (string file in files)
            await StartsAsync(file);
    }

    private async Task StartsAsync(string file)
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("properties")), FreePorts.NextPair()) { ByPropertiesFile = true };
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new PropertiesFileProgram(MoldauCli.Executable, ["start", "--config", file]),
            setup,
            Cancellation
        );

        string[] warnings = [.. node.Log.Split('\n').Where(static line => line.StartsWith("moldau: warning: ", StringComparison.Ordinal))];
        Assert.Equal(warnings.Distinct(), warnings);
        Assert.All(warnings, warning => Assert.Contains(warning.Split(' ')[2] + "=", File.ReadAllText(file), StringComparison.Ordinal));
        Assert.Equal(0, await node.StopAsync());
    }

    // A key that is set or commented out; in sentences, a blank follows the #.
    [GeneratedRegex("^#?([a-z][a-z.]*)=", RegexOptions.Multiline)]
    private static partial Regex Setting();

    private string Written(string properties)
    {
        string file = cli.PathOf(MoldauCli.NewName("server.properties"));
        File.WriteAllText(file, properties);
        return file;
    }
}

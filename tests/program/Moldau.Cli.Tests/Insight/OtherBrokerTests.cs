using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Processes;
using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.Cli.Tests.Insight;

/// <summary>Tests the commands against a broker that ignores the tagged field of their question, as Apache Kafka does.</summary>
public sealed class OtherBrokerTests(MoldauCli cli) : IAsyncLifetime
{
    private BrokerNode node = null!;

    private string Bootstrap => $"127.0.0.1:{node.Listeners[0].Port}";

    public async ValueTask InitializeAsync()
    {
        var settings = new Dictionary<string, string>
        {
            ["node.id"] = "1",
            ["log.dirs"] = cli.PathOf(MoldauCli.NewName("other")),
            ["listeners"] = "PLAINTEXT://127.0.0.1:0",
        };
        var scheduler = new ThreadPoolScheduler(TimeProvider.System, (_, failure) => node.Fail(failure));
        node = new BrokerNode(
            NodeOptions.Parse(settings),
            new SocketTransport(),
            new PhysicalFileSystem(),
            scheduler,
            NullLoggerFactory.Instance
        )
        {
            RequestFilter = new IgnoringTags(),
        };
        await node.StartAsync(TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync() => await node.StopAsync();

    [Theory]
    [InlineData("client", "list")]
    [InlineData("client", "top")]
    [InlineData("event", "list")]
    public async Task A_command_fails_with_one_line(string noun, string verb)
    {
        Finished run = await cli.RunAsync(noun, verb, "--bootstrap", Bootstrap);
        Assert.Equal(
            (
                1,
                "",
                "moldau: Broker 1 does not report events, clients or traffic: Apache Kafka and earlier releases of Moldau have no API for that."
            ),
            (run.ExitCode, run.Output, run.Errors.TrimEnd())
        );
    }

    [Fact]
    public async Task Partitions_are_measured_by_their_offsets()
    {
        (await cli.RunAsync("topic", "create", "t", "--partitions", "2", "--bootstrap", Bootstrap)).Succeeded();
        await using var load = await SteadyLoad.StartAsync(Bootstrap, "shop", "t", partition: 1);
        JsonElement busiest = (await cli.JsonAsync("topic", "top", "--partitions", "--bootstrap", Bootstrap))[0];
        Assert.Equal(
            (1, 100, JsonValueKind.Null),
            (
                busiest.GetProperty("partition").GetInt32(),
                busiest.GetProperty("percentOfTopic").GetInt32(),
                busiest.GetProperty("bytesInPerSecond").ValueKind
            )
        );
    }
}

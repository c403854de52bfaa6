using Moldau.Client;
using Moldau.Testing;
using Moldau.Web;

namespace Moldau.Cli.Fixtures.Consoles;

/// <summary>Runs nodes in the process of one test, which can stop, pause and delay them, with a console and a browser.</summary>
internal sealed class EmbeddedCluster(TestKafka kafka, ClientOptions client, ConsoleOptions options)
    : ConsoleCluster(client, options, kafka)
{
    public TestKafka Kafka => kafka;

    public static async Task<EmbeddedCluster> StartAsync(int nodes = 1, ConsoleOptions? options = null)
    {
        TestKafka kafka = await TestKafka.StartAsync(nodes);
        return new EmbeddedCluster(kafka, ClientOptions.For(kafka.BootstrapServers), options ?? new ConsoleOptions());
    }

    /// <summary>Starts three nodes, of which a paused one stays registered, and a console with <see cref="WithoutTimeouts"/>.</summary>
    public static async Task<EmbeddedCluster> StartWithoutTimeoutsAsync(ConsoleOptions options)
    {
        Dictionary<string, string> configuration = new() { ["broker.session.timeout.ms"] = "3600000" };
        TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Nodes = 3, Configuration = configuration });
        return new EmbeddedCluster(kafka, WithoutTimeouts(kafka.BootstrapServers), options);
    }

    /// <summary>
    /// Returns client options with timeouts that no test outlasts. Code that must not wait for them then hangs if it does, so that the test
    /// need not measure its duration.
    /// </summary>
    public static ClientOptions WithoutTimeouts(string bootstrap) =>
        ClientOptions.For(bootstrap) with
        {
            RequestTimeout = TimeSpan.FromHours(1),
            OperationTimeout = TimeSpan.FromHours(1),
        };
}

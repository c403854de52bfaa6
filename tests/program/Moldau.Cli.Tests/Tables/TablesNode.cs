using System.Diagnostics;
using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Tables;

/// <summary>Runs a node with tables, metrics, a console and a registry. The user admin may do everything, eve nothing, and ann and bob what
/// a test allows.</summary>
public sealed class TablesNode : TemporaryNode, IAsyncLifetime
{
    public const string Password = "secret";

    private readonly int console = FreePorts.NextPair(),
        registry = FreePorts.NextPair();

    public int MetricsPort { get; } = FreePorts.NextPair();

    /// <summary>Gets the allowed place, which the node has created.</summary>
    public string Lake => Path.Combine(PathOf("new"), "lake");

    public string Bootstrap => Node.Setup.Bootstrap;

    public string ConsoleUrl => $"http://127.0.0.1:{console}/";

    public string RegistryUrl => $"http://127.0.0.1:{registry}";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        NodeSetup setup = LoginListener.NodeWith(
            NodeFolder,
            console,
            "PLAIN",
            $"plain.PlainLoginModule required user_admin=\"{Password}\" user_eve=\"{Password}\" user_ann=\"{Password}\" user_bob=\"{Password}\"",
            ("group.initial.rebalance.delay.ms", "0"),
            ("offsets.topic.num.partitions", "1"),
            ("transaction.state.log.num.partitions", "1"),
            ("moldau.registry.listener", $"{registry}"),
            ("moldau.metrics.listener", $"{MetricsPort}"),
            ("moldau.tables.places", Lake.Replace('\\', '/'))
        );
        await LaunchAsync(setup);
    }

    /// <summary>Runs a command on the listener without a login.</summary>
    public Task<Finished> RunAsync(params string[] arguments) => RunWithInputAsync(null, arguments);

    public Task<Finished> RunWithInputAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(MoldauCli.Executable, [.. arguments, "--bootstrap", Bootstrap], input, token: Cancellation);

    /// <summary>Runs a command with a login.</summary>
    public Task<Finished> RunAsAsync(string user, params string[] arguments)
    {
        string address = Node.Setup.Settings["listeners"].Split(',')[0].Split("://")[1];
        string module = $"org.apache.kafka.common.security.plain.PlainLoginModule required username=\"{user}\" password=\"{Password}\"";
        string[] login = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", $"sasl.jaas.config={module};"];
        return ChildProcess.RunAsync(
            MoldauCli.Executable,
            [.. arguments, "--bootstrap", address, .. login.SelectMany(static property => (string[])["-X", property])],
            token: Cancellation
        );
    }

    /// <summary>Returns the name of a new topic with a record for each line.</summary>
    public async Task<string> TopicWithAsync(params string[] lines)
    {
        string topic = MoldauCli.NewName("orders");
        (await RunWithInputAsync(string.Join('\n', lines), ["produce", topic])).Succeeded();
        return topic;
    }

    /// <summary>Creates a table in <see cref="Lake"/> that commits soon.</summary>
    public Task<Finished> CreateAsync(string topic, params string[] options) =>
        RunAsync(["table", "create", topic, "--to", Path.Combine(Lake, topic), "--commit-interval", "0.1", .. options]);

    /// <summary>Describes a table until it has a number of rows.</summary>
    public static Task<JsonElement> UntilRowsAsync(Func<string[], Task<Finished>> run, string table, long rows) =>
        UntilAsync(run, table, described => described.GetProperty("rows").GetInt64() == rows);

    /// <summary>Describes a table until a condition holds.</summary>
    public static async Task<JsonElement> UntilAsync(Func<string[], Task<Finished>> run, string table, Func<JsonElement, bool> condition)
    {
        long begun = Stopwatch.GetTimestamp();
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while (true)
        {
            string json = (await run(["table", "describe", table, "--json"])).Succeeded().Output;
            JsonElement described = JsonElement.Parse(json);
            if (condition(described))
                return described;
            Assert.True(Stopwatch.GetElapsedTime(begun) < TimeSpan.FromMinutes(1), json);
            await pace.PauseAsync(Cancellation);
        }
    }

    /// <summary>Returns the lines of the metrics on a port.</summary>
    public static async Task<string[]> ScrapeAsync(int port)
    {
        using var http = new HttpClient();
        return (await http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/metrics"), Cancellation)).Split('\n');
    }
}

using System.Text.Json;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Mirrors;

/// <summary>Runs a node with metrics and a console, and a source with a listener that asks for a password and one that is open.</summary>
public sealed class TwoClusters : TemporaryNode, IAsyncLifetime
{
    public const string Password = "s3cret of the source";

    private readonly Origin origin = new();
    private readonly int console = FreePorts.NextPair(),
        metrics = FreePorts.NextPair();

    /// <summary>Gets a client of the source.</summary>
    public KafkaClient Source { get; private set; } = null!;

    /// <summary>Gets the open address of the source.</summary>
    public string From => origin.Node.Setup.Bootstrap;

    /// <summary>Gets the address of the source that asks for a password.</summary>
    public string FromWithPassword => origin.Node.Setup.Settings["listeners"].Split(',')[0].Split("://")[1];

    /// <summary>Gets the file with the password, which the node may read.</summary>
    public string Secret => Path.Combine(PathOf("secrets"), "old").Replace('\\', '/');

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Directory.CreateDirectory(PathOf("secrets"));
        await File.WriteAllTextAsync(Secret, $"{Password}\n", Cancellation);
        await origin.StartAsync();
        await LaunchAsync(
            new Dictionary<string, string>
            {
                ["offsets.topic.num.partitions"] = "1",
                ["group.initial.rebalance.delay.ms"] = "0",
                ["moldau.mirror.secrets"] = PathOf("secrets"),
                ["moldau.console.listener"] = $"{console}",
                ["moldau.console.wait.ms"] = "60000",
                ["moldau.metrics.listener"] = $"{metrics}",
            }
        );
        Source = KafkaClient.Create(From);
    }

    public override async ValueTask DisposeAsync()
    {
        await Source.DisposeAsync();
        await base.DisposeAsync();
        await origin.DisposeAsync();
    }

    /// <summary>Runs a command against the destination. Blanks separate its words.</summary>
    public Task<Finished> RunAsync(string command, string input = "") =>
        ChildProcess.RunAsync(
            MoldauCli.Executable,
            [.. command.Split(' '), "--bootstrap", Node.Setup.Bootstrap],
            input,
            token: Cancellation
        );

    /// <summary>Returns the output of a command that succeeds.</summary>
    public async Task<string> DoAsync(string command, string input = "") => (await RunAsync(command, input)).Succeeded().Output;

    /// <summary>Returns the output of a command with <c>--json</c>, whatever its exit code.</summary>
    public async Task<JsonElement> JsonAsync(string command) => JsonElement.Parse((await RunAsync($"{command} --json")).Output);

    /// <summary>Creates a topic with records in its first partition at the source.</summary>
    public async Task CreateAtSourceAsync(string topic, int records, int partitions = 1)
    {
        (await Source.Admin.Topics.CreateAsync([new NewTopic(topic, partitions)], cancellation: Cancellation))[0].ThrowIfFailed();
        await WriteAtSourceAsync(topic, records);
    }

    public Task WriteAtSourceAsync(string topic, int records) =>
        Application.WriteAsync(Source, records, i => new ProducerRecord(topic, Application.Bytes($"{i}")) { Partition = 0 });

    /// <summary>Waits until the first partition of a mirror meets a condition.</summary>
    internal async Task UntilAsync(string mirror, Predicate<Mirroring.PartitionStatus> condition)
    {
        await using KafkaClient client = KafkaClient.Create(Node.Setup.Bootstrap);
        var admin = new Mirroring.MirrorAdmin(client);
        await Visit.UntilAsync(async () =>
            (await admin.DescribeAsync(mirror, Cancellation)).Topics is [{ Partitions: [var first, ..] }, ..] && condition(first)
        );
    }

    /// <summary>Returns a page of the console.</summary>
    public Task<string> PageAsync(string path) => GetAsync(console, path);

    /// <summary>Returns the lines of the metrics.</summary>
    public async Task<string[]> ScrapeAsync() => (await GetAsync(metrics, "/metrics")).Split('\n');

    private static async Task<string> GetAsync(int port, string path)
    {
        using var http = new HttpClient();
        return await http.GetStringAsync(new Uri($"http://127.0.0.1:{port}{path}"), Cancellation);
    }

    private sealed class Origin : TemporaryNode
    {
        public Task StartAsync() =>
            LaunchAsync(
                LoginListener.NodeWith(
                    NodeFolder,
                    0,
                    "PLAIN",
                    $"plain.PlainLoginModule required user_admin=\"{Password}\"",
                    ("moldau.console.listener", ""),
                    ("offsets.topic.num.partitions", "1"),
                    ("transaction.state.log.num.partitions", "1")
                )
            );
    }
}

using System.Diagnostics;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Services;

/// <summary>Runs the nodes of a folder of <c>moldau security init</c> as processes, each with every built-in service.</summary>
internal sealed class ServiceCluster : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-services-").FullName;
    private readonly List<NodeProcess> nodes = [];

    public string Folder => Path.Combine(folder, "cluster");

    public string Lake => Path.Combine(folder, "lake");

    public string Store => Directory.CreateDirectory(Path.Combine(folder, "store")).FullName;

    public string AdminPassword => Regex.Match(File.ReadAllText(AdminFile), "password=\"([^\"]+)\"").Groups[1].Value;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string AdminFile => Path.Combine(Folder, "admin.properties");

    /// <summary>Returns an address at which a secured node can listen.</summary>
    public static string NextAddress() => $"127.0.0.1:{FreePorts.NextForCluster()}";

    /// <summary>Returns a node, counted from 1 in the order of <see cref="StartAsync"/>.</summary>
    public NodeProcess Node(int id) => nodes[id - 1];

    public string ConsoleOf(int id) => $"http://127.0.0.1:{Node(id).Setup.Port}/";

    public string RegistryOf(int id) => $"http://127.0.0.1:{Node(id).Setup.Port + 1}/";

    /// <summary>Turns the cluster-wide services on in the files of the first nodes. A node that is added has to get them from there.</summary>
    public async Task EnableServicesAsync(int nodeCount)
    {
        string[] settings =
        [
            $"moldau.store={Store}",
            $"moldau.tables.places={Lake}",
            "moldau.audit.topic=audit",
            "moldau.backup.enable=true",
            "moldau.backup.age.ms=6000",
            "moldau.auto.balance.enable=true",
            "moldau.auto.balance.delay.ms=3000",
        ];
        foreach (int id in Enumerable.Range(1, nodeCount))
            await File.AppendAllLinesAsync(Path.Combine(Folder, $"node{id}", "server.properties"), settings, Cancellation);
    }

    /// <summary>Starts the next nodes, and waits for their banners.</summary>
    public async Task StartAsync(int count)
    {
        int ready = 0;
        for (int i = 0; i < count; i++)
        {
            var setup = new NodeSetup(Path.Combine(Folder, $"node{nodes.Count + 1}"), FreePorts.NextPair());
            var node = new NodeProcess(new EveryService(), setup);
            node.Said += line => Interlocked.Add(ref ready, line.StartsWith("Stop it", StringComparison.Ordinal) ? 1 : 0);
            nodes.Add(node);
            node.Start();
        }

        await UntilAsync("the nodes are ready", () => Task.FromResult(Volatile.Read(ref ready) == count));
    }

    /// <summary>Runs a command that must succeed, as the administrator once there is one.</summary>
    public async Task<Finished> RunAsync(params string[] arguments) =>
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                arguments,
                null,
                new Dictionary<string, string> { ["MOLDAU_COMMAND_CONFIG"] = AdminFile },
                Patience,
                Cancellation
            )
        ).Succeeded();

    /// <summary>Creates a client with a login.</summary>
    public KafkaClient Connect(string user, string password)
    {
        Dictionary<string, string> settings = File.ReadLines(AdminFile)
            .Select(static line => line.Split('=', 2))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
        settings["sasl.jaas.config"] =
            $"org.apache.kafka.common.security.scram.ScramLoginModule required username=\"{user}\" password=\"{password}\";";
        return KafkaClient.Create(
            ClientOptions.For(settings["bootstrap.servers"]) with
            {
                Security = ClientSecurity.FromProperties(settings.GetValueOrDefault),
            }
        );
    }

    /// <summary>Waits for a condition. Fails with the logs of the nodes if it does not come true.</summary>
    public async Task UntilAsync(string condition, Func<Task<bool>> holds)
    {
        long begun = Stopwatch.GetTimestamp();
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while (!await holds())
        {
            if (Stopwatch.GetElapsedTime(begun) > Patience || !nodes.TrueForAll(static node => node.IsRunning))
                Assert.Fail(string.Join("\n\n", [$"not true: {condition}", .. nodes.Select(static node => node.Log)]));
            await pace.PauseAsync(Cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess node in nodes)
            await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private sealed class EveryService : NodeProgram
    {
        public override string Name => "moldau";

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

        public override ProcessStartInfo Start(NodeSetup setup)
        {
            string[] settings =
            [
                $"moldau.console.listener={setup.Port}",
                $"moldau.registry.listener={setup.Port + 1}",
                // For speed only.
                "log.initial.task.delay.ms=0",
                "remote.log.manager.task.interval.ms=500",
                "group.initial.rebalance.delay.ms=0",
                "offsets.topic.num.partitions=1",
                "transaction.state.log.num.partitions=1",
                "rlmm.config.remote.log.metadata.topic.num.partitions=1",
            ];
            string[] command = ["start", "--config", setup.PropertiesFile];
            return ChildProcess.Describe(
                MoldauCli.Executable,
                [.. command, .. settings.SelectMany(static each => (string[])["--set", each])]
            );
        }
    }
}

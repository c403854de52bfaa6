using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Compat.Consoles;

/// <summary>Does an operator's day in Chromium, with <c>moldau console</c> in front of a broker and a Connect worker.</summary>
public sealed class OperatorTests
{
    private const string JavaWorker = "connect/java-worker.sh";

    private static readonly TimeSpan LongestDay = TimeSpan.FromMinutes(10);

    private static string Executable => MoldauProgram.BuiltExecutable();

    [Fact]
    [Trait("category", "long")]
    public Task An_operators_day_works_with_Moldau() =>
        RunAsync(new MoldauProgram(Executable), static properties => ChildProcess.Describe(Executable, ["connect", properties]));

    [Fact]
    [Trait("category", "long")]
    public Task An_operators_day_works_with_Apache_Kafka_and_Javas_worker()
    {
        string? launcher = PeerLocator.InShared(JavaWorker);
        Assert.SkipWhen(launcher is null, PeerLocator.AbsenceOf(JavaWorker));
        return RunAsync(Client.RequirePeer(), properties => ChildProcess.Describe(launcher!, [properties]));
    }

    private static async Task RunAsync(NodeProgram program, Func<string, ProcessStartInfo> describeWorker)
    {
        string node = Client.Require(ForeignProgramFinder.BrowserControl),
            chromium = Client.Require(ForeignProgramFinder.Chromium);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(LongestDay);
        using var folder = new TemporaryFolder();
        var setup = new NodeSetup(folder.File("node"), FreePorts.NextPair())
        {
            Settings = new Dictionary<string, string>
            {
                ["group.initial.rebalance.delay.ms"] = "0",
                ["offsets.topic.num.partitions"] = "1",
            },
        };
        await using NodeProcess broker = await NodeProcess.StartedAsync(program, setup, deadline.Token);
        int port = FreePorts.NextPair();
        string console = $"http://127.0.0.1:{port}/",
            connect = $"http://127.0.0.1:{port + 1}",
            properties = folder.File("worker.properties");
        await File.WriteAllLinesAsync(properties, WorkerProperties(setup.Bootstrap, connect, folder.Path), deadline.Token);
        string[] serve = ["console", "--listen", $"{port}", "--connect", connect, "--wait", "60", "--bootstrap", setup.Bootstrap];
        await using NodeProcess worker = new(new Server(describeWorker(properties)), setup),
            server = new(new Server(ChildProcess.Describe(Executable, serve)), setup);
        worker.Start();
        server.Start();
        await UntilServingAsync($"{connect}/connectors", deadline.Token);
        await UntilServingAsync($"{console}topics", deadline.Token);

        string[] arguments =
        [
            ForeignProgramFinder.Script("operator.mjs"),
            chromium,
            Executable,
            setup.Bootstrap,
            console,
            connect,
            folder.Path,
        ];
        string problems = (await ChildProcess.RunAsync(node, arguments, timeout: LongestDay, token: deadline.Token))
            .Succeeded()
            .Output.Trim();

        Assert.True(problems.Length == 0, $"{problems}\n{server.Log}");
    }

    private static string[] WorkerProperties(string bootstrap, string listener, string folder) =>
        [
            $"bootstrap.servers={bootstrap}",
            "group.id=connect",
            $"listeners={listener}",
            $"moldau.allowed.paths={folder}",
            "plugin.discovery=service_load",
            "offset.storage.partitions=1",
            "status.storage.partitions=1",
            .. from part in (string[])["key", "value"] select $"{part}.converter=org.apache.kafka.connect.json.JsonConverter",
            .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.topic=connect-{kind}",
            .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.replication.factor=1",
        ];

    private static async Task UntilServingAsync(string url, CancellationToken token)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.True(await Client.EventuallyAsync(AnswersAsync, static answers => answers, token, LongestDay), url);

        async Task<bool> AnswersAsync()
        {
            try
            {
                using HttpResponseMessage answer = await http.GetAsync(url, token);
                return answer.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }

    // Runs beside the broker, and needs no preparation.
    private sealed class Server(ProcessStartInfo start) : NodeProgram
    {
        public override string Name => start.FileName;

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

        public override ProcessStartInfo Start(NodeSetup setup) => start;
    }
}

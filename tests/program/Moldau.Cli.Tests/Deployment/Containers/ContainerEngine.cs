using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment.Containers;

/// <summary>Runs Podman with tests/program/containers/engine.sh, and builds both images: from MOLDAU_EXE if it is set. For one test at a time.</summary>
public sealed class ContainerEngine : IAsyncLifetime
{
    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(30),
        StepLimit = TimeSpan.FromMinutes(5);

    private string[] missing = ["Linux"];

    /// <summary>Gets the folder with the script and the Compose files.</summary>
    public static string Folder { get; } = Path.Join(RepositoryFolder.Root, "tests", "program", "containers");

    private static string Script => Path.Join(Folder, "engine.sh");

    public async ValueTask InitializeAsync()
    {
        if (OperatingSystem.IsLinux())
            missing = (await CallAsync("missing")).Lines;
        if (missing.Length > 0)
            return;
        await CallAsync("up");
        string[] published = Environment.GetEnvironmentVariable("MOLDAU_EXE") is { Length: > 0 } given
            ? [Path.GetDirectoryName(given)!]
            : [];
        (await ChildProcess.RunAsync(Script, ["build", .. published], timeout: BuildLimit)).Succeeded();
    }

    public async ValueTask DisposeAsync()
    {
        if (missing.Length == 0)
            await CallAsync("down");
    }

    /// <summary>Removes what the last test has left, or skips the test if there is no engine.</summary>
    public async Task BeginAsync()
    {
        Assert.SkipWhen(
            missing.Length > 0,
            $"not on this machine: {string.Join(", ", missing)}; see tests/support/install-tools.sh --long"
        );
        await CallAsync("clear");
    }

    /// <summary>Runs a command of the script that may fail.</summary>
    public static Task<Finished> TryAsync(params string[] arguments) => ChildProcess.RunAsync(Script, arguments, timeout: StepLimit);

    /// <summary>Runs a command of the script that must succeed.</summary>
    public static async Task<Finished> CallAsync(params string[] arguments) => (await TryAsync(arguments)).Succeeded();

    /// <summary>Runs a command of Podman that must succeed.</summary>
    public static Task<Finished> PodmanAsync(params string[] arguments) => CallAsync(["in", "podman", .. arguments]);

    /// <summary>Starts the container <c>node</c>, with port 9092 on the host, and returns its log when it is ready.</summary>
    public static async Task<string> StartNodeAsync(params string[] arguments)
    {
        await CallAsync(["run", "--detach", "--name=node", "--publish=127.0.0.1:9092:9092", .. arguments]);
        using var deadline = new CancellationTokenSource(StepLimit);
        var pace = new PollPace(TimeSpan.FromSeconds(1));
        while (true)
        {
            bool isRunning = (await PodmanAsync("ps", "--quiet", "--filter=name=node")).Lines.Length > 0;
            Finished log = await PodmanAsync("logs", "node");
            if (log.Output.Contains("Moldau is ready", StringComparison.Ordinal))
                return log.Errors;
            Assert.True(isRunning, log.Errors + log.Output);
            await pace.PauseAsync(deadline.Token);
        }
    }

    /// <summary>Writes a record to the topic <c>orders</c> with kcat, from the containers' host.</summary>
    public static async Task ProduceAsync(string value, string bootstrap = "localhost:9092") =>
        (await ChildProcess.RunAsync(Script, [.. Kcat(bootstrap), "-P"], value + "\n", timeout: StepLimit)).Succeeded();

    /// <summary>Returns the sorted values of the topic <c>orders</c>.</summary>
    public static async Task<string[]> ConsumeAsync(string bootstrap = "localhost:9092") =>
        [.. (await CallAsync([.. Kcat(bootstrap), "-C", "-e"])).Lines.Order(StringComparer.Ordinal)];

    private static string[] Kcat(string bootstrap) =>
        ["in", "kcat", "-b", bootstrap, "-X", "broker.address.family=v4", "-m", "60", "-t", "orders"];
}

/// <summary>The tests that share the engine.</summary>
[CollectionDefinition(nameof(ContainerEngine))]
public sealed class EngineUsers : ICollectionFixture<ContainerEngine>;

using System.Diagnostics;
using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Fixtures;

/// <summary>
/// Runs the built <c>moldau</c> executable, and a node that all tests share. Classes run in parallel: one that changes more than its own
/// topics and groups gets another node with <see cref="IClassFixture{TFixture}"/>.
/// </summary>
public sealed class MoldauCli : TemporaryNode, IAsyncLifetime
{
    /// <summary>Fails the test of a command that hangs.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static string Executable => MoldauProgram.BuiltExecutable();

    public string Bootstrap => Node.Setup.Bootstrap;

    /// <summary>Gets the data directory of the node.</summary>
    public string DataFolder => Node.Setup.DataFolder;

    public async ValueTask InitializeAsync() =>
        await LaunchAsync(new Dictionary<string, string> { ["group.initial.rebalance.delay.ms"] = "0" });

    /// <summary>Runs a command against the node with text on its standard input.</summary>
    public Task<Finished> RunWithInputAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(
            Executable,
            arguments,
            input,
            new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = Bootstrap },
            Timeout,
            TestContext.Current.CancellationToken
        );

    /// <summary>Runs a bash script with <c>moldau</c> as <c>$0</c>. MOLDAU_BOOTSTRAP is set to the node.</summary>
    public Task<Finished> ShellAsync(string script, params string[] arguments) =>
        ChildProcess.RunAsync(
            "bash",
            ["-c", script, Executable, .. arguments],
            null,
            new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = Bootstrap },
            Timeout,
            TestContext.Current.CancellationToken
        );

    /// <summary>
    /// Runs a command in a terminal, and sends SIGTERM when it has written a text. The output contains that of standard error. Not SIGINT,
    /// which a test run in the background of a shell inherits as ignored.
    /// </summary>
    public Task<Finished> InterruptAsync(string text, params string[] arguments)
    {
        // Only Linux has 'script' with these options.
        Assert.SkipUnless(OperatingSystem.IsLinux() && File.Exists("/usr/bin/script"), "needs 'script' of util-linux");
        const string Script = """
            text=$1; shift
            folder=$(mktemp -d); trap 'rm -r "$folder"' EXIT
            cd "$folder" && mkfifo keys && exec 3<> keys
            (for i in {1..300}; do grep -qF "$text" output 2> /dev/null && kill -TERM "$(cat id)" && break; sleep 0.1; done) > /dev/null 2>&1 &
            script -qefc "echo \$\$ > id; exec $(printf '%q ' "$0" "$@")" output < keys
            """;
        return ShellAsync(Script, [text, .. arguments]);
    }

    /// <summary>Runs a command against the node.</summary>
    public Task<Finished> RunAsync(params string[] arguments) => RunWithInputAsync(null, arguments);

    /// <summary>Runs a command with <c>--json</c> that must succeed, and returns its output.</summary>
    public async Task<JsonElement> JsonAsync(params string[] arguments) =>
        JsonElement.Parse((await RunAsync([.. arguments, "--json"])).Succeeded().Output);

    /// <summary>Waits until <c>cluster status</c> finds no problem in another cluster.</summary>
    public async Task HealthyAsync(IReadOnlyList<NodeProcess> nodes)
    {
        long begin = Stopwatch.GetTimestamp();
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while (await RunAsync("cluster", "status", "--bootstrap", nodes[0].Setup.Seat!.Addresses) is { ExitCode: not 0 } status)
        {
            if (Stopwatch.GetElapsedTime(begin) > Timeout)
                Assert.Fail(string.Join('\n', [status.Output, status.Errors, .. nodes.Select(static each => each.Log)]));
            await pace.PauseAsync(TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Parses output with one JSON document per line.</summary>
    public static JsonElement[] Lines(Finished run) => [.. run.Lines.Select(static line => JsonElement.Parse(line))];

    /// <summary>Returns a unique name for a topic, group or file.</summary>
    public static string NewName(string kind) => $"{kind}-{Guid.NewGuid():N}";
}

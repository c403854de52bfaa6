using System.Collections.Concurrent;
using System.Runtime.Versioning;
using Moldau.Processes;
using static Moldau.Cli.Tests.Platforms.EmulatedProgram;

namespace Moldau.Cli.Tests.Platforms;

/// <summary>Runs the program for Windows, trimmed as in a release, under Wine.</summary>
[Trait("category", "long")]
[UnsupportedOSPlatform("windows")]
public sealed class WineTests(WinePrefix wine) : IClassFixture<WinePrefix>
{
    private static readonly Dictionary<string, string> Hurried = new()
    {
        ["log.initial.task.delay.ms"] = "0",
        ["log.retention.check.interval.ms"] = "200",
        ["log.cleaner.backoff.ms"] = "200",
        ["log.segment.delete.delay.ms"] = "100",
        ["log.flush.offset.checkpoint.interval.ms"] = "200",
        ["metadata.log.max.record.bytes.between.snapshots"] = "1024",
    };

    [Fact]
    public async Task A_node_applies_retention_compacts_and_deletes_topics_before_and_after_a_kill()
    {
        EmulatedProgram moldau = wine.Program(await PublishAsync());
        var setup = new NodeSetup(wine.PathOf("upkeep"), FreePorts.NextPair()) { Settings = Hurried };
        await using NodeProcess node = new(moldau, setup);
        ConcurrentQueue<string> log = new();
        node.Said += log.Enqueue;
        await StartAsync(node);
        await moldau.AskAsync(setup, "topic create window -c retention.ms=1000 -c segment.ms=100");
        await moldau.AskAsync(setup, "topic create table -c cleanup.policy=compact -c segment.ms=100 -c min.cleanable.dirty.ratio=0");
        for (int round = 1; round <= 2; round++)
        {
            await ExpireAsync(moldau, setup, round);
            await CompactAsync(moldau, setup, round);
            await RecreateAsync(moldau, setup, round);
            await KillAsync(node);
            await StartAsync(node);
            Assert.Empty(await moldau.ConsumeAsync(setup, "window"));
            Assert.Equal([$"a{round}", $"b{round}"], (await moldau.ConsumeAsync(setup, "table"))[..2]);
            Assert.Equal([$"new{round}"], await moldau.ConsumeAsync(setup, LongName));
        }

        await KillAsync(node);
        Assert.DoesNotContain(log, static line =>
            line.Contains(" error ", StringComparison.Ordinal)
            || line.Contains("[151]", StringComparison.Ordinal)
            || line.Contains("[112]", StringComparison.Ordinal)
        );
        (await moldau.RunAsync(["log", "verify", WinePrefix.WindowsPath(setup.DataFolder)])).Succeeded();
    }

    [Fact]
    public async Task Three_nodes_lose_nothing_when_one_is_killed_and_returns()
    {
        EmulatedProgram moldau = wine.Program(await PublishAsync());
        IReadOnlyList<NodeSetup> setups = NodeSetup.OfCluster(wine.PathOf("cluster"), 3);
        await using NodeProcess first = new(moldau, setups[0]),
            second = new(moldau, setups[1]),
            third = new(moldau, setups[2]);
        await Task.WhenAll(StartAsync(first), StartAsync(second), StartAsync(third));
        await moldau.AskAsync(second.Setup, "topic create orders --assignment 1:2:3");
        await moldau.AskAsync(second.Setup, "produce orders", "before\n");

        await KillAsync(first);
        await moldau.AskAsync(second.Setup, "produce orders", "without\n");
        await StartAsync(first);
        await UntilAsync("all replicas are in sync", async () =>
            (await moldau.RunAsync(["cluster", "status", "-b", first.Setup.Bootstrap])).ExitCode == 0
        );
        await KillAsync(second);
        await moldau.AskAsync(first.Setup, "produce orders", "after\n");

        Assert.Equal(["before", "without", "after"], await moldau.ConsumeAsync(first.Setup, "orders"));
    }

    [Fact]
    public async Task The_service_reports_when_it_serves_and_stops_cleanly()
    {
        string executable = await PublishAsync();
        var setup = new NodeSetup(wine.PathOf("service"), FreePorts.NextPair());
        await StartServiceAsync("moldau", executable, $"--data {WinePrefix.WindowsPath(setup.DataFolder)} --listen {setup.Bootstrap}");
        await ServiceStateAsync("moldau", "RUNNING");
        await wine.Program(executable).AskAsync(setup, "produce lines", "hello\n");

        (await wine.Program("sc.exe").RunAsync(["stop", "moldau"])).Succeeded();

        Assert.Matches(@"WIN32_EXIT_CODE +: 0 ", await ServiceStateAsync("moldau", "STOPPED"));
        Assert.True(File.Exists(Path.Combine(setup.DataFolder, ".kafka_cleanshutdown")));
        Assert.Contains("Windows stops the service", ServiceLog("moldau"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_that_cannot_start_reports_its_exit_code_and_logs_the_reason()
    {
        await StartServiceAsync("broken", await PublishAsync(), "--set num.partitions=many");
        Assert.Matches(@"SERVICE_EXIT_CODE +: 3 ", await ServiceStateAsync("broken", "STOPPED"));
        Assert.Contains("num.partitions", ServiceLog("broken"), StringComparison.Ordinal);
    }

    // Wine keeps an access list as the mode of the file.
    [Fact]
    public async Task A_profile_is_for_its_owner_only_and_a_warning_says_when_it_is_not()
    {
        EmulatedProgram moldau = wine.Program(await PublishAsync());
        (await moldau.RunAsync(["profile", "add", "secret", "-b", "127.0.0.1:1"])).Succeeded();
        string profiles = Path.Combine(wine.DriveC, "users", Environment.UserName, "AppData/Roaming/moldau/profiles"),
            file = Path.Combine(profiles, "secret.properties");
        Assert.All([profiles, file], static path => Assert.False(File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead)));
        Assert.Empty((await moldau.RunAsync(["profile", "list"])).Succeeded().Errors);

        File.SetUnixFileMode(file, File.GetUnixFileMode(file) | UnixFileMode.OtherRead);
        Assert.Contains("icacls", (await moldau.RunAsync(["profile", "list"])).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_xUnit_example_passes_with_TestKafka()
    {
        EmulatedProgram tests = wine.Program(await wine.PublishAsync("examples/Shop.XUnit", "Shop.XUnit.exe", isTrimmed: false));
        Finished run = (await tests.RunAsync(["--no-ansi", "--progress", "off"])).Succeeded();
        Assert.Matches(@"succeeded: [1-9]", run.Output);
    }

    // The path of its files exceeds the 260 characters to which Windows limits some calls.
    private static string LongName { get; } = new('t', 230);

    private static async Task ExpireAsync(EmulatedProgram moldau, NodeSetup node, int round)
    {
        await moldau.AskAsync(node, "produce window", "old\n");
        string folder = Path.Combine(node.DataFolder, "window-0");
        await UntilAsync("retention has removed the record", () =>
            Task.FromResult(Directory.GetFiles(folder, "*.log*").Select(Path.GetFileName).SequenceEqual([$"{round:d20}.log"]))
        );
    }

    private static async Task CompactAsync(EmulatedProgram moldau, NodeSetup node, int round)
    {
        await moldau.AskAsync(node, "produce table -K :", $"a:stale\nb:stale\na:a{round}\nb:b{round}\n");
        await UntilAsync("the cleaner has left the last values", async () =>
        {
            // The active segment is not cleaned. This record begins the next one.
            await moldau.AskAsync(node, "produce table -K :", "end:end\n");
            return await moldau.ConsumeAsync(node, "table") is [var a, var b, ..] && (a, b) == ($"a{round}", $"b{round}");
        });
    }

    private static async Task RecreateAsync(EmulatedProgram moldau, NodeSetup node, int round)
    {
        await moldau.AskAsync(node, $"produce {LongName}", "old\n");
        await moldau.AskAsync(node, $"topic delete {LongName}");
        await moldau.AskAsync(node, $"produce {LongName}", $"new{round}\n");
        await UntilAsync("the old folder is gone", () =>
            Task.FromResult(Directory.GetDirectories(node.DataFolder, "*-delete").Length == 0)
        );
    }

    private Task<string> PublishAsync() => wine.PublishAsync("src/Moldau", "moldau.exe", isTrimmed: true);

    private async Task StartServiceAsync(string name, string executable, string options)
    {
        EmulatedProgram control = wine.Program("sc.exe");
        (await control.RunAsync(["create", name, "binPath=", $"\"{WinePrefix.WindowsPath(executable)}\" start {options}"])).Succeeded();
        // A service that ends at once may fail this command.
        await control.RunAsync(["start", name]);
    }

    private async Task<string> ServiceStateAsync(string name, string state)
    {
        string status = "";
        await UntilAsync($"the service is {state}", async () =>
            (status = (await wine.Program("sc.exe").RunAsync(["query", name])).Output).Contains(state, StringComparison.Ordinal)
        );
        return status;
    }

    private string ServiceLog(string name) => File.ReadAllText(Path.Combine(wine.DriveC, "ProgramData/Moldau/logs", $"{name}.log"));
}

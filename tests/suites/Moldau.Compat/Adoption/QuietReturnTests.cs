using System.Text.Json;
using Confluent.Kafka;
using Microsoft.Win32.SafeHandles;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.Adoption;

/// <summary>
/// Tests that directories in which another program has compacted and trimmed logs open whole, and without an alarm. <c>MOLDAU_EARLIER</c>
/// names the executable of the previous release.
/// </summary>
[Trait("category", "long")]
public sealed class QuietReturnTests
{
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_of_the_previous_release_are_killed_under_load_upgraded_and_rolled_back()
    {
        string? path = Environment.GetEnvironmentVariable("MOLDAU_EARLIER");
        Assert.SkipWhen(path is null, "an earlier release is not on this machine: set MOLDAU_EARLIER");
        var earlier = new MoldauProgram(path);
        await using var cluster = new MovingCluster(
            _moldau,
            ("log.cleaner.backoff.ms", "200"),
            ("log.initial.task.delay.ms", "0"),
            ("log.retention.check.interval.ms", "500")
        );
        await cluster.StartAsync(earlier, Token);
        using var load = new SteadyLoad(cluster.Client) { Tick = TimeSpan.FromMilliseconds(80) };
        await load.StartAsync(Token);
        using var copies = new CopyJob(cluster.Client, SteadyLoad.Topic, SteadyLoad.Partitions);
        await copies.StartAsync();
        var logs = new ShrinkingLogs(cluster.Client);
        await logs.CreateAsync(MovingCluster.Size);

        for (int node = 0; node < MovingCluster.Size; node++)
            await UpgradeAsync(node);
        await AssertNoAlarmAsync(cluster.Bootstrap);
        await cluster.MoveAsync(0, earlier, Token);
        await UpgradeAsync(0);

        await logs.ShrinkAsync(Token);
        Assert.Empty(await load.StopAsync());
        Assert.Equal("", string.Join('\n', await copies.StopAsync(Token)));
        await AssertNoAlarmAsync(cluster.Bootstrap);

        async Task UpgradeAsync(int node)
        {
            await logs.ShrinkAsync(Token);
            await cluster.ReplaceAsync(node, _moldau, Token);
        }
    }

    [Fact]
    public async Task A_directory_returns_from_Apache_Kafka_after_a_stop_and_after_a_kill()
    {
        KafkaPeer kafka = Client.RequirePeer();
        await using var folder = new AdoptedFolder(
            ("log.flush.start.offset.checkpoint.interval.ms", "500"),
            ("log.initial.task.delay.ms", "0"),
            ("log.retention.check.interval.ms", "500")
        );
        var logs = new ShrinkingLogs(folder.Client);
        await folder.RunAsync(
            _moldau,
            kill: false,
            async () =>
            {
                await logs.CreateAsync(1);
                await logs.ShrinkAsync(Token);
            },
            Token
        );

        foreach (bool kill in (bool[])[false, true])
        {
            await folder.RunAsync(kafka, kill, ShrinkOnKafkaAsync, Token);
            await folder.RunAsync(
                _moldau,
                kill: false,
                async () =>
                {
                    logs.Check();
                    await AssertNoAlarmAsync(folder.Setup.Bootstrap);
                    await logs.ShrinkAsync(Token);
                },
                Token
            );
        }

        // Apache Kafka deletes the segments later, and forgets a log start that it has not checkpointed before a kill.
        async Task ShrinkOnKafkaAsync()
        {
            await logs.ShrinkAsync(Token);
            string checkpoint = Path.Combine(folder.Setup.DataFolder, "log-start-offset-checkpoint");
            bool IsStored() =>
                folder.Files("trimmed-0", ".log").Length <= 2 && File.ReadLines(checkpoint).Contains($"trimmed 0 {logs.Start}");
            Assert.True(await Client.EventuallyAsync(() => Task.FromResult(IsStored()), static isStored => isStored, Token));
        }
    }

    [Fact]
    public async Task A_stray_folder_is_moved_away_before_Apache_Kafka_runs_and_its_records_are_produced_again()
    {
        const string Topic = "lines";
        KafkaPeer kafka = Client.RequirePeer();
        // No checkpoint or journal shows that the hole is damage.
        await using var folder = new AdoptedFolder(
            ("moldau.journal.bytes", "0"),
            ("log.initial.task.delay.ms", "3600000"),
            ("replica.high.watermark.checkpoint.interval.ms", "3600000")
        );
        using var elsewhere = new TemporaryFolder();
        string[] lines = [.. Enumerable.Range(0, 3).Select(static number => $"line {number}".PadRight(2000, '.'))];
        string[] Strays() => Directory.GetDirectories(folder.Setup.DataFolder, "*-stray");
        async Task ProduceAsync(params string[] values)
        {
            using IProducer<byte[]?, byte[]?> producer = folder.Client.Producer();
            foreach (string value in values)
                await ConfluentClient.ProduceAsync(producer, Topic, [value]);
        }

        async Task FillAsync()
        {
            await folder.Client.CreateTopicAsync(Topic);
            await ProduceAsync(lines);
        }

        await folder.RunAsync(_moldau, kill: true, FillAsync, Token);
        using (SafeFileHandle segment = File.OpenHandle(folder.Files($"{Topic}-0", ".log").Single(), FileMode.Open, FileAccess.Write))
            RandomAccess.Write(segment, new byte[512], 2560);
        await folder.RunAsync(
            _moldau,
            kill: false,
            () => Client.EventuallyAsync(() => Task.FromResult(Strays()), static found => found.Length > 0, Token),
            Token
        );

        string moved = Path.Combine(elsewhere.Path, Path.GetFileName(Strays().Single()));
        Directory.Move(Strays().Single(), moved);
        await folder.RunAsync(
            kafka,
            kill: false,
            async () =>
            {
                Finished dump = await ChildProcess.RunAsync(
                    _moldau.Executable,
                    ["log", "dump", "--deep", "--records", moved],
                    token: Token
                );
                dump.Succeeded();
                Assert.Contains("line 2", dump.Output, StringComparison.Ordinal);
                await ProduceAsync(lines[2], "new");
                Assert.Equal([lines[0], lines[2], "new"], ConfluentClient.Text(folder.Client.ReadAll(Topic)));
            },
            Token
        );
    }

    private async Task AssertNoAlarmAsync(string bootstrap)
    {
        Task<Finished> RunAsync(params string[] arguments) =>
            ChildProcess.RunAsync(_moldau.Executable, [.. arguments, "--bootstrap", bootstrap], token: Token);
        (await RunAsync("cluster", "scrub")).Succeeded();
        Finished events = await RunAsync("event", "list", "--kind", "damage-*", "--kind", "file-*", "--kind", "leader-unclean");
        Assert.True(events is { ExitCode: 0, Output: "" }, events.Output + events.Errors);

        // The other rules may report the kills, and a busy machine.
        string[] alarms =
        [
            "records-lost",
            "records-dropped",
            "replica-damaged",
            "replica-failed",
            "file-damaged",
            "damage-repaired",
            "log-not-compacted",
            "disk-failed",
        ];
        using var diagnosis = JsonDocument.Parse((await RunAsync("doctor", "--json")).Output);
        Assert.DoesNotContain(diagnosis.RootElement.GetProperty("findings").EnumerateArray(), finding =>
            alarms.Contains(finding.GetProperty("rule").GetString())
        );
    }
}

using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Cli.Fixtures.Tiering;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Backups;

/// <summary>Follows the advice for a store that is lost, taken over or no longer needed, or a lost file, and then writes and reads.</summary>
[Trait("category", "full")]
public sealed class StoreRemedyTests : IAsyncDisposable
{
    private const string Keeping = "log.retention.ms=-1";

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-remedies-").FullName;
    private readonly List<NodeProcess> started = [];
    private string[] credentials = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Store => Directory.CreateDirectory(Path.Join(folder, "store")).FullName;

    [Fact]
    public async Task The_records_of_a_cluster_that_has_lost_its_store_are_copied_to_the_new_one()
    {
        NodeProcess old = await StartAsync("old", BackupIn(Store));
        await WriteAsync(old, "a");
        await old.StopAsync();
        old.Start();
        await old.ServingAsync(Cancellation);
        await RunAsync(old, "restore", "--from", Store, "--data", DataOf("new"), "--take-over", "--force");
        await WriteAsync(old, "b");
        NodeProcess restored = await StartAsync("new", []);

        await RunAsync(old, "topic", "copy", "lines", "lines-of-old", "--to", restored.Setup.Bootstrap);

        Assert.Equal(["a", "b", "c"], await WriteAsync(restored, "c", "lines-of-old"));
    }

    [Fact]
    public async Task Restored_records_are_copied_back_once_the_topic_with_their_name_is_deleted()
    {
        NodeProcess node = await StartAsync("old", BackupIn(Store));
        await WriteAsync(node, "a");
        await RunAsync(node, "topic", "delete", "lines");
        await WriteAsync(node, "later");
        await RunAsync(node, "topic", "restore", "lines", "--as", "before");
        string[] copy = ["topic", "copy", "before", "lines", "--bootstrap", node.Setup.Bootstrap];
        Finished refused = await ChildProcess.RunAsync(MoldauCli.Executable, copy, token: Cancellation);
        Assert.Contains("delete the topic first", refused.Errors, StringComparison.Ordinal);

        await RunAsync(node, "topic", "delete", "lines");
        await RunAsync(node, copy);

        Assert.Equal(["a", "b"], await WriteAsync(node, "b"));
    }

    [Fact]
    public async Task A_store_that_was_taken_over_by_mistake_is_taken_back_with_the_advised_command()
    {
        await TakeOverAsync(MoldauCli.Executable);
        await TakeBackAsync();
    }

    [Fact, Trait("category", "long")]
    public async Task A_store_that_the_last_release_has_taken_over_is_taken_back()
    {
        string? earlier = Environment.GetEnvironmentVariable("MOLDAU_EARLIER");
        Assert.SkipWhen(earlier is null, "an earlier release is not on this machine: set MOLDAU_EARLIER");
        await TakeOverAsync(earlier);
        await TakeBackAsync();
    }

    [Fact]
    public async Task A_store_that_an_older_release_has_taken_over_is_taken_back()
    {
        await ReleasedArchive.ExtractAsync("2dbd0536/taken-over", folder, Cancellation);
        await TakeBackAsync();
    }

    private async Task TakeOverAsync(string program)
    {
        NodeProcess old = await StartAsync("old", [.. BackupIn(Store), Keeping], program);
        await WriteAsync(old, "a");
        await old.StopAsync();
        string[] restore = ["restore", "--from", Store, "--data", DataOf("mistake"), "--take-over"];
        (await ChildProcess.RunAsync(program, restore, token: Cancellation)).Succeeded();
    }

    private async Task TakeBackAsync()
    {
        string id = File.ReadLines(Path.Join(DataOf("old"), "meta.properties"))
            .Select(static line => line.Split('='))
            .Single(static pair => pair[0] == "cluster.id")[1];
        // Its last round says that it has stopped, which those of earlier releases do not.
        NodeProcess mistake = await StartAsync("mistake", [$"moldau.store={Store}", Keeping]);
        await mistake.StopAsync();
        string[] start = ["start", "--data", DataOf("old"), "--listen", mistake.Setup.Bootstrap, "--store", Store];
        Finished refused = await ChildProcess.RunAsync(MoldauCli.Executable, start, token: Cancellation);
        Assert.Contains($"'moldau store take-back --cluster-id {id}'", refused.Errors, StringComparison.Ordinal);
        string[] mistyped = ["store", "take-back", Store, $"--cluster-id={id[1..]}", "--yes"];
        refused = await ChildProcess.RunAsync(MoldauCli.Executable, mistyped, token: Cancellation);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("no trace of a cluster", refused.Errors, StringComparison.Ordinal);

        await RunAsync(mistake, "store", "take-back", Store, $"--cluster-id={id}", "--yes");

        NodeProcess old = await StartAsync("old", [.. BackupIn(Store), Keeping]);
        await WriteAsync(old, "b");
        await old.StopAsync();
        await RunAsync(old, "restore", "--from", Store, "--data", DataOf("drill"));
        Assert.Equal(["a", "b", "c"], await WriteAsync(await StartAsync("drill", [Keeping]), "c"));
    }

    [Theory]
    [InlineData("unmounted")]
    [InlineData("marker deleted")]
    [InlineData("objects lost")]
    public async Task A_node_whose_store_lacks_its_marker_starts_and_saves_again_after_the_advised_step(string loss)
    {
        NodeProcess old = await StartAsync("old", BackupIn(Store));
        await WriteAsync(old, "a");
        await old.StopAsync();
        string marker = Path.Join(Store, "moldau", "owner"),
            volume = Path.Join(folder, "volume"),
            id = (await File.ReadAllTextAsync(marker, Cancellation)).Trim();
        if (loss == "marker deleted")
            File.Delete(marker);
        else
            Directory.Move(Store, volume);
        string store = Directory.CreateDirectory(Store).FullName;
        old.Start();
        Assert.Equal(3, await old.EndedAsync(Cancellation));
        Assert.Contains("Mount its volume", old.Log, StringComparison.Ordinal);

        if (loss == "unmounted")
        {
            Directory.Delete(store, recursive: true);
            Directory.Move(volume, store);
        }
        else if (loss == "marker deleted")
        {
            await RunAsync(old, "store", "take-back", store, $"--cluster-id={id}", "--yes");
        }
        else
        {
            File.Delete(Path.Join(DataOf("old"), ".moldau_store"));
        }

        old.Start();
        await old.ServingAsync(Cancellation);
        Assert.Equal(["a", "b"], await WriteAsync(old, "b"));
        await old.StopAsync();
        await RunAsync(old, "restore", "--from", store, "--data", DataOf("drill"));
        Assert.Equal(["a", "b", "c"], await WriteAsync(await StartAsync("drill", []), "c"));
    }

    [Theory]
    [InlineData("copy its objects")]
    [InlineData("set that prefix")]
    public async Task A_segment_that_was_written_with_another_key_prefix_is_read_after_the_advised_step(string remedy)
    {
        string[] lines = [.. "abcd".Select(static letter => new string(letter, 2000))];
        NodeProcess node = await StartAsync("old", TierIn("prod/"));
        await CreateTieredAsync(node);
        await OffloadAsync(node, lines[..2], lastOffset: 1);
        await node.StopAsync();
        // With this file, the node refuses a prefix that lacks its marker.
        File.Delete(Path.Join(DataOf("old"), ".moldau_store"));
        node = await StartAsync("old", TierIn("test/"));
        string[] consume = ["consume", "lines", "--from", "beginning", "--exit-at-end"];
        await Visit.UntilAsync(async () => await FailsAsync([.. consume, "--timeout", "2"]) && await FailsAsync(["cluster", "scrub"]));

        if (remedy == "copy its objects")
        {
            string written = Directory.GetDirectories(Path.Join(Store, "prod"), "lines-*").Single(),
                wanted = Directory.CreateDirectory(Path.Join(Store, "test", Path.GetFileName(written), "0")).FullName;
            foreach (string file in Directory.GetFiles(Path.Join(written, "0")))
                File.Copy(file, Path.Join(wanted, Path.GetFileName(file)));
            await RunAsync(node, "cluster", "scrub");
        }
        else
        {
            await node.StopAsync();
            node = await StartAsync("old", TierIn("prod/"));
        }

        await OffloadAsync(node, lines[2..], lastOffset: 3);
        Assert.Equal(lines, (await RunAsync(node, consume)).Lines);

        async Task<bool> FailsAsync(string[] arguments) =>
            await ChildProcess.RunAsync(MoldauCli.Executable, [.. arguments, "-b", node.Setup.Bootstrap], token: Cancellation)
                is { ExitCode: 1 };
    }

    [Fact]
    public async Task A_cluster_that_was_formatted_with_its_old_id_begins_without_its_data_in_another_store()
    {
        NodeProcess old = await StartAsync("old", BackupIn(Store));
        await WriteAsync(old, "a");
        await old.StopAsync();
        string id = (await File.ReadAllTextAsync(Path.Join(Store, "moldau", "owner"), Cancellation)).Trim(),
            other = Directory.CreateDirectory(Path.Join(folder, "other")).FullName;
        NodeProcess refused = await StartBlankAsync(Store);
        await refused.EndedAsync(Cancellation);
        Assert.Contains("use another object store or prefix, and delete any .moldau_store", refused.Log, StringComparison.Ordinal);

        File.Delete(Path.Join(DataOf("blank"), ".moldau_store"));
        NodeProcess blank = await StartBlankAsync(other);
        await blank.ServingAsync(Cancellation);

        Assert.Equal(["b"], await WriteAsync(blank, "b"));
        await blank.StopAsync();
        await RunAsync(blank, "restore", "--from", other, "--data", DataOf("drill"));
        Assert.Equal(["b", "c"], await WriteAsync(await StartAsync("drill", []), "c"));

        async Task<NodeProcess> StartBlankAsync(string store)
        {
            NodeSetup setup = old.Setup with
            {
                Folder = Path.Join(folder, "blank"),
                ByPropertiesFile = true,
                FormatId = id,
                Settings = BackupIn(store)
                    .Select(static each => each.Split('=', 2))
                    .ToDictionary(static pair => pair[0], static pair => pair[1]),
            };
            await old.Program.PrepareAsync(setup, Cancellation);
            var node = new NodeProcess(old.Program, setup);
            started.Add(node);
            node.Start();
            return node;
        }
    }

    [Fact]
    public async Task A_drill_is_kept_for_good_without_its_mark_and_its_origin()
    {
        string large = new('x', 20_000),
            own = Directory.CreateDirectory(Path.Join(folder, "own")).FullName,
            file = Path.Join(DataOf("drill"), "restored.properties");
        NodeProcess old = await StartAsync("old", BackupIn(Store));
        await WriteAsync(old, large);
        await old.StopAsync();
        await RunAsync(old, "restore", "--from", Store, "--data", DataOf("drill"), "--download", "0");
        void Remove(string key)
        {
            string[] lines = File.ReadAllLines(file);
            File.WriteAllLines(file, lines.Except([Assert.Single(lines, line => line.StartsWith(key, StringComparison.Ordinal))]));
        }

        Remove("drill.of");
        NodeProcess drill = await StartAsync("drill", BackupIn(own));
        await Visit.UntilAsync(async () =>
            Directory.EnumerateFiles(own, "*.rsm-manifest", SearchOption.AllDirectories).Any()
            && (await Visit.ExamineAsync(drill.Setup.Bootstrap)).Findings.All(static each => each.Rule != "backup-dependent")
        );
        await drill.StopAsync();
        Remove("moldau.store.origins");
        Directory.Delete(Store, recursive: true);

        Assert.Equal([large, "b"], await WriteAsync(await StartAsync("drill", BackupIn(own)), "b"));
    }

    [Fact]
    public async Task A_backup_whose_objects_were_deleted_is_restored_after_their_delete_markers_are_removed()
    {
        if (StoreServer.Absence(StoreServerKind.Minio) is { } absence)
            Assert.Skip(absence);
        await using StoreServer minio = await StoreServer.StartAsync(StoreServerKind.Minio, Cancellation);
        string url = await LockedBucket.CreateAsync(minio, Cancellation);
        credentials = [.. minio.Keys.Select(static each => $"rsm.config.{each.Key}={each.Value}")];
        NodeProcess old = await StartAsync("old", BackupIn(url));
        await WriteAsync(old, "a");
        await old.StopAsync();
        string[] from = ["--from", url, .. credentials.SelectMany(static each => new[] { "--set", each })];
        await LockedBucket.DeleteAllAsync(minio, Cancellation);
        Assert.Equal(1, (await ChildProcess.RunAsync(MoldauCli.Executable, ["backup", "list", .. from], token: Cancellation)).ExitCode);

        await LockedBucket.RemoveDeleteMarkersAsync(minio, Cancellation);

        await RunAsync(old, ["restore", .. from, "--data", DataOf("new"), "--take-over"]);
        Assert.Equal(["a", "b"], await WriteAsync(await StartAsync("new", []), "b"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_starts_once_a_directory_in_the_place_of_a_file_is_moved_away(bool isPutBack)
    {
        NodeProcess node = await StartAsync("old", []);
        await WriteAsync(node, "a");
        await node.StopAsync();
        string file = Path.Join(DataOf("old"), "lines-0", "leader-epoch-checkpoint"),
            copy = Path.Join(folder, "copy");
        File.Move(file, copy);
        Directory.CreateDirectory(file);
        node.Start();
        await Visit.UntilAsync(() => Task.FromResult(node.Log.Contains("Move that directory out", StringComparison.Ordinal)));
        await node.EndedAsync(Cancellation);

        Directory.Move(file, Path.Join(folder, "moved"));
        if (isPutBack)
            File.Move(copy, file);
        node.Start();
        await node.ServingAsync(Cancellation);

        Assert.Equal(["a", "b"], await WriteAsync(node, "b"));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess node in started)
            await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private static string[] BackupIn(string store) =>
        [
            $"moldau.store={store}",
            "moldau.backup.enable=true",
            "moldau.backup.age.ms=6000",
            "moldau.backup.segment.bytes=16384",
            "remote.log.manager.task.interval.ms=500",
        ];

    private static async Task<Finished> SendAsync(NodeProcess node, string? input, string[] arguments) =>
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                arguments,
                input,
                new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = node.Setup.Bootstrap, ["AWS_EC2_METADATA_DISABLED"] = "true" },
                TimeSpan.FromMinutes(4),
                Cancellation
            )
        ).Succeeded();

    private static Task<Finished> RunAsync(NodeProcess node, params string[] arguments) => SendAsync(node, null, arguments);

    // Returns all records of the topic.
    private static async Task<string[]> WriteAsync(NodeProcess node, string line, string topic = "lines")
    {
        await SendAsync(node, line + "\n", ["produce", topic, "--compression", "none"]);
        return (await RunAsync(node, "consume", topic, "--from", "beginning", "--exit-at-end")).Lines;
    }

    // A line of 2,000 bytes fills a segment, which leaves the disk when the next one begins.
    private static async Task CreateTieredAsync(NodeProcess node)
    {
        var topic = new NewTopic("lines", 1)
        {
            Configs = new Dictionary<string, string>
            {
                ["remote.storage.enable"] = "true",
                ["local.retention.bytes"] = "1",
                ["internal.segment.bytes"] = "2800",
            },
        };
        await using KafkaClient client = KafkaClient.Create(node.Setup.Bootstrap);
        (await client.Admin.Topics.CreateAsync([topic], cancellation: Cancellation))[0].ThrowIfFailed();
    }

    // Writes lines, and waits until only the last one is on the disk.
    private static async Task OffloadAsync(NodeProcess node, string[] lines, long lastOffset)
    {
        foreach (string line in lines)
            await SendAsync(node, line + "\n", ["produce", "lines", "--compression", "none"]);
        await using KafkaClient client = KafkaClient.Create(node.Setup.Bootstrap);
        TopicPartition[] partitions = [new("lines", 0)];
        await Visit.UntilAsync(async () =>
            (await client.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.EarliestLocal, cancellation: Cancellation))[0].Offset
            == lastOffset
        );
    }

    private string[] TierIn(string prefix) =>
        [
            $"moldau.store={Store}",
            "moldau.backup.enable=false",
            $"rsm.config.key.prefix={prefix}",
            "rsm.config.custom.metadata.fields.include=OBJECT_PREFIX",
            .. TieredWard.Hurried,
        ];

    private string DataOf(string name) => Path.Join(folder, name, "data");

    private async Task<NodeProcess> StartAsync(string name, string[] settings, string? executable = null)
    {
        var setup = new NodeSetup(Path.Join(folder, name), FreePorts.NextPair())
        {
            Settings = settings
                .Concat(credentials)
                .Select(static each => each.Split('=', 2))
                .ToDictionary(static pair => pair[0], static pair => pair[1]),
        };
        started.Add(await NodeProcess.StartedAsync(new MoldauProgram(executable ?? MoldauCli.Executable), setup, Cancellation));
        return started[^1];
    }
}

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using Moldau.Cli.Tests.Tables;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Mirroring;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Starting;

namespace Moldau.Cli.Tests;

/// <summary>Tests <c>moldau restore</c>, <c>topic restore</c> and <c>storage detach</c> with real processes.</summary>
public sealed class RestoreTests : IAsyncDisposable
{
    private const int AgeMs = 6000;
    private const string Secret = "0123456789abcdef0123456789abcdef";

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-restore-").FullName;
    private readonly List<NodeProcess> started = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Store => Directory.CreateDirectory(Path.Combine(folder, "store")).FullName;

    private Dictionary<string, string> BackupSettings =>
        new()
        {
            ["moldau.store"] = Store,
            ["moldau.backup.enable"] = "true",
            ["moldau.backup.age.ms"] = $"{AgeMs}",
            ["moldau.backup.secret"] = Secret,
            ["moldau.backup.segment.bytes"] = "16384",
            ["offsets.topic.num.partitions"] = "3",
            ["transaction.state.log.num.partitions"] = "3",
        };

    [Fact]
    public void The_option_for_the_store_turns_the_backup_on_unless_it_is_turned_off()
    {
        Assert.True(IsOn());
        Assert.False(IsOn("moldau.backup.enable=false"));

        bool IsOn(params string[] sets) =>
            new StartSettings(null, folder, null, sets) { Store = Store }
                .Load()
                .Options.Values.Get(Metadata.Configuration.BackupConfigKeys.Enable);
    }

    [Fact]
    public void The_backup_can_be_named_for_a_directory_that_names_the_store()
    {
        var settings = new StartSettings(null, folder, null, ["moldau.backup.enable=true"]);
        Assert.Throws<ConfigException>(() => settings.LoadWithRestored(new PhysicalFileSystem()));
        File.WriteAllText(Path.Combine(folder, "restored.properties"), "moldau.store=store\n");
        Assert.True(settings.LoadWithRestored(new PhysicalFileSystem()).Options.Values.Get(BackupConfigKeys.Enable));
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_deleted_topic_returns_a_copy_starts_only_detached_and_a_drill_runs_beside_the_original()
    {
        NodeProcess old = (await StartAsync(Single("old") with { Settings = BackupSettings }))[0];
        (await RunAsync(old, "a\nb\n", "produce", "lines")).Succeeded();
        (await RunAsync(old, null, "topic", "delete", "lines")).Succeeded();
        (await RunAsync(old, null, "topic", "restore", "lines")).Succeeded();
        Assert.Equal(["a", "b"], await ConsumeAsync(old));
        Assert.Equal(0, await old.StopAsync());
        NodeSetup copy = Single("copy"),
            drill = Single("drill");
        Copy(old.Setup.DataFolder, copy.DataFolder);
        old.Start();
        await old.ServingAsync(Cancellation);

        Finished refused = await RunAsync(old, null, "start", "--data", copy.DataFolder, "--listen", copy.Bootstrap);
        Assert.Contains("moldau storage detach", refused.Errors, StringComparison.Ordinal);
        Finished twice = await RunAsync(old, null, "start", "--data", old.Setup.DataFolder, "--listen", copy.Bootstrap);
        Assert.Contains("another node may be running", twice.Errors, StringComparison.Ordinal);
        string identity = Path.Join(copy.DataFolder, "meta.properties"),
            original = File.ReadAllText(identity);
        (await RunAsync(old, null, "storage", "detach", copy.DataFolder, "--dry-run")).Succeeded();
        Assert.Equal(original, File.ReadAllText(identity));
        (await RunAsync(old, null, "storage", "detach", copy.DataFolder, "--yes")).Succeeded();
        Assert.Contains(
            "whole or absent",
            (await RunAsync(old, null, "restore", "--from", $" {Store}/ ", "--data", drill.DataFolder)).Succeeded().Output,
            StringComparison.Ordinal
        );
        foreach (NodeProcess other in await StartAsync(copy, drill))
        {
            Assert.Equal(["a", "b"], await ConsumeAsync(other));
            Assert.DoesNotContain("corrupt", other.Log, StringComparison.Ordinal);
            await using KafkaClient client = KafkaClient.Create(other.Setup.Bootstrap);
            MirrorException off = await Assert.ThrowsAsync<MirrorException>(() => new MirrorAdmin(client).ListAsync(Cancellation));
            Assert.Contains(other.Setup == copy ? "is a detached copy" : "is a drill", off.Message, StringComparison.Ordinal);
        }

        Assert.Equal(1, (await RunAsync(old, null, "restore", "--from", Store, "--data", old.Setup.DataFolder)).ExitCode);
        Finished typo = await RunAsync(
            old,
            null,
            "restore",
            "--from",
            Store,
            "--data",
            Path.Combine(folder, "typo"),
            "--set",
            "rsm.config.storage.s3.regoin=x"
        );
        Assert.Contains("did you mean", typo.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("09:55", "2026-01-31T09:55:00Z")]
    [InlineData("9:55:07.25Z", "2026-01-31T09:55:07.25Z")]
    [InlineData("23:00", "2026-01-30T23:00:00Z")]
    [InlineData("2026-01-02T09:55Z", "2026-01-02T09:55:00Z")]
    [InlineData("-1h", "2026-01-31T11:00:00Z")]
    [InlineData("12:55+01:00", "2026-01-31T11:55:00Z")]
    [InlineData("12:55+01", "2026-01-31T11:55:00Z", 1, true)]
    [InlineData("23:30-0500", "2026-01-31T04:30:00Z")]
    [InlineData("01:30+14:00", "2026-01-31T11:30:00Z")]
    [InlineData("2026-01-31T09:55", "2026-01-31T09:55:00Z", 1)]
    [InlineData("2026-01-31 09:55+01:00", "2026-01-31T08:55:00Z", 1, true)]
    [InlineData("-5m", "2026-01-31T11:55:00Z", 1, true)]
    [InlineData("09:55", "2026-01-31T09:55:00Z", 0, true)]
    public void A_restore_takes_a_time_of_day_a_date_or_an_age(string text, string expected, int zone = 0, bool takesOver = false) =>
        Assert.Equal(
            DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds(),
            AskedTime.Parse(text, NoonUtcIn(zone), takesOver).Ms
        );

    [Theory]
    [InlineData("12:55", 1, false, "12:55+01:00")]
    [InlineData("06:55", -5, false, "06:55-05:00")]
    [InlineData("2026-01-31T09:55", 1, true, "2026-01-31T09:55+01:00")]
    [InlineData("12:55", 0, true, "yesterday")]
    [InlineData("25:00", 0, false, "no valid time of day")]
    [InlineData("09:55-15:00", 0, false, "more than 14 hours")]
    [InlineData("12-01-2025", 0, false, "2025-01-12 (12 January) or 2025-12-01 (1 December)")]
    [InlineData("", 0, false, "expected")]
    public void A_time_that_is_likely_misread_is_refused(string text, int zone, bool takesOver, string advice) =>
        Assert.Contains(
            advice,
            Assert.Throws<UsageException>(() => AskedTime.Parse(text, NoonUtcIn(zone), takesOver)).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void The_plan_says_how_a_time_was_read() =>
        Assert.Equal(
            "2026-01-30T12:55:00.000Z (yesterday, 23 h ago, 13:55:00+01:00 on this machine; a time without a zone is UTC)",
            AskedTime.Parse("2026-01-30T12:55", NoonUtcIn(1)).Describe(NoonUtcIn(1))
        );

    [Fact]
    [Trait("category", "full")]
    public async Task After_a_take_over_a_table_continues_unless_the_plan_names_it()
    {
        string lake = Path.Combine(folder, "lake");
        Dictionary<string, string> tables = new() { ["moldau.tables.places"] = lake, ["group.initial.rebalance.delay.ms"] = "0" };
        NodeProcess node = (await StartAsync(Single("old") with { Settings = BackupSettings.Concat(tables).ToDictionary() }))[0];
        async Task WriteAsync(string topic, int rows)
        {
            (await RunAsync(node, "{\"n\":1}\n", "produce", topic)).Succeeded();
            if (rows == 1)
                (
                    await RunAsync(node, null, "table", "create", topic, "--to", Path.Combine(lake, topic), "--commit-interval", "0.1")
                ).Succeeded();
            await TablesNode.UntilRowsAsync(arguments => RunAsync(node, null, arguments), topic, rows);
        }

        await Task.WhenAll(WriteAsync("covered", 1), WriteAsync("ahead", 1));
        await node.StopAsync();
        string saved = Path.Combine(folder, "saved");
        Copy(Store, saved);
        node.Start();
        await node.ServingAsync(Cancellation);
        await WriteAsync("ahead", 2);
        await node.KillAsync();
        NodeSetup setup = Single("new") with { Settings = tables };

        string plan = (await RunAsync(node, null, "restore", "--from", saved, "--data", setup.DataFolder, "--take-over"))
            .Succeeded()
            .Errors;

        Assert.Contains("continue once a worker runs: covered.", plan, StringComparison.Ordinal);
        Assert.Contains("'ahead' does not continue: it has the offsets 1 to 1 of ahead-0", plan, StringComparison.Ordinal);
        node = (await StartAsync(setup))[0];
        await WriteAsync("covered", 2);
        await TablesNode.UntilAsync(
            arguments => RunAsync(node, null, arguments),
            "ahead",
            static table => table.ToString().Contains("is ahead of this cluster", StringComparison.Ordinal)
        );
        (await RunAsync(node, null, "table", "resume", "ahead", "--take-over")).Succeeded();
        await WriteAsync("ahead", 3);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_trimmed_topic_is_restored_to_a_listed_time_and_a_lost_object_is_named()
    {
        NodeProcess old = (await StartAsync(Single("old") with { Settings = BackupSettings }))[0];
        (await RunAsync(old, "a\nb\n", "produce", "lines")).Succeeded();
        // A graceful shutdown takes a restore point.
        await old.StopAsync();
        using JsonDocument points = JsonDocument.Parse(
            (await RunAsync(old, null, "backup", "list", "--from", Store, "--json")).Succeeded().Output
        );
        string time = points.RootElement.EnumerateArray().Last().GetProperty("time").GetString()!;
        old.Start();
        await old.ServingAsync(Cancellation);
        (await RunAsync(old, null, "topic", "trim", "lines", "--before", "end")).Succeeded();

        Finished copy = (await RunAsync(old, null, "topic", "restore", "lines", "--at", time, "--as", "before")).Succeeded();
        Assert.Contains(time, copy.Errors, StringComparison.Ordinal);
        Assert.Equal(
            ["a", "b"],
            (await RunAsync(old, null, "consume", "before", "--from", "beginning", "--exit-at-end")).Succeeded().Lines
        );
        Assert.Contains("Backup in ", (await RunAsync(old, null, "doctor", "--watch", "0.1")).Output, StringComparison.Ordinal);
        await old.StopAsync();
        NodeSetup drill = Single("drill");
        (await RunAsync(old, null, "restore", "--from", Store, "--data", drill.DataFolder, "--at", time)).Succeeded();
        Assert.Equal(["a", "b"], await ConsumeAsync((await StartAsync(drill))[0]));

        (await RunAsync(old, null, "backup", "verify", "--from", Store)).Succeeded();
        Directory.Delete(Path.Combine(Store, "moldau", "backup", "tails"), recursive: true);
        Finished damaged = await RunAsync(old, null, "backup", "verify", "--from", Store, "--quick");
        Assert.Equal(1, damaged.ExitCode);
        Assert.Contains("lines-0, offsets 0 to 1", damaged.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_topic_that_returns_with_a_gap_fails_the_command()
    {
        NodeProcess node = (await StartAsync(Single("old") with { Settings = BackupSettings }))[0];
        (await RunAsync(node, "a\nb\n", "produce", "lines")).Succeeded();
        (await RunAsync(node, null, "topic", "delete", "lines")).Succeeded();
        // It waits until the last records are saved.
        (await RunAsync(node, null, "topic", "restore", "lines", "--dry-run")).Succeeded();
        Array.ForEach(Directory.GetFiles(Path.Combine(Store, "moldau", "backup", "tails")), File.Delete);

        Finished refused = await RunAsync(node, null, "topic", "restore", "lines", "--json");
        string plan = JsonElement.Parse(refused.Output)[0].GetProperty("plan").GetProperty("id").GetString()!;
        Finished restore = await RunAsync(node, null, "topic", "restore", "lines", "--consent", plan);

        Assert.Equal((1, 1), (refused.ExitCode, restore.ExitCode));
        Assert.Contains("is incomplete. lines-0 lacks the offsets 0 to 1", restore.Errors, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_drill_accepts_the_gap_of_a_lost_segment_as_the_salvage_advises()
    {
        NodeProcess old = (await StartAsync(Single("old") with { Settings = BackupSettings }))[0];
        (await RunAsync(old, new string('x', 20_000) + "\n", "produce", "lines", "--compression", "none")).Succeeded();
        await old.StopAsync();
        File.Delete(
            Directory.GetFiles(Assert.Single(Directory.GetDirectories(Store, "lines-*")), "*.log", SearchOption.AllDirectories).Single()
        );
        NodeSetup setup = Single("drill");
        Finished restore = await RunAsync(
            old,
            null,
            "restore",
            "--from",
            Store,
            "--data",
            setup.DataFolder,
            "--salvage",
            "--download",
            "0"
        );
        Assert.Contains("'moldau topic accept-gap lines:0'", restore.Succeeded().Errors, StringComparison.Ordinal);
        string[] stored = Directory.GetFiles(Store, "*", SearchOption.AllDirectories);
        NodeProcess drill = (await StartAsync(setup))[0];
        (await RunAsync(drill, "a\n", "produce", "lines")).Succeeded();
        Assert.Equal(1, (await RunAsync(drill, null, "consume", "lines", "--from", "beginning", "--exit-at-end")).ExitCode);

        (await RunAsync(drill, null, "topic", "accept-gap", "lines:0", "--yes")).Succeeded();

        await drill.StopAsync();
        drill = (await StartAsync(setup))[0];
        (await RunAsync(drill, "b\n", "produce", "lines")).Succeeded();
        Assert.Equal(["a", "b"], await ConsumeAsync(drill));
        Assert.Equal(stored, Directory.GetFiles(Store, "*", SearchOption.AllDirectories));
    }

    [Fact]
    [Trait("category", "full")]
    public async Task The_plan_of_a_salvage_does_not_rule_out_a_gap_that_the_download_finds()
    {
        NodeProcess old = (await StartAsync(Single("old") with { Settings = BackupSettings }))[0];
        (await RunAsync(old, "a\nb\n", "produce", "lines")).Succeeded();
        await old.StopAsync();
        Array.ForEach(Directory.GetFiles(Path.Combine(Store, "moldau", "backup", "tails")), File.Delete);
        string data = Single("drill").DataFolder;

        Finished restore = await RunAsync(old, null, "restore", "--from", Store, "--data", data, "--salvage", "--download", "0");

        Assert.Contains("lines-0 lacks the offsets 0", restore.Succeeded().Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("no shortfall", restore.Errors, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task The_wait_for_a_topic_ends_when_it_is_deleted()
    {
        NodeProcess node = (await StartAsync(Single("old") with { Settings = BackupSettings }))[0];
        (await RunAsync(node, "a\nb\n", "produce", "lines")).Succeeded();
        (await RunAsync(node, null, "topic", "delete", "lines")).Succeeded();
        (await RunAsync(node, null, "topic", "restore", "lines", "--dry-run")).Succeeded();
        // A link to itself fails each read, and is no missing object: the leader keeps trying.
        foreach (string tail in Directory.GetFiles(Path.Combine(Store, "moldau", "backup", "tails")))
        {
            File.Delete(tail);
            File.CreateSymbolicLink(tail, tail);
        }

        Task<Finished> restoring = RunAsync(node, null, "topic", "restore", "lines");
        while (!restoring.IsCompleted && (await RunAsync(node, null, "topic", "delete", "lines")).ExitCode != 0) { }
        Finished restore = await restoring;

        Assert.Equal(1, restore.ExitCode);
        Assert.Contains("was deleted before", restore.Errors, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "long")]
    public async Task Three_nodes_under_load_lose_their_disks_and_the_restored_cluster_has_everything_older_than_the_chosen_time()
    {
        string registry = $"127.0.0.1:{FreePorts.NextPair()}";
        Dictionary<string, string> withRegistry = new() { ["moldau.registry.listener"] = registry };
        NodeProcess[] old = await StartAsync([
            .. NodeSetup
                .OfCluster(Path.Combine(folder, "old"), 3)
                .Select((each, i) => each with { Settings = i > 0 ? BackupSettings : BackupSettings.Concat(withRegistry).ToDictionary() }),
        ]);
        string schema = Path.Combine(folder, "order.avsc");
        await File.WriteAllTextAsync(schema, """{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}""", Cancellation);
        (await RunAsync(old[0], null, "schema", "register", "orders-value", schema, "--registry", $"http://{registry}")).Succeeded();
        var load = new Load();
        long lostAtMs = await load.RunUntilLossAsync(old);
        Directory.Delete(Path.Combine(folder, "old"), recursive: true);

        IReadOnlyList<NodeSetup> setups = NodeSetup.OfCluster(Path.Combine(folder, "new"), 3);
        string made = Path.Combine(folder, "made");
        Finished restore = await RunAsync(
            old[0],
            null,
            "restore",
            "--from",
            Store,
            "--data",
            made,
            "--cluster",
            setups[0].Seat!.Addresses,
            "--take-over",
            "--download",
            "0",
            "--set",
            $"moldau.backup.secret={Secret}",
            "--json"
        );
        using JsonDocument report = JsonDocument.Parse(restore.Succeeded().Output);
        long completeMs = report.RootElement.GetProperty("completeUpTo").GetDateTimeOffset().ToUnixTimeMilliseconds();
        Assert.InRange(lostAtMs - completeMs, 0, AgeMs);
        foreach (NodeSetup setup in setups)
            Directory.Move(
                Path.Combine(made, $"node{setup.Seat!.Node}"),
                Path.Combine(Directory.CreateDirectory(setup.Folder).FullName, "data")
            );
        NodeProcess[] restored = await StartAsync([setups[0] with { Settings = withRegistry }, .. setups.Skip(1)]);
        await load.CheckAsync(restored, completeMs);
        Assert.Contains(
            "Order",
            (await RunAsync(restored[0], null, "schema", "show", "orders-value", "--registry", $"http://{registry}")).Succeeded().Output,
            StringComparison.Ordinal
        );
        (await RunAsync(restored[0], null, "schema", "register", "other-value", schema, "--registry", $"http://{registry}")).Succeeded();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess node in started)
            await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private static Task<Finished> RunAsync(NodeProcess node, string? input, params string[] arguments) =>
        ChildProcess.RunAsync(
            MoldauCli.Executable,
            arguments,
            input,
            new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = node.Setup.Bootstrap },
            TimeSpan.FromMinutes(1),
            Cancellation
        );

    private static async Task<string[]> ConsumeAsync(NodeProcess node) =>
        (await RunAsync(node, null, "consume", "lines", "--from", "beginning", "--exit-at-end")).Succeeded().Lines;

    private static FakeTimeProvider NoonUtcIn(int zone)
    {
        var clock = new FakeTimeProvider(new DateTimeOffset(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));
        clock.SetLocalTimeZone(TimeZoneInfo.CreateCustomTimeZone("here", TimeSpan.FromHours(zone), null, null));
        return clock;
    }

    private static void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }

    private NodeSetup Single(string name) => new(Path.Combine(folder, name), FreePorts.NextPair());

    private async Task<NodeProcess[]> StartAsync(params NodeSetup[] setups)
    {
        var program = new MoldauProgram(MoldauCli.Executable);
        NodeProcess[] nodes = [.. setups.Select(setup => new NodeProcess(program, setup))];
        started.AddRange(nodes);
        foreach (NodeProcess node in nodes)
        {
            await program.PrepareAsync(node.Setup, Cancellation);
            node.Start();
        }

        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (Array.Find(nodes, static node => !node.Log.Contains("Moldau is ready", StringComparison.Ordinal)) is { } late)
        {
            Assert.True(late.IsRunning && late.SinceStart < TimeSpan.FromMinutes(2), late.Log);
            await pace.WaitForNextTickAsync(Cancellation);
        }

        return nodes;
    }

    /// <summary>Writes numbers in transactions, of which each third is aborted, while a group reads them and commits.</summary>
    private sealed class Load
    {
        private const string Topic = "orders";
        private const int Partitions = 3,
            PerTransaction = 6;

        private readonly ConcurrentQueue<(int Number, TopicPartition Partition, long Offset, long AtMs)> consumed = new();

        private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

        /// <summary>Runs the load, kills the nodes in the middle of it, and returns when that was.</summary>
        public async Task<long> RunUntilLossAsync(NodeProcess[] nodes)
        {
            KafkaClient client = ClientOf(nodes);
            (await client.Admin.Topics.CreateAsync([new NewTopic(Topic, Partitions, 3)], cancellation: Cancellation))[0].ThrowIfFailed();
            await client.Admin.ScramUsers.SetAsync("alice", "her password", cancellation: Cancellation);
            using var lost = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            Task[] work = [ProduceAsync(client, 0, int.MaxValue, lost.Token), ConsumeAsync(client, static () => false, lost.Token)];
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            while (consumed.Count < 500 || NowMs - consumed.First().AtMs < 2 * AgeMs)
            {
                await await Task.WhenAny([.. work, pace.WaitForNextTickAsync(Cancellation).AsTask()]);
            }

            await Task.WhenAll(nodes.Select(static node => node.KillAsync()));
            long lostAtMs = NowMs;
            await lost.CancelAsync();
            await client.DisposeAsync();
            await Task.WhenAll(work)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return lostAtMs;
        }

        /// <summary>Checks the records, and that the producer and the group go on.</summary>
        public async Task CheckAsync(NodeProcess[] nodes, long completeMs)
        {
            const int FirstNew = 600_000_000;
            await using KafkaClient client = ClientOf(nodes);
            Assert.Equal("alice", (await client.Admin.ScramUsers.ListAsync(Cancellation)).Single().User);
            var before = consumed.ToArray();
            var inTime = before.Where(each => each.AtMs < completeMs).ToArray();
            Assert.NotEmpty(inTime);
            consumed.Clear();
            await ProduceAsync(client, FirstNew, 1, Cancellation);
            bool HasAllNew() => consumed.Count(static each => each.Number >= FirstNew) == PerTransaction;
            await ConsumeAsync(client, HasAllNew, Cancellation);
            var resumed = consumed.ToArray();
            consumed.Clear();
            await ConsumeAsync(client, HasAllNew, Cancellation, group: "from-the-start");
            Assert.Subset(consumed.Select(Place).ToHashSet(), inTime.Select(Place).ToHashSet());
            Assert.DoesNotContain(consumed, static each => each.Number / PerTransaction % 3 == 2);
            Assert.Empty(resumed.Select(Place).Intersect(inTime.Select(Place)));
            Assert.Subset(before.Concat(resumed).Select(Place).ToHashSet(), consumed.Select(Place).ToHashSet());

            static (int, TopicPartition, long) Place((int Number, TopicPartition Partition, long Offset, long AtMs) each) =>
                (each.Number, each.Partition, each.Offset);
        }

        private static KafkaClient ClientOf(NodeProcess[] nodes) => KafkaClient.Create(nodes[0].Setup.Seat!.Addresses);

        private static async Task ProduceAsync(KafkaClient client, int number, int transactions, CancellationToken cancellation)
        {
            await using var producer = new Producer(client, new ProducerOptions { TransactionalId = "shop" });
            for (; transactions > 0; transactions--)
            {
                Transaction transaction = await producer.BeginTransactionAsync(cancellation: cancellation);
                bool aborts = number / PerTransaction % 3 == 2;
                for (int i = 0; i < PerTransaction; i++, number++)
                    await transaction.ProduceAsync(
                        new ProducerRecord(Topic, Encoding.UTF8.GetBytes($"{number}".PadRight(200))) { Partition = i % Partitions },
                        cancellation
                    );
                await (aborts ? transaction.AbortAsync() : transaction.CommitAsync(cancellation));
            }
        }

        // A record gets its time after its offset was committed.
        private async Task ConsumeAsync(KafkaClient client, Func<bool> isDone, CancellationToken cancellation, string group = "billing")
        {
            var options = new ConsumerOptions
            {
                GroupId = group,
                AutoCommit = false,
                OffsetReset = OffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
                CloseTimeout = TimeSpan.FromSeconds(1),
            };
            await using var consumer = new Consumer(client, options);
            consumer.Subscribe([Topic]);
            for (long begin = Stopwatch.GetTimestamp(); !isDone(); Assert.InRange(Stopwatch.GetElapsedTime(begin).TotalMinutes, 0, 3))
            {
                IReadOnlyList<ConsumedRecord> records = await consumer.PollAsync(TimeSpan.FromMilliseconds(200), cancellation);
                long atMs = long.MaxValue;
                try
                {
                    if (records.Count > 0)
                        await consumer.CommitAsync(cancellation);
                    atMs = NowMs;
                }
                finally
                {
                    foreach (ConsumedRecord record in records)
                        consumed.Enqueue(
                            (
                                int.Parse(Encoding.UTF8.GetString(record.Value.Span), CultureInfo.InvariantCulture),
                                record.Partition,
                                record.Offset,
                                atMs
                            )
                        );
                }
            }
        }
    }
}

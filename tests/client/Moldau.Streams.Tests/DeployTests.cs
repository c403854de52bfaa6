using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Tasks;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that a new version continues exactly, or is refused.</summary>
public sealed class DeployTests
{
    private static readonly TopologyDriverOptions Small = new() { Partitions = 2, ResultsPerStep = 1 };

    [Fact]
    public async Task A_stream_that_becomes_a_table_has_its_rows_and_its_output_gets_none_twice()
    {
        TopologyDriver driver = Drive(static app => app.Stream<string, string>("names").To("audit"), Small);
        await driver.SendAsync("names a Ann 1", "names b Bob 1", "names a Anna 2", "names b ~ 2");
        await driver.RestartAsync(
            Build(static app =>
            {
                Table<string, string> names = app.Table<string, string>("names");
                names.ToStream().To("audit");
                app.Stream<string, string>("orders").LeftJoin(names, static (_, name) => name ?? "guest").To("out");
            })
        );
        await driver.SendAsync("orders a x 3", "orders b x 3", "names c Cy 4");
        Assert.Equal(["a Anna", "b guest"], await driver.TakeAsync());
        Assert.Equal(5, (await driver.TakeAsync("audit")).Length);
    }

    [Fact]
    public async Task A_new_join_by_foreign_key_regrouping_and_Materialize_get_the_existing_rows()
    {
        var driver = new TopologyDriver(Version(isNew: false), Small);
        await driver.SendAsync("prices tea 3", "lines a tea", "lines b tea", "lines c gin");
        await driver.RestartAsync(Version(isNew: true));
        await driver.SendAsync("lines b gin");
        Assert.Equal(["a 3", "b 3", "b ~"], (await driver.TakeAsync()).Order(StringComparer.Ordinal));
        Assert.Equal(["gin 2", "tea 1"], Rows<long>(driver, "n"));
        Assert.Equal(["a TEA", "b GIN", "c GIN"], Rows<string>(driver, "upper"));
        Assert.Equal(4, (await driver.TakeAsync("audit")).Length);

        static Topology Version(bool isNew) =>
            Build(app =>
            {
                (var lines, var prices) = (app.Table<string, string>("lines"), app.Table<string, string>("prices"));
                lines.ToStream().To("audit");
                if (!isNew)
                    return;
                lines.Join(prices, static product => product, static (_, price) => price, "priced").ToStream().To("out");
                lines.GroupBy(static product => product, "by-product").Count("n");
                lines.Select(static product => product.ToUpperInvariant()).Materialize("upper");
            });
    }

    [Fact]
    public async Task A_new_table_behind_a_call_passes_on_the_rows_that_it_is_filled_with()
    {
        var driver = new TopologyDriver(Counting());
        await driver.SendAsync("in a x");
        await driver.RestartAsync(
            Build(static app =>
                app.Stream<string, string>("in").SelectAsync(static (value, _) => Task.FromResult(value)).ToTable("t").ToStream().To("out")
            )
        );
        Assert.Equal(["a x"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_regrouping_subtracts_what_it_has_added_after_its_delegates_have_changed()
    {
        var driver = new TopologyDriver(Version("old", factor: 1, min: 0));
        await driver.SendAsync("in a 10", "in b 20", "in c 1");
        await driver.RestartAsync(Version("new", factor: 100, min: 5));
        await driver.SendAsync("in a 11", "in c 2");
        Assert.Equal(["new 1100", "old 20"], Rows<long>(driver, "sums"));

        static Topology Version(string group, long factor, long min) =>
            Build(app =>
                app.Table<string, string>("in")
                    .Where(text => long.Parse(text) >= min)
                    .Select(text => factor * long.Parse(text))
                    .GroupBy(_ => group, "g")
                    .Aggregate("sums", 0L, static (sum, value) => sum + value, static (sum, value) => sum - value)
            );
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_regrouping_of_windows_subtracts_what_it_has_added_and_keeps_only_the_open_windows(bool isUpgrade)
    {
        var driver = new TopologyDriver(Version("old", min: 1), new() { ResultsPerStep = 1 });
        await driver.SendAsync("in a x 1", "in b x 2", "in b x 3", "in c x 4");
        if (isUpgrade)
        {
            driver.DropFromOffsets("s:g-grouped-rows", StateCheck.WholeTypes);
            driver.Application.Topics.Of(new TopicPartition("app-g-grouped-rows-changelog", 0)).Clear();
            await driver.RestartAsync();
        }

        await driver.RestartAsync(Version("new", min: 3));
        await driver.SendAsync("in a x 5", "in b x 6");
        Assert.Equal(["new 3", "old 1"], Rows<long>(driver, "sums"));
        await driver.SendAsync("in d x 25", "in d x 26", "in d x 27");
        Assert.Equal(["new 6", "old 1"], Rows<long>(driver, "sums"));
        Assert.Single(driver.Application.Tasks[0].Stores.Single(static store => store.Key.Name == "g-grouped-rows").Value.Entries);

        static Topology Version(string group, long min) =>
            Build(app =>
                Windows(app)
                    .Where(count => count >= min)
                    .GroupBy(_ => group, "g")
                    .Aggregate("sums", 0L, static (sum, count) => sum + count, static (sum, count) => sum - count)
            );
    }

    [Fact]
    public Task A_new_regrouping_of_existing_windows_is_refused_because_those_that_have_expired_are_missing() =>
        RefusedAsync(
            "Version(\"w\", 2)",
            static app => Windows(app),
            static app => Windows(app).GroupBy(static _ => "all", "g").Count("n")
        );

    [Fact]
    public async Task A_row_that_changes_while_an_upgrade_fills_the_store_of_its_regrouping_leaves_its_group()
    {
        TopologyDriver driver = Drive(
            static app =>
                app.Stream<string, string>("in")
                    .Process<int, string>("p", Open, static context => context.Emit("closed"))
                    .ToTable("t")
                    .GroupBy(static state => state, "g")
                    .Aggregate("n", 0L, static (count, _) => count + 1, static (count, _) => count - 1),
            new() { ResultsPerStep = 1 }
        );
        await driver.SendAsync("in a x 1", "in b x 1", "in c x 1");

        // A release without that store stops after the first of three timers.
        driver.Append("in d x 9");
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll();
        task.Core.Process(1);
        await task.CommitAsync(default);
        driver.DropFromOffsets("s:g-grouped-rows");
        driver.Application.Topics.Of(new TopicPartition("app-g-grouped-rows-changelog", 0)).Clear();

        await driver.RestartAsync();
        Assert.Equal(["closed 4", "open 0"], Rows<long>(driver, "n"));

        static void Open(string value, ProcessorContext<string, int, string> context)
        {
            context.Emit("open");
            context.SetTimer(At(5));
        }
    }

    [Fact]
    public async Task A_version_rebuilds_one_store_and_leaves_the_others_and_their_output_alone()
    {
        var driver = new TopologyDriver(Version(1, "sums"), Small);
        await driver.SendAsync("in a 1", "in b 2", "in c 1");
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Version(2, "sums")));
        Assert.Contains("Version(\"by-value\", 2)", refusal.Message, StringComparison.Ordinal);
        await driver.RestartAsync(Version(2, "sums", "by-value"));
        await driver.SendAsync("in a 2");
        Assert.Equal(["1 4", "2 4"], Rows<long>(driver, "sums"));
        Assert.Equal(["a 1", "b 1", "c 1", "a 2"], await driver.TakeAsync<long>("out"));

        static Topology Version(int version, params string[] names) =>
            Build(app =>
            {
                Array.ForEach(names, name => app.Version(name, version));
                RecordStream<string, string> input = app.Stream<string, string>("in");
                input.GroupByKey().Count("counts").ToStream().To("out");
                input.GroupBy(static value => value, "by-value").Aggregate("sums", 0L, (sum, _) => sum + version);
            });
    }

    [Fact]
    public async Task Windows_timers_and_joins_of_streams_are_rebuilt_with_clocks_of_their_own()
    {
        var driver = new TopologyDriver(Version(1), Small);
        await driver.SendAsync("l a x 1", "r a y 2", "l a x 3", "l a x 100", "r a y 100");
        string[] first = await driver.TakeAsync<long>("out");
        await driver.RestartAsync(Version(2));
        Assert.Equal(["a 2"], first);
        Assert.Equal(first, await driver.TakeAsync<long>("out"));
        Assert.Empty(driver.Warnings);

        static Topology Version(int version) =>
            Build(app =>
                app.Version("j", version)
                    .Version("p", version)
                    .Version("w", version)
                    .Stream<string, string>("l")
                    .Join(app.Stream<string, string>("r"), Windowing.Within(Seconds(5), default), static (left, _) => left, "j")
                    .Process<long, string>("p", static (value, context) => context.Emit(value), static _ => { })
                    .GroupByKey()
                    .Window(Windowing.Tumbling(Seconds(10), default))
                    .Count("w")
                    .WhenClosed()
                    .KeyBy(static (window, _) => window.Key)
                    .To("out")
            );
    }

    [Fact]
    public async Task A_rebuild_continues_after_a_crash_and_a_rollback_within_it_counts_nothing_twice()
    {
        var driver = new TopologyDriver(Counting("old"));
        await driver.SendAsync("in a x", "in a x", "in a x");
        driver.Application.Start(Versioned("new"));
        MemoryTask task = driver.Application.Tasks[0];
        for (int step = 0; step < 2; step++)
        {
            task.Poll();
            task.Core.Process(1);
            await task.CommitAsync(default);
            task.Restart();
        }

        Assert.Equal(2, driver.ReadStore<string, long>("new")["a"]);
        Assert.Contains("'new-v2' is being filled", Assert.Single(driver.Problems), StringComparison.Ordinal);
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Versioned("new", "further")));
        Assert.Contains("still being filled", refusal.Message, StringComparison.Ordinal);
        await driver.RestartAsync(Counting("old"));
        await driver.SendAsync("in a x");
        Assert.Equal(4, driver.ReadStore<string, long>("old")["a"]);

        static Topology Versioned(params string[] stores) =>
            Build(app =>
            {
                var grouped = app.Stream<string, string>("in").GroupByKey();
                grouped.Count("old");
                foreach (string store in stores)
                {
                    app.Version(store, 2);
                    grouped.Count(store);
                }
            });
    }

    [Fact]
    public async Task A_store_that_cannot_be_filled_or_has_another_kind_or_source_is_refused_with_the_remedy()
    {
        await RefusedAsync("Version(\"p\", 2)", static app => Echo(app), static app => Echo(app).ToTable("t"));
        await RefusedAsync(
            "Version(\"r\", 2)",
            static app => In(app).Repartition("r"),
            static app => In(app).Repartition("r").ToTable("t")
        );
        await RefusedAsync("another kind of operator", static app => In(app).ToTable("p"), static app => Echo(app));
        await RefusedAsync(
            "is now fed by 'other'",
            static app => In(app).ToTable("t"),
            static app => app.Table<string, string>("other", "t")
        );
        await RefusedAsync(
            "Version(\"g\", 2) and Version(\"n\", 2)",
            static app => Regroup(app, "g"),
            static app => Regroup(app.Version("t", 2), "g")
        );
        await RefusedAsync("Version(\"n\", 2)", static app => Regroup(app, "g"), static app => Regroup(app.Forget("g"), "renamed"));
        await RefusedAsync(
            "is now fed by 'other'",
            static app => In(app).ToTable("t").Materialize("m"),
            static app => In(app).ToTable("t").Join(app.Table<string, string>("other"), static (row, _) => row).Materialize("m")
        );
        await RefusedAsync("a SelectAsync of its own", static app => Call(app), static app => Call(app).ToTable("t"));

        static RecordStream<string, string> In(TopologyBuilder app) => app.Stream<string, string>("in");

        static RecordStream<string, string> Echo(TopologyBuilder app) =>
            In(app).Process<string, string>("p", static (value, context) => context.Emit(value));

        static void Regroup(TopologyBuilder app, string name) => In(app).ToTable("t").GroupBy(static row => row, name).Count("n");

        static RecordStream<string, string> Call(TopologyBuilder app)
        {
            RecordStream<string, string> results = In(app).SelectAsync(static (value, _) => Task.FromResult(value));
            results.To("out");
            return results;
        }
    }

    [Fact]
    public async Task Forget_lets_a_new_store_begin_empty_and_the_new_stores_after_it()
    {
        var driver = new TopologyDriver(Counting("old"));
        await driver.SendAsync("in a x");
        await driver.RestartAsync(
            Build(static app =>
            {
                RecordStream<string, string> input = app.Forget("t", "new").Stream<string, string>("in");
                input.ToTable("t");
                input.GroupByKey().Count("old");
                input.GroupByKey().Count("new").Materialize("copy").ToStream().GroupBy(static _ => "all", "g").Count("later");
            })
        );
        await driver.SendAsync("in b x");
        Assert.Equal(["b x"], Rows<string>(driver, "t"));
        Assert.Equal(["b 1"], Rows<long>(driver, "copy"));
        Assert.Equal(["all 1"], Rows<long>(driver, "later"));
        Assert.Empty(driver.Warnings);
    }

    [Fact]
    public async Task A_new_aggregate_processor_or_join_of_a_stream_that_was_read_is_refused_and_a_version_fills_it()
    {
        Action<TopologyBuilder, RecordStream<string, string>>[] additions =
        [
            static (_, input) => input.GroupByKey().Count("new"),
            static (_, input) => input.GroupBy(static value => value, "g").Count("new"),
            static (_, input) => input.GroupByKey().Window(Windowing.Tumbling(Seconds(10), default)).Count("new"),
            static (_, input) => input.ToTable("t").ToStream().GroupByKey().Count("new"),
            static (_, input) => input.Process<string, string>("new", static (value, context) => context.State = value),
            static (app, input) =>
                input.Join(app.Stream<string, string>("other"), Windowing.Within(Seconds(5), default), static (left, _) => left, "new"),
        ];
        foreach (var add in additions)
        {
            // Also after a release whose offsets named nothing, because it had no state.
            TopologyDriver driver = Drive(static app => app.Stream<string, string>("in").To("out"));
            await driver.SendAsync("in a x 1");
            foreach (string dropped in new[] { "none", StateCheck.WholeTypes })
            {
                driver.DropFromOffsets(dropped);
                var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Version(1)));
                Assert.Contains("Version(\"new\", 2) to fill it from them, or Forget(\"new\")", refusal.Message, StringComparison.Ordinal);
            }

            driver = Drive(static app => app.Stream<string, string>("in").To("out"));
            await driver.SendAsync("in a x 1");
            await driver.RestartAsync(Version(2));
            var stores = driver.Application.Tasks.SelectMany(static task => task.Stores);
            Assert.Single(
                stores
                    .Where(static store => store.Key.Name.StartsWith("new", StringComparison.Ordinal))
                    .SelectMany(static store => store.Value.Entries)
            );

            Topology Version(int version) => Build(app => add(app.Version("new", version), app.Stream<string, string>("in")));
        }
    }

    [Fact]
    public async Task A_table_behind_a_processor_that_begins_empty_survives_a_restart_within_another_rebuild()
    {
        var driver = new TopologyDriver(Counting("old"));
        await driver.SendAsync("in a x");
        driver.Application.Start(
            Build(static app =>
            {
                RecordStream<string, string> input = app.Version("old", 2).Forget("p").Stream<string, string>("in");
                input.GroupByKey().Count("old");
                input.Process<string, string>("p", static (value, context) => context.Emit(value)).ToTable("t");
            })
        );
        await driver.Application.Tasks[0].CommitAsync(default);
        await driver.RestartAsync();
        await driver.SendAsync("in b y");
        Assert.Equal(["a 1", "b 1", "b y"], [.. Rows<long>(driver, "old"), .. Rows<string>(driver, "t")]);
    }

    [Fact]
    public async Task A_fill_that_is_repeated_adds_no_closed_window_twice()
    {
        var driver = new TopologyDriver(Build(static app => Windows(app).Materialize("m")), new() { ResultsPerStep = 2 });
        await driver.SendAsync("in a x 1", "in b x 1", "in c x 1", "in d x 11");
        driver.Application.Start(Build(static app => Windows(app).Materialize("m").GroupBy(static _ => "all", "g").Count("n")));
        driver.Application.Tasks[0].Core.Process(1);
        await driver.Application.Tasks[0].CommitAsync(default);
        await driver.RestartAsync();
        Assert.Equal(["all 4"], Rows<long>(driver, "n"));
    }

    [Fact]
    public async Task A_new_aggregate_is_refused_while_its_input_is_read_again_from_the_start()
    {
        var driver = new TopologyDriver(Counting("old"));
        await driver.SendAsync("in a x");
        driver.Application.Start(Build(static app => Count(app.Version("old", 2), "old")));
        await driver.Application.Tasks[0].CommitAsync(default);
        await Assert.ThrowsAsync<TopologyException>(() =>
            driver.RestartAsync(Build(static app => Count(app.Version("old", 2), "old", "new")))
        );
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_store_that_gains_a_topic_which_was_read_before_or_loses_one_is_refused(bool repartitions)
    {
        var driver = new TopologyDriver(Version(1, merged: [], others: ["b"]));
        await driver.SendAsync("a k x", "b k x");
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Version(1, ["b"])));
        Assert.Contains("Version(\"n\", 2) to fill it", refusal.Message, StringComparison.Ordinal);
        await driver.RestartAsync(Version(2, ["b"]));
        await driver.RestartAsync(Version(2, ["b", "unread"]));
        await driver.SendAsync("unread k x");
        Assert.Equal(["k 3"], Rows<long>(driver, "n"));
        refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Version(2, ["b"])));
        Assert.Contains("a topic that no longer feeds it", refusal.Message, StringComparison.Ordinal);
        await driver.RestartAsync(Version(3, ["b"]));
        Assert.Equal(["k 2"], Rows<long>(driver, "n"));

        Topology Version(int version, string[] merged, params string[] others) =>
            Build(app =>
            {
                Array.ForEach(others, topic => app.Stream<string, string>(topic).To("out"));
                var all = merged.Aggregate(app.Version("n", version).Stream<string, string>("a"), (sum, topic) =>
                    sum.Merge(app.Stream<string, string>(topic))
                );
                if (repartitions)
                    app.Version("r", version);
                (repartitions ? all.Repartition("r") : all).GroupByKey().Count("n");
            });
    }

    [Fact]
    public async Task A_start_that_sees_only_a_part_of_the_first_commit_of_its_version_is_not_refused()
    {
        TopologyDriver driver = Drive(static app => app.Table<string, string>("in"));
        await driver.SendAsync("in a a");
        var before = driver.Application.Committed[new("in", 0)];
        Topology next = Build(static app =>
        {
            Table<string, string> rows = app.Table<string, string>("in");
            rows.Join(rows, static row => row, static (row, _) => row, "j");
        });
        await driver.RestartAsync(next);
        driver.Application.Committed[before.Partition] = before;
        driver.Application.Start(next);
        Assert.Empty(driver.Warnings);
    }

    [Fact]
    public Task A_join_by_foreign_key_that_becomes_a_left_join_is_refused() =>
        RefusedAsync(
            "another kind of operator",
            static app =>
                app.Table<string, string>("in").Join(app.Table<string, string>("other"), static row => row, static (row, _) => row, "j"),
            static app =>
                app.Table<string, string>("in").LeftJoin(app.Table<string, string>("other"), static row => row, static (row, _) => row, "j")
        );

    [Fact]
    public async Task An_aggregate_that_an_earlier_release_has_added_without_a_commit_goes_on_with_a_warning()
    {
        var driver = new TopologyDriver(Counting("old", "new"));
        await driver.SendAsync("in a x");
        driver.DropFromOffsets("s:new", StateCheck.WholeTypes);
        await driver.RestartAsync();
        Assert.Contains("Version(\"new\", 2) would fill it", Assert.Single(driver.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_is_not_taken_for_new_in_a_task_without_a_partition_of_its_topic()
    {
        TopologyDriver driver = Drive(
            static app =>
                app.Version("n", 2)
                    .Stream<string, string>("in")
                    .GroupByKey()
                    .Count("n")
                    .ToStream()
                    .Merge(app.Stream<string, long>("wide"))
                    .Repartition("r")
                    .To("out"),
            new()
            {
                Partitions = 4,
                TopicPartitions = new Dictionary<string, int> { ["in"] = 2 },
            }
        );
        await driver.SendAsync("in a x");
        await driver.WriteAsync(new ProducerRecord("wide", "b"u8.ToArray(), new byte[sizeof(long)]) { Partition = 3 });
        await driver.RestartAsync();
        await driver.SendAsync("in a x");
        Assert.Equal(["a 1", "b 0", "a 2"], await driver.TakeAsync<long>("out"));
    }

    [Fact]
    public void A_version_of_an_unknown_name_or_after_its_operator_is_refused()
    {
        Assert.Throws<TopologyException>(static () => Build(static app => app.Version("typo", 2).Table<string, string>("t")));
        Assert.Throws<TopologyException>(static () =>
            Build(static app =>
            {
                app.Table<string, string>("t");
                app.Version("t", 2);
            })
        );
    }

    [Fact]
    public async Task A_version_that_added_a_store_can_be_rolled_back_and_its_stale_state_is_refused_later()
    {
        var driver = new TopologyDriver(Counting("old"));
        await driver.SendAsync("in a x");
        await driver.RestartAsync(Build(static app => Count(app.Forget("new"), "old", "new")));
        await driver.SendAsync("in a x");
        await driver.RestartAsync(Counting("old"));
        await driver.SendAsync("in a x");
        Assert.Equal(3, driver.ReadStore<string, long>("old")["a"]);
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Counting("old", "new")));
        Assert.Contains("'new' has missed the records", refusal.Message, StringComparison.Ordinal);
    }

    private static async Task RefusedAsync(string remedy, Action<TopologyBuilder> first, Action<TopologyBuilder> next)
    {
        TopologyDriver driver = Drive(first);
        await driver.SendAsync("in a x");
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Build(next)));
        Assert.Contains(remedy, refusal.Message, StringComparison.Ordinal);
    }

    private static string[] Rows<T>(TopologyDriver driver, string store) =>
        [.. driver.ReadStore<string, T>(store).Select(static row => $"{row.Key} {row.Value}").Order(StringComparer.Ordinal)];

    private static Topology Counting(params string[] stores) => Build(app => Count(app, stores));

    private static void Count(TopologyBuilder app, params string[] stores)
    {
        var grouped = app.Stream<string, string>("in").GroupByKey();
        Array.ForEach(stores, store => grouped.Count(store));
    }

    private static WindowedTable<string, long> Windows(TopologyBuilder app) =>
        app.Stream<string, string>("in").GroupByKey().Window(Windowing.Tumbling(Seconds(10), default)).Count("w");
}

using Moldau.Streams.Contract;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

public sealed class TopologyTests
{
    [Fact]
    public void A_serializer_without_a_registry_is_not_prepared_for_each_record()
    {
        var bound = new Formats.BoundSerde<string>(new(), new("in", Client.Serialization.RecordPart.Value), isInternal: false);
        bound.Resolve(new(Client.Serialization.SerdeSet.Default));
        Assert.False(bound.Prepares);
    }

    private static readonly Dictionary<string, Action<TopologyBuilder>> Invalid = new()
    {
        ["reads no topic"] = _ => { },
        ["is read twice"] = app => app.Stream<string, string>("in").Merge(app.Stream<string, string>("in")),
        ["give KeyBy a name"] = app => app.Stream<string, string>("in").KeyBy(value => value).Select(value => value).GroupByKey(),
        ["two stores are named 'in'"] = app => app.Table<string, string>("in").Materialize("in"),
        ["two repartition topics"] = app => app.Stream<string, string>("in").Repartition("r").Repartition("r"),
        ["cannot be the name of a store"] = app => app.Table<string, string>("in", "a b"),
        ["the values of 'app-n-changelog': there is no serializer"] = app =>
            app.Stream<string, string>("in").GroupByKey().Aggregate("n", new Version(), (sum, _) => sum),
        ["its own dead letters"] = app => app.DeadLetters("in").Stream<string, string>("in"),
        ["different applications"] = app =>
            app.Stream<string, string>("in").Merge(new TopologyBuilder("other").Stream<string, string>("in")),
        ["exactly one aggregate"] = app =>
            app.Stream<string, string>("in").GroupByKey().Window(Windowing.Sliding(Seconds(1), default)).LateRecords(),
        ["call Materialize"] = app =>
        {
            var table = app.Table<string, string>("in");
            table.Join(table, (a, b) => a + b).GroupBy(value => value, "g");
        },
    };

    public static TheoryData<string> Reasons => [.. Invalid.Keys];

    [Theory]
    [MemberData(nameof(Reasons))]
    public void An_invalid_topology_is_refused_with_the_reason(string reason) =>
        Assert.Contains(reason, Assert.Throws<TopologyException>(() => Build(Invalid[reason])).Message);

    [Fact]
    public void Windows_without_a_size_or_with_gaps_are_refused()
    {
        Assert.Throws<ArgumentOutOfRangeException>("size", () => Windowing.Tumbling(TimeSpan.FromTicks(1), default));
        Assert.Throws<ArgumentOutOfRangeException>("advance", () => Windowing.Hopping(Seconds(1), Seconds(2), default));
        Assert.Throws<ArgumentOutOfRangeException>("grace", () => Windowing.Session(Seconds(1), Seconds(-1)));
    }

    [Fact]
    public void A_built_topology_cannot_change()
    {
        RecordStream<string, string>? stream = null;
        Build(app => stream = app.Stream<string, string>("in"));
        Assert.Throws<InvalidOperationException>(() => stream!.To("out"));
    }

    [Fact]
    public void Inputs_of_a_join_or_of_one_store_need_equal_partitions()
    {
        Dictionary<string, int> counts = new() { ["a"] = 2, ["b"] = 3 };
        Topology joined = Build(app => app.Stream<string, string>("a").Join(app.Table<string, string>("b"), (a, b) => a + b));
        Topology counted = Build(app => app.Stream<string, string>("a").Merge(app.Stream<string, string>("b")).GroupByKey().Count("n"));
        Assert.Contains("'a' has 2, 'b' has 3", Assert.Throws<TopologyException>(() => joined.Layout(counts)).Message);
        Assert.Throws<TopologyException>(() => counted.Layout(counts));
    }

    [Fact]
    public async Task Tables_with_other_partitions_can_be_joined_as_the_refusal_says()
    {
        var options = new TopologyDriverOptions
        {
            TopicPartitions = new Dictionary<string, int> { ["a"] = 2, ["b"] = 3 },
        };
        var refusal = Assert.Throws<TopologyException>(() => Drive(app => Join(app, app.Table<string, string>("a")), options));
        Assert.Contains("Stream(…).Repartition(…).ToTable(…)", refusal.Message, StringComparison.Ordinal);
        TopologyDriver driver = Drive(app => Join(app, app.Stream<string, string>("a").Repartition("r").ToTable("t")), options);
        await driver.SendAsync("a k 1", "b k 2");
        Assert.Equal(["k 12"], await driver.TakeAsync());

        static void Join(TopologyBuilder app, Table<string, string> first) =>
            first.Join(app.Table<string, string>("b"), (a, b) => a + b).ToStream().To("out");
    }

    [Fact]
    public async Task Merged_topics_may_differ_in_their_partitions()
    {
        var options = new TopologyDriverOptions { TopicPartitions = new Dictionary<string, int> { ["b"] = 10 } };
        TopologyDriver driver = Drive(app => app.Stream<string, string>("a").Merge(app.Stream<string, string>("b")).To("out"), options);
        await driver.SendAsync("b foobar 1", "a foobar 2");
        Assert.Equal(["foobar 1", "foobar 2"], await driver.TakeAsync());
    }

    [Fact]
    public void A_repartition_topic_has_the_partitions_of_its_partner_or_of_its_input()
    {
        TaskLayout layout = Build(Sample).Layout(new Dictionary<string, int> { ["in"] = 2, ["rows"] = 5 });
        Assert.Equal([2, 5], layout.Tasks);
        Assert.Equal((5, 5), (layout.Partitions["app-r-repartition"], layout.Partitions["app-n-changelog"]));
        Topology chain = Build(app => app.Stream<string, string>("in").Repartition("a").Repartition("b"));
        Assert.Equal([4, 4, 4], chain.Layout(new Dictionary<string, int> { ["in"] = 4 }).Tasks);
    }

    [Fact]
    public void Changelogs_are_compacted_and_the_brokers_delete_no_windows()
    {
        IReadOnlyList<StoreDescription> stores = Build(Sample).SubTopologies[1].Stores;
        Assert.Equal("compact", stores[0].TopicConfigs["cleanup.policy"]);
        Assert.Equal(("compact,delete", "-1"), (stores[^1].TopicConfigs["cleanup.policy"], stores[^1].TopicConfigs["retention.ms"]));
    }

    [Fact]
    public void The_text_names_operators_topics_and_stores() =>
        Assert.Equal(
            """
            sub-topology 0
              source in
              key-by-1 <- source in
              sink app-r-repartition <- key-by-1
            sub-topology 1
              source app-r-repartition
              source rows
              table rows <- source rows
                store rows (values by key), changelog app-rows-changelog
                store rows-replaced-rows (replaced rows), changelog app-rows-replaced-rows-changelog
              join-6 <- source app-r-repartition
                reads table rows
              aggregate n <- join-6
                store n (windows of 60000 ms every 60000 ms), changelog app-n-changelog
              sink out <- aggregate n
              partitioned alike: app-r-repartition, rows

            """,
            Build(Sample).ToString()
        );

    [Fact]
    public void The_picture_connects_topics_operators_and_stores() =>
        Assert.Equal(
            """
            flowchart TD
              t0[/"in"/]
              t1[/"out"/]
              t2[/"all"/]
              subgraph g0["sub-topology 0"]
                n0["source in"]
                n1["join-1"]
                n2["table t"]
                n2 --- s0[("t")]
                n3["sink out"]
              end
              t2 --> s1[("all")]
              t0 --> n0
              n0 --> n1
              s1 -.-> n1
              n1 --> n2
              n1 --> n3
              n3 --> t1

            """,
            Build(app =>
                {
                    var joined = app.Stream<string, string>("in")
                        .Join(app.GlobalTable<string, string>("all"), value => value, (a, b) => a + b);
                    joined.ToTable("t");
                    joined.To("out");
                })
                .ToMermaid()
        );

    [Fact]
    public async Task A_renamed_store_is_refused_until_the_old_name_is_forgotten()
    {
        TopologyDriver driver = Drive(app => app.Stream<string, string>("in").GroupByKey().Count("old"));
        await driver.SendAsync("in a x");
        var refusal = await Assert.ThrowsAsync<TopologyException>(() =>
            driver.RestartAsync(Build(app => app.Stream<string, string>("in").GroupByKey().Count("new")))
        );
        Assert.Contains("Forget(\"old\")", refusal.Message);
        await driver.RestartAsync(Build(app => app.Forget("old", "new").Stream<string, string>("in").GroupByKey().Count("new")));
        await driver.SendAsync("in a x");
        Assert.Equal(1, driver.ReadStore<string, long>("new")["a"]);
    }

    [Fact]
    public async Task Other_windows_other_keys_and_a_renamed_repartition_topic_are_refused()
    {
        TopologyDriver driver = Drive(app => Version(app, 60, "r", rekeys: false));
        await driver.SendAsync("in a x");
        Assert.Contains("now has windows of 30000 ms", await RefusalAsync(app => Version(app.Forget("n"), 30, "r", rekeys: false)));
        Assert.Contains("would be lost: n.", await RefusalAsync(app => Version(app, 60, "r", rekeys: true)));
        Assert.Contains("would be lost: r.", await RefusalAsync(app => Version(app, 60, "other", rekeys: false)));

        async Task<string> RefusalAsync(Action<TopologyBuilder> next) =>
            (await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Build(next)))).Message;

        static void Version(TopologyBuilder app, int seconds, string topic, bool rekeys)
        {
            var input = app.Stream<string, string>("in").Repartition(topic);
            (rekeys ? input.GroupBy(value => value, "g") : input.GroupByKey())
                .Window(Windowing.Tumbling(Seconds(seconds), default))
                .Count("n");
        }
    }

    [Fact]
    public async Task New_operators_and_sub_topologies_keep_the_state()
    {
        Topology first = Build(app => app.Stream<string, string>("in").GroupByKey().Count("n"));
        Topology next = Build(app =>
        {
            app.Table<string, string>("rows");
            app.Stream<string, string>("in").Where(_ => true).GroupByKey().Count("n");
        });
        var driver = new TopologyDriver(first);
        await driver.SendAsync("in a x");
        await driver.RestartAsync(next);
        await driver.SendAsync("in a x");
        Assert.Equal(2, driver.ReadStore<string, long>("n")["a"]);
        Assert.NotEqual(first.Fingerprint, next.Fingerprint);
        Assert.Equal(
            first.Fingerprint,
            Build(app => app.Stream<string, string>("in").Where(_ => true).GroupByKey().Count("n")).Fingerprint
        );
    }

    [Fact]
    public async Task Queries_page_through_a_store_and_name_its_types()
    {
        TopologyDriver driver = Drive(app => app.Table<string, string>("in"));
        await driver.SendAsync("in b 2", "in a 1", "in c 3");
        (StoreDescription description, MemoryStore store) = driver.Application.Tasks[0].Stores.Single();
        var query = description.QueryKeyValues<string, string>();
        byte[]? position = null;
        Assert.Equal([new("a", "1"), new("b", "2")], query.ReadPage(store, ref position, 2));
        Assert.Equal([new("c", "3")], query.ReadPage(store, ref position, 2));
        Assert.Null(position);
        Assert.True(query.TryGet(store, "b", out string? value) && value == "2" && !query.TryGet(store, "z", out _));
        Assert.Equal(6, query.PartitionOf("foobar", 10));
        Assert.Contains(
            "has System.String by System.String",
            Assert.Throws<InvalidOperationException>(() => driver.ReadStore<string, long>("in")).Message
        );
    }

    [Fact]
    public async Task Queries_find_windows_by_their_start_and_sessions_by_overlap()
    {
        TopologyDriver driver = Drive(app =>
        {
            var input = app.Stream<string, string>("in").GroupByKey();
            input.Window(Windowing.Tumbling(Seconds(10), Seconds(999))).Count("tumbling");
            input.Window(Windowing.Session(Seconds(10), Seconds(999))).Count("sessions");
        });
        await driver.SendAsync("in a x 5", "in a x 15", "in ab x 20", "in a x 30", "in a x 40", "in a x 700");
        Assert.Equal(
            ["10 30", "5 30"],
            driver
                .Application.Tasks[0]
                .Stores.Select(store =>
                    string.Join(
                        ' ',
                        store
                            .Key.QueryWindows<string, long>()
                            .Fetch(store.Value, "a", At(10), At(30))
                            .Select(window => window.Key.Start.ToUnixTimeSeconds())
                    )
                )
        );
    }

    [Fact]
    public async Task The_driver_names_the_topics_that_exist()
    {
        TopologyDriver driver = Drive(app => app.Stream<string, string>("in").To("out"));
        Assert.EndsWith("only: in", (await Assert.ThrowsAsync<ArgumentException>(() => driver.WriteAsync("typo", "a", "b"))).Message);
        Assert.EndsWith("only: out", (await Assert.ThrowsAsync<ArgumentException>(() => driver.TakeAsync("typo"))).Message);
    }

    // Warnings are errors, so this compiles only while the types say that no delegate gets null.
    [Fact]
    public async Task A_null_result_deletes_and_does_not_make_later_values_nullable()
    {
        TopologyDriver driver = Drive(app =>
            app.Stream<string, string>("in")
                .GroupByKey()
                .Aggregate("texts", "", (text, value) => value == "end" ? null : text + value)
                .Select(text => text.Length == 2 ? null : text)
                .ToStream()
                .Select(text => text.Length == 3 ? null : text)
                .Select(text => text.ToUpperInvariant())
                .To("out")
        );
        await driver.SendAsync("in k a", "in k b", "in k c", "in k end", "in k d");
        Assert.Equal(["k A", "k ~", "k ~", "k ~", "k D"], await driver.TakeAsync());
    }

    [Fact]
    public void The_compiler_refuses_an_asynchronous_action_of_Peek()
    {
        var overload = typeof(RecordStream<string, string>).GetMethod("Peek", [typeof(Func<string, string, Task>)])!;
        Assert.True(Assert.Single(overload.GetCustomAttributes(inherit: false).OfType<ObsoleteAttribute>()).IsError);
    }

    private static void Sample(TopologyBuilder app) =>
        app.Stream<string, string>("in")
            .KeyBy(value => value, "r")
            .Join(app.Table<string, string>("rows"), (a, b) => a + b)
            .GroupByKey()
            .Window(Windowing.Tumbling(Seconds(60), Seconds(1)))
            .Count("n")
            .WhenClosed()
            .To("out");
}

using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Moldau.Client.Serialization;
using Moldau.Streams.Tasks;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that state loses nothing to JSON, when it is written and when another version reads it.</summary>
public sealed class StateTypeTests
{
    private static readonly SerdeSet Json = SerdeSet.Default.WithJson(
        new JsonSerializerOptions { TypeInfoResolver = new DefaultJsonTypeInfoResolver() }
    );

    [Fact]
    public void What_JSON_does_not_store_is_named_at_the_start()
    {
        Refused(new Mean(), "Forget<Mean>(\"count\")");
        Refused(new Dictionary<string, Mean[]>(), "Mean.count");
        Refused(new DerivedMean(), "DerivedMean.count");
        Refused<Shape>(new Circle(), "Circle.Radius");
        Refused<MeanOrText>("none", "Mean.count");
        Refused(new Counted(), "Counted.added");
        Refused(new Captured(1), "Captured.factor");
        Refused(new Latest(), "Latest.sale");
        Refused(new Text(), "StringBuilder.");
        Refused(new Tags(), "the comparer of Moldau.Streams.Tests.StateTypeTests+Tags.Names");
        Refused(new Dictionary<string, Tags>(), "Tags.Names");
        Refused(new List<Labels>(), "Labels.Names");
        Refused(new SortedSet<string>(StringComparer.Ordinal), "Forget<SortedSet<String>>(\"Comparer\")");

        static void Refused<T>(T seed, string member) =>
            Assert.Contains(
                member,
                Assert.Throws<TopologyException>(() => new TopologyDriver(Keeping(seed))).Message,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task A_comparer_that_an_operator_passes_stops_the_task_before_its_value_is_stored()
    {
        Comparer<long> best = Comparer<long>.Create(static (left, right) => right.CompareTo(left));
        await RefusedAsync(score => new Podium(new SortedSet<long>([score], best)), "Forget<Podium>(\"Best\")");
        await RefusedAsync(score => ImmutableSortedSet.Create(best, score), "Forget<ImmutableSortedSet<Int64>>(\"Comparer\")");
        await RefusedAsync(score => new Dictionary<string, Podium[]> { ["a"] = [new(new SortedSet<long>([score], best))] }, "Podium.Best");
        await RefusedAsync(_ => new List<HashSet<string>> { new(StringComparer.OrdinalIgnoreCase) }, "the comparer of");
        // JSON reads the interface as a HashSet.
        await RefusedAsync(score => new Podium(new SortedSet<long>([score])), "Podium.Best");
        // These read back with another comparer of the same type.
        await RefusedAsync(_ => new Ranking(Comparer<long>.Create(static (left, right) => left.CompareTo(right))), "the comparer of");
        await RefusedAsync(_ => new Ranking(Ranking.Signed(1)), "the comparer of");
        await RefusedAsync(_ => new Ladder(new Direction(isDown: false)), "the comparer of");
        await RefusedAsync(_ => new Initials(length: 2), "the comparer of");

        static async Task RefusedAsync<T>(Func<long, T> create, string cause)
        {
            var driver = new TopologyDriver(Storing(create));
            var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.SendAsync("in a 1"));
            Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_comparer_that_reads_back_or_has_a_waiver_is_stored()
    {
        await StoredAsync(score => new Podium(new HashSet<long>([score])));
        await StoredAsync(score => new SortedDictionary<string, SortedSet<long>> { ["a"] = [score] });
        await StoredAsync<ICollection<string>>(_ => new HashSet<string>(["a"]));
        await StoredAsync<IEnumerable<string>>(_ => new SortedSet<string>(["a"], StringComparer.Ordinal));
        await StoredAsync(score => new Descending { score });
        await StoredAsync(score => new Ranking(Ranking.Signed(-1)) { score });
        await StoredAsync(score => new Ladder(new Direction(isDown: true)) { score });
        await StoredAsync(_ => new Initials(length: 1) { "a" });
        await StoredAsync(score => new Podium(new SortedSet<long>([score])), static app => app.Forget<Podium>("Best"));

        static async Task StoredAsync<T>(Func<long, T> create, Action<TopologyBuilder>? declare = null)
        {
            var driver = new TopologyDriver(Storing(create, declare));
            await driver.SendAsync("in a 1", "in a 2");
            Assert.Single(driver.ReadStore<string, T>("s"));
        }
    }

    [Fact]
    public async Task A_comparer_does_not_pass_for_an_earlier_one_of_its_type()
    {
        var driver = new TopologyDriver(Storing(static sign => new Ranking(Ranking.Signed((int)sign))));
        await driver.SendAsync("in a -1");
        await Assert.ThrowsAsync<TopologyException>(() => driver.SendAsync("in b 1"));
    }

    [Fact]
    public void Every_kind_of_store_and_a_repartition_topic_are_checked()
    {
        Action<RecordStream<string, string>>[] uses =
        [
            static input => input.Process<Mean, string>("p", static (_, _) => { }),
            static input => input.Select(static _ => new Mean()).ToTable("t"),
            static input => input.Select(static _ => new Mean()).Repartition("r"),
            static input => input.GroupBy(static _ => new Mean(), "g").Count("n"),
            static input =>
                input.GroupByKey().Window(Windowing.Sliding(Seconds(1), default)).Aggregate("w", new Mean(), static (mean, _) => mean),
            static input =>
                input.Select(static _ => new Mean()).Join(input, Windowing.Within(default, default), static (_, text) => text, "j"),
            static input => input.ToTable("t").Select(static _ => new Mean()).GroupBy(static _ => "all", "g").Count("n"),
        ];
        Assert.All(uses, use =>
            Assert.Throws<TopologyException>(() => new TopologyDriver(Topology(app => use(app.Stream<string, string>("in")))))
        );
    }

    [Fact]
    public void A_serializer_for_one_topic_is_checked_also_if_its_type_needs_arguments()
    {
        var type = JsonSerializerOptions.Default.GetTypeInfo<Captured>();
        var app = new TopologyBuilder("app", SerdeSet.Default.With("in", RecordPart.Value, Serdes.Json(type)));
        app.Table<string, Captured>("in");
        var refusal = Assert.Throws<TopologyException>(() => new TopologyDriver(app.Build()));
        Assert.Contains("Captured.factor", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Fields_that_read_back_are_ignored_or_have_a_waiver_are_accepted()
    {
        Assert.Empty(new TopologyDriver(Keeping(new Whole("a"))).Warnings);
        Assert.Empty(new TopologyDriver(Keeping(new HashSet<string>(StringComparer.Ordinal))).Warnings);
        Assert.Empty(new TopologyDriver(Keeping(new List<DerivedMean>(), static app => app.Forget<Mean>("count"))).Warnings);
    }

    [Fact]
    public async Task Only_an_application_that_an_earlier_release_has_run_goes_on_with_a_warning()
    {
        var driver = new TopologyDriver(Keeping(new Mean(), static app => app.Forget<Mean>("count")));
        await driver.SendAsync("in a 1");
        await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Keeping(new Mean())));
        driver.DropFromOffsets(StateCheck.WholeTypes);
        for (int start = 0; start < 2; start++)
        {
            await driver.RestartAsync(Keeping(new Mean()));
            await driver.SendAsync("in a 1");
            Assert.Contains("Mean.count", Assert.Single(driver.Warnings), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_renamed_member_is_refused_and_each_remedy_works()
    {
        Assert.Equal(
            1005,
            (await DeployAsync(Summing<Aliased>(static sum => new(sum), static state => state.Total)))
                .ReadStore<string, Aliased>("s")["a"]
                .Total
        );
        Assert.Equal(1005, (await DeployAsync(Totals(static app => app.Version("s", 2)))).ReadStore<string, Renamed>("s")["a"].Total);
        Assert.Equal(5, (await DeployAsync(Totals(static app => app.Forget<Renamed>("Sum")))).ReadStore<string, Renamed>("s")["a"].Total);
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => DeployAsync(Totals(null)));
        Assert.Contains("Forget<Renamed>(\"Sum\")", refusal.Message, StringComparison.Ordinal);

        static Topology Totals(Action<TopologyBuilder>? declare) =>
            Summing<Renamed>(static sum => new(sum), static state => state.Total, declare);

        static async Task<TopologyDriver> DeployAsync(Topology next)
        {
            var driver = new TopologyDriver(Summing<Original>(static sum => new(sum), static state => state.Sum));
            await driver.SendAsync("in a 1000");
            await driver.RestartAsync(next);
            await driver.SendAsync("in a 5");
            return driver;
        }
    }

    [Fact]
    public async Task A_rename_that_keeps_a_getter_of_the_old_name_is_refused_also_after_a_row_that_loses_nothing()
    {
        var driver = new TopologyDriver(Summing<Original>(static sum => new(sum), static state => state.Sum));
        await driver.SendAsync("in a 0", "in b 1000");
        await driver.RestartAsync(Summing<Forwarding>(static sum => new(sum), static state => state.Total));
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.SendAsync("in b 5"));
        Assert.Contains("[JsonPropertyName(\"Sum\")]", refusal.Message, StringComparison.Ordinal);
        await driver.RestartAsync(
            Summing<Forwarding>(static sum => new(sum), static state => state.Total, static app => app.Forget<Forwarding>("Sum"))
        );
        Assert.Equal(5, driver.ReadStore<string, Forwarding>("s")["b"].Total);
    }

    [Fact]
    public async Task A_getter_that_changes_by_itself_and_a_new_member_beside_a_getter_are_accepted()
    {
        var driver = new TopologyDriver(Summing<Stamped>(static sum => new(sum), static state => state.Sum));
        await driver.SendAsync("in a 1000");
        await driver.RestartAsync();
        await driver.SendAsync("in a 5");
        Assert.Equal(1005, driver.ReadStore<string, Stamped>("s")["a"].Sum);

        driver = new TopologyDriver(Summing<Forwarding>(static sum => new(sum), static state => state.Total));
        await driver.SendAsync("in a 1000");
        await driver.RestartAsync(Summing<Counting>(static sum => new(sum, 1), static state => state.Total));
        await driver.SendAsync("in a 5");
        Assert.Equal(1005, driver.ReadStore<string, Counting>("s")["a"].Total);
    }

    [Fact]
    public async Task A_member_that_only_a_later_row_has_a_value_for_stops_the_task_and_is_no_dead_letter()
    {
        var driver = new TopologyDriver(Summing<List<Original>>(static sum => [new(sum)], static state => state[0].Sum));
        await driver.SendAsync("in a 0", "in b 7");
        await driver.RestartAsync(
            Summing<List<Renamed>>(static sum => [new(sum)], static state => state[0].Total, static app => app.DeadLetters("failed"))
        );
        await Assert.ThrowsAsync<TopologyException>(() => driver.SendAsync("in b 1"));
        Assert.Empty(driver.Application.Topics.Of("failed"));
    }

    [Fact]
    public async Task A_renamed_member_in_a_repartition_topic_stops_the_task()
    {
        var driver = new TopologyDriver(Version(new Original(1)));
        driver.Append("in a x");
        driver.Application.Tasks[0].Poll();
        driver.Application.Tasks[0].Core.Process(1);
        await driver.Application.Tasks[0].CommitAsync(default);
        await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Version(new Renamed(1))));

        static Topology Version<T>(T value) =>
            Topology(app => app.DeadLetters("failed").Stream<string, string>("in").Select(_ => value).Repartition("r").To("out"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_key_that_is_now_written_with_other_bytes_is_refused(bool hasWindows)
    {
        var driver = new TopologyDriver(Version(new Original(1)));
        await driver.SendAsync("in a x");
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Version(new Extended(1, null))));
        Assert.Contains("equal keys would not meet", refusal.Message, StringComparison.Ordinal);

        Topology Version<T>(T key) =>
            Topology(app =>
            {
                var grouped = app.Stream<string, string>("in").GroupBy(_ => key, "g");
                _ = hasWindows ? grouped.Window(Windowing.Tumbling(Seconds(1), default)).Count("n") : (object)grouped.Count("n");
            });
    }

    [Fact]
    public async Task A_key_serializer_that_writes_other_bytes_is_refused_and_reported_for_the_state_of_an_earlier_release()
    {
        var driver = new TopologyDriver(Version(tag: 1));
        await driver.SendAsync("in a x");
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Version(tag: 2)));
        Assert.Contains("Version(\"n\", 2)", refusal.Message, StringComparison.Ordinal);
        await driver.RestartAsync(Version(tag: 2, "n"));
        driver.DropFromOffsets(StateCheck.WholeTypes);
        for (int start = 0; start < 2; start++)
        {
            await driver.RestartAsync(Version(tag: 2));
            await driver.SendAsync("in a x");
            Assert.Contains("equal keys do not meet", Assert.Single(driver.Application.Tasks[^1].Core.Losses), StringComparison.Ordinal);
        }

        static Topology Version(byte tag, params string[] forgotten)
        {
            var app = new TopologyBuilder("app", SerdeSet.Default.With(new Tagging(tag)));
            app.Forget(forgotten).Stream<string, string>("in").GroupBy(static _ => new Original(1), "g").Count("n");
            return app.Build();
        }
    }

    private static Topology Topology(Action<TopologyBuilder> define)
    {
        var app = new TopologyBuilder("app", Json);
        define(app);
        return app.Build();
    }

    private static Topology Keeping<T>(T seed, Action<TopologyBuilder>? declare = null) =>
        Topology(app =>
        {
            declare?.Invoke(app);
            app.Stream<string, string>("in").GroupByKey().Aggregate("s", seed, static (state, _) => state);
        });

    private static Topology Summing<T>(Func<long, T> create, Func<T, long> read, Action<TopologyBuilder>? declare = null) =>
        Topology(app =>
        {
            declare?.Invoke(app);
            app.Stream<string, string>("in")
                .GroupByKey()
                .Aggregate("s", create(0), (state, value) => create(read(state) + long.Parse(value)));
        });

    private static Topology Storing<T>(Func<long, T> create, Action<TopologyBuilder>? declare = null) =>
        Topology(app =>
        {
            declare?.Invoke(app);
            app.Stream<string, string>("in").Select(value => create(long.Parse(value))).ToTable("s");
        });

    private sealed record Original(long Sum);

    private sealed record Podium(ISet<long> Best);

    private sealed class Descending() : SortedSet<long>(Comparer<long>.Create(static (left, right) => right.CompareTo(left)));

    private sealed class Ranking(IComparer<long> order) : SortedSet<long>(order)
    {
        public Ranking()
            : this(Signed(-1)) { }

        public static Comparer<long> Signed(int sign) => Comparer<long>.Create((left, right) => sign * left.CompareTo(right));
    }

    private sealed class Direction(bool isDown) : IComparer<long>
    {
        public int Compare(long x, long y) => isDown ? y.CompareTo(x) : x.CompareTo(y);
    }

    private sealed class Ladder(Direction direction) : SortedSet<long>(direction)
    {
        public Ladder()
            : this(new Direction(isDown: true)) { }
    }

    private sealed class Initials(int length)
        : HashSet<string>(EqualityComparer<string>.Create((left, right) => left![..length] == right![..length], static _ => 0))
    {
        public Initials()
            : this(1) { }
    }

    private sealed record Renamed(long Total);

    private sealed record Aliased([property: JsonPropertyName("Sum")] long Total);

    private sealed record Forwarding(long Total)
    {
        public long Sum => Total;
    }

    private sealed record Counting(long Total, int Count)
    {
        public long Sum => Total;
    }

    private sealed record Stamped(long Sum)
    {
        private static long reads;

        public long Age => Sum + Interlocked.Increment(ref reads);
    }

    private sealed record Labels(int Id)
    {
        public HashSet<string> Names { get; set; } = new(StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Writes a byte before the key, as a registry's serializer writes the id of its schema.</summary>
    private sealed class Tagging(byte tag) : ISerde<Original>
    {
        public void Serialize(Original value, IBufferWriter<byte> target, SerializationContext context) =>
            target.Write([tag, (byte)value.Sum]);

        public Original Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => new(data.Span[1]);
    }

    private sealed record Extended(long Sum, string? Note);

    private class Mean
    {
        private int count;

        public double Value { get; set; }

        public void Add(double value) => Value += (value - Value) / ++count;
    }

    private sealed class DerivedMean : Mean;

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract class Shape
    {
        public int X { get; set; }
    }

    private sealed class Circle : Shape
    {
        internal int Radius { get; set; }
    }

    private sealed class Counted : List<int>
    {
        private int added;

        public int Next() => ++added;
    }

    private sealed class Captured(int factor)
    {
        public int Value { get; set; }

        public int Scale() => Value * factor;
    }

    private sealed class Latest
    {
        private Sale? sale;

        public Sale? Sale => sale;

        public void Set(Sale next) => sale = next;
    }

    private sealed class Text
    {
        public StringBuilder Content { get; set; } = new();
    }

    private sealed class Tags
    {
        public HashSet<string> Names { get; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Whole(string id)
    {
        private readonly Lock gate = new();
        private long cents;
        private int bookings;

        [JsonIgnore]
        private string? cached;

        [JsonInclude]
        private int included;

        public event Action? Changed;

        public string Id => id;

        public int Bookings => bookings;

        public DateTimeOffset? At { get; private set; }

        public Dictionary<Guid, List<Sale>> Sales { get; } = [];

        [JsonIgnore]
        public Mean? Scratch { get; set; }

        public decimal Price
        {
            get => cents / 100m;
            set => cents = (long)(value * 100);
        }

        public string Book()
        {
            lock (gate)
                (bookings, included, At) = (bookings + 1, included + 1, DateTimeOffset.UnixEpoch);
            Changed?.Invoke();
            return cached ??= id;
        }
    }

    private union MeanOrText(Mean, string);
}

using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Moldau.Client.Serialization;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that state does not depend on shared objects, or on what a serializer leaves out.</summary>
public sealed class StateObjectTests
{
    private static readonly TopologyDriverOptions Cached = TopologyDriverOptions.LikeAnInstance with { Partitions = 1 };

    [Fact]
    public void Types_that_JSON_would_not_read_back_are_refused_with_the_reason()
    {
        Refused("IncludeFields", static input => input.GroupBy(static value => (value, value.Length), "pairs").Count("n"));
        Refused("IncludeFields", static input => input.GroupByKey().Aggregate("mean", (Sum: 0, Count: 0), static (mean, _) => mean));
        Refused("Shelf.Items", static input => input.GroupByKey().Aggregate("shelf", new Shelf(), static (shelf, _) => shelf));

        static void Refused(string reason, Action<RecordStream<string, string>> define) =>
            Assert.Contains(
                reason,
                Assert.Throws<TopologyException>(() => Json(app => define(app.Stream<string, string>("in")))).Message,
                StringComparison.Ordinal
            );
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Properties_without_a_public_setter_are_read_from_topics_and_stores(bool isGenerated)
    {
        SerdeSet serdes = isGenerated
            ? SerdeSet.Default.WithJson(LedgerJson.Default)
            : SerdeSet.Default.WithJson(new JsonSerializerOptions { TypeInfoResolver = new DefaultJsonTypeInfoResolver() });
        var app = new TopologyBuilder("app", serdes);
        app.Stream<string, Ledger>("in").GroupByKey().Aggregate("all", new Ledger("all"), static (all, each) => all.Book(each.Amounts[0]));
        var driver = new TopologyDriver(app.Build());
        await driver.WriteAsync("in", "a", new Ledger("first").Book(3));
        await driver.RestartAsync();
        await driver.WriteAsync("in", "a", new Ledger("second").Book(4));
        Ledger ledger = driver.ReadStore<string, Ledger>("all")["a"];
        Assert.Equal(("all", 7, 2), (ledger.Id, ledger.Balance, ledger.Bookings));
        Assert.Equal([3, 4], ledger.Amounts);
    }

    [Fact]
    public async Task A_type_is_not_refused_for_the_content_of_its_computed_properties()
    {
        var driver = new TopologyDriver(Json(static app => app.Table<string, Trip>("in")));
        await driver.WriteAsync("in", "a", new Trip(3, 5));
        await driver.RestartAsync();
        Assert.Equal((3, 5), driver.ReadStore<string, Trip>("in")["a"].Ends);
    }

    [Fact]
    public async Task A_property_with_a_private_setter_that_the_constructor_computes_keeps_its_value()
    {
        var driver = new TopologyDriver(Json(static app => app.Table<string, Position>("in")));
        await driver.WriteAsync("in", "a", new Position(3, 5));
        await driver.RestartAsync();
        Assert.Equal(15, driver.ReadStore<string, Position>("in")["a"].Total);
    }

    [Fact]
    public async Task Tuples_work_as_keys_and_results_with_IncludeFields()
    {
        var driver = new TopologyDriver(
            Json(
                static app =>
                    app.Stream<string, string>("in")
                        .GroupBy(static (key, value) => (key, value.Length), "pairs")
                        .Aggregate("mean", (Sum: 0, Count: 0), static (mean, value) => (mean.Sum + int.Parse(value), mean.Count + 1)),
                includesFields: true
            )
        );
        await driver.SendAsync("in a 1", "in a 10", "in a 2");
        await driver.RestartAsync();
        var means = driver.ReadStore<(string, int), (int, int)>("mean");
        Assert.Equal((2, (3, 2), (10, 1)), (means.Count, means[("a", 1)], means[("a", 2)]));
    }

    [Theory, InlineData(0), InlineData(1 << 20)]
    public async Task An_accumulator_that_keeps_its_input_does_not_share_it_between_windows(long cacheBytes)
    {
        var driver = new TopologyDriver(
            Json(static app =>
                app.Stream<string, Amount>("in")
                    .GroupByKey()
                    .Window(Windowing.Hopping(Seconds(30), Seconds(10), TimeSpan.Zero))
                    .Aggregate("sums", new Holder(), static (holder, amount) => holder.Add(amount))
            ),
            Cached with
            {
                CacheBytes = cacheBytes,
            }
        );
        driver.Stop();
        for (int i = 0; i < 5; i++)
            await driver.WriteAsync("in", "a", new Amount { Value = 1 }, At(100));
        await driver.RestartAsync();
        Assert.Equal([5, 5, 5], driver.ReadWindows<string, Holder>("sums", "a").Select(static window => window.Value.First!.Value));
    }

    [Fact]
    public async Task A_join_by_foreign_key_follows_the_other_table_after_its_rows_have_got_a_property()
    {
        var driver = new TopologyDriver(Version<Line>(static line => line.Product));
        await driver.SendAsync("prices tea 1");
        await driver.WriteAsync("lines", "a", new Line("tea"));
        await driver.RestartAsync(Version<NotedLine>(static line => line.Product));
        await driver.SendAsync("prices tea 2", "prices tea 3", "prices tea ~");
        Assert.Equal(["a 1", "a 2", "a 3", "a ~"], await driver.TakeAsync());

        static Topology Version<T>(Func<T, string> productOf) =>
            Json(app =>
                app.Table<string, T>("lines")
                    .Join(app.Table<string, string>("prices"), productOf, static (_, price) => price, "priced")
                    .ToStream()
                    .To("out")
            );
    }

    [Fact]
    public async Task Materialized_windows_expire()
    {
        TopologyDriver driver = Drive(static app =>
            app.Stream<string, string>("in")
                .GroupByKey()
                .Window(Windowing.Tumbling(Seconds(60), TimeSpan.Zero))
                .Count("n")
                .Select(static n => 2 * n)
                .Materialize("doubled")
        );
        await driver.SendAsync([.. Enumerable.Range(0, 100).Select(static minute => $"in a x {60 * minute}")]);
        await driver.RestartAsync();
        var rows = driver.ReadStore<Windowed<string>, long>("doubled");
        Assert.Equal(2, rows[new("a", At(99 * 60), At(100 * 60))]);
        Assert.InRange(rows.Count, 1, 4);
    }

    [Fact]
    public async Task A_materialized_table_of_final_results_keeps_them()
    {
        TopologyDriver driver = Drive(static app =>
            app.Stream<string, string>("in")
                .GroupByKey()
                .Window(Windowing.Tumbling(Seconds(60), TimeSpan.Zero))
                .Count("n")
                .WhenClosed()
                .ToTable("finals")
                .Select(static n => 2 * n)
                .Materialize("doubled")
        );
        await driver.SendAsync([.. Enumerable.Range(0, 11).Select(static minute => $"in a x {60 * minute}")]);
        Assert.Equal(10, driver.ReadStore<Windowed<string>, long>("doubled").Count);
    }

    [Theory, InlineData(0), InlineData(1 << 20)]
    public async Task A_processor_that_grows_its_state_in_place_loses_only_the_record_that_makes_it_too_large(long cacheBytes)
    {
        TopologyDriver driver = Drive(
            static app =>
                app.DeadLetters("failed")
                    .Stream<string, string>("in")
                    .Process<List<string>, string>("lists", static (value, context) =>
                    {
                        List<string> list = context.State ?? [];
                        list.Add(value);
                        context.State = list;
                    }),
            Cached with
            {
                CacheBytes = cacheBytes,
                RecordBytesMax = 2000,
            }
        );
        string large = $"in a {new string('x', 2000)}";
        driver.Stop();
        await driver.SendAsync("in a 1", large, "in a 2");
        await driver.RestartAsync();
        await driver.SendAsync(large, "in a 3");
        Assert.Equal(["1", "2", "3"], driver.ReadStore<string, List<string>>("lists")["a"]);
        Assert.Equal(2, driver.Application.Topics.Of("failed").Count);
    }

    private static Topology Json(Action<TopologyBuilder> define, bool includesFields = false)
    {
        var options = new JsonSerializerOptions { TypeInfoResolver = new DefaultJsonTypeInfoResolver(), IncludeFields = includesFields };
        var app = new TopologyBuilder("app", SerdeSet.Default.WithJson(options));
        define(app);
        return app.Build();
    }

    private sealed record Line(string Product);

    private sealed record NotedLine(string Product, string? Note = null);

    private sealed record Trip(int From, int To)
    {
        public (int From, int To) Ends => (From, To);

        public Basket Stops => new() { Items = { $"{From}", $"{To}" } };
    }

    private sealed record Position(int Quantity, int Price)
    {
        public int Total { get; private set; } = Quantity * Price;
    }

    private sealed class Shelf
    {
        private readonly List<string> items = [];

        public IReadOnlyList<string> Items => items;
    }

    private sealed class Basket
    {
        public List<string> Items { get; } = [];
    }

    private sealed class Amount
    {
        public int Value { get; set; }
    }

    private sealed class Holder
    {
        public Amount? First { get; set; }

        public Holder Add(Amount amount)
        {
            if (First is null)
                First = amount;
            else
                First.Value += amount.Value;
            return this;
        }
    }
}

internal sealed class Ledger(string id)
{
    private int bookings;

    public string Id { get; } = id;

    public int Balance { get; private set; }

    public int Bookings => bookings;

    public List<int> Amounts { get; } = [];

    public Ledger Book(int amount)
    {
        Balance += amount;
        bookings++;
        Amounts.Add(amount);
        return this;
    }
}

[JsonSerializable(typeof(Ledger))]
internal sealed partial class LedgerJson : JsonSerializerContext;

using Microsoft.Extensions.DependencyInjection;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that time waits for the records in calls, caches and repartition topics.</summary>
public sealed class InFlightTests
{
    private static readonly TopologyDriverOptions OnePartition = TopologyDriverOptions.LikeAnInstance with { Partitions = 1 };

    [Theory, InlineData(false, 0), InlineData(true, 239)]
    public async Task Orders_in_calls_meet_their_payments_on_a_backlog(bool ignoresWatermarks, int unpaid)
    {
        TopologyDriver driver = Drive(
            static app =>
                Checked(app.Stream<string, string>("orders"))
                    .LeftJoin(
                        app.Stream<string, string>("payments"),
                        Windowing.Within(Seconds(10), TimeSpan.Zero),
                        static (_, payment) => payment ?? "unpaid",
                        "due"
                    )
                    .To("out"),
            OnePartition with
            {
                IgnoresWatermarks = ignoresWatermarks,
            }
        );
        await CatchUpAsync(
            driver,
            Enumerable.Range(0, 300).SelectMany(static i => new[] { $"orders o{i} x {i}", $"payments o{i} paid {SecondsText(i + 0.5)}" })
        );
        string[] results = await driver.TakeAsync();
        Assert.Equal((300, unpaid), (results.Length, results.Count(static result => result.EndsWith("unpaid", StringComparison.Ordinal))));
    }

    [Fact]
    public async Task Orders_in_calls_meet_the_price_of_their_time()
    {
        TopologyDriver driver = Drive(
            static app =>
                Checked(app.Stream<string, string>("orders"))
                    .Join(app.Table<string, string>("prices"), static (order, price) => $"{order}:{price}")
                    .To("out"),
            OnePartition
        );
        await CatchUpAsync(
            driver,
            Enumerable.Range(0, 100).SelectMany(static i => new[] { $"prices tea {i} {i}", $"orders tea {i} {SecondsText(i + 0.5)}" })
        );
        Assert.Equal(Enumerable.Range(0, 100).Select(static i => $"tea {i}:{i}"), await driver.TakeAsync());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_order_that_is_older_than_its_customer_is_joined_and_reported_unless_the_rows_are_timeless(bool isTimeless)
    {
        TopologyDriver driver = Drive(
            app =>
                app.Stream<string, string>("orders")
                    .KeyBy(static customer => customer, "by-customer")
                    .Join(
                        app.Table<string, string>("customers", time: isTimeless ? static _ => DateTimeOffset.UnixEpoch : null),
                        static (_, region) => region
                    )
                    .To("out"),
            OnePartition
        );
        await CatchUpAsync(driver, ["customers bob south 1", "customers ada north 98", "orders 1 ada 95", "orders 2 nobody 96"]);
        Assert.Equal(["ada north"], await driver.TakeAsync());
        Assert.Equal(isTimeless ? [] : ["OlderThanRow"], driver.Warnings.Select(static warning => warning.Split(' ')[0]));
    }

    [Fact]
    public async Task An_order_behind_the_watermark_meets_the_row_that_its_key_had_at_the_watermark()
    {
        TopologyDriver driver = Drive(
            static app =>
                app.Stream<string, string>("orders")
                    .KeyBy(static customer => customer, "by-customer")
                    .Join(app.Table<string, string>("customers"), static (_, region) => region)
                    .To("out"),
            OnePartition
        );
        await CatchUpAsync(driver, ["customers ada north 100"]);
        await CatchUpAsync(driver, ["customers ada south 200", "orders 1 ada 1"]);
        await CatchUpAsync(driver, ["orders 2 ada 2"]);
        Assert.Equal(["ada north", "ada south"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_left_join_takes_no_later_row_and_no_join_takes_one_for_a_deleted_row()
    {
        TopologyDriver driver = Drive(
            static app =>
            {
                var prices = app.Table<string, string>("prices");
                var orders = Checked(app.Stream<string, string>("orders"));
                orders.Join(prices, static (_, price) => price).To("inner");
                orders.LeftJoin(prices, static (_, price) => price ?? "none").To("out");
            },
            OnePartition
        );
        await CatchUpAsync(
            driver,
            ["orders salt x 1", "prices tea 1 2", "prices tea ~ 3", "orders tea x 4", "orders rum x 5", "prices tea 2 6", "prices rum 9 7"]
        );
        Assert.Equal(["rum 9"], await driver.TakeAsync("inner"));
        Assert.Equal(["salt none", "tea none", "rum none"], await driver.TakeAsync());
    }

    [Theory, InlineData(4), InlineData(1)]
    public async Task Windows_after_a_repartition_wait_for_the_slowest_task_but_not_for_an_idle_one(int keys)
    {
        TopologyDriver driver = Drive(
            static app =>
                app.Stream<string, string>("in")
                    .GroupBy(static _ => "all", "all")
                    .Window(Windowing.Tumbling(Seconds(300), Seconds(30)))
                    .Count("n")
                    .WhenClosed()
                    .To("out"),
            TopologyDriverOptions.LikeAnInstance with
            {
                Partitions = 4,
            }
        );
        await CatchUpAsync(driver, Enumerable.Range(0, 1800).Select(i => $"in k{i % (keys * keys)} x {i}").Append("in k0 x 1830"));
        Assert.Equal(
            Enumerable.Range(0, 6).Select(static i => $"all {300 * i}-{300 * (i + 1)} 300"),
            await driver.TakeWindowsAsync<long>()
        );
        Assert.Empty(driver.Warnings);
    }

    [Fact]
    public async Task A_driver_that_is_like_an_instance_combines_updates_and_ends_calls_out_of_order()
    {
        List<string> called = [];
        TopologyDriver driver = Drive(
            app =>
            {
                var input = app.Stream<string, string>("in");
                input.GroupByKey().Count("n").ToStream().To("counts");
                input.SelectAsync((key, value, _) => Task.FromResult(Note(key + value)), parallel: 4).To("out");
            },
            OnePartition
        );
        await CatchUpAsync(driver, ["in a 1", "in b 2", "in a 3"]);
        Assert.Equal(["a 2", "b 1"], await driver.TakeAsync<long>("counts"));
        Assert.Equal(["b2", "a1", "a3"], called);
        Assert.Equal(["a a1", "b b2", "a a3"], await driver.TakeAsync());

        string Note(string text)
        {
            called.Add(text);
            return text;
        }
    }

    [Fact]
    public async Task A_call_gets_its_key_and_a_service()
    {
        await using ServiceProvider services = new ServiceCollection().AddSingleton(new Customer("north")).BuildServiceProvider();
        TopologyDriver driver = Drive(
            static app =>
                app.Stream<string, string>("in")
                    .SelectAsync(
                        static (string key, string value, Customer service, CancellationToken _) =>
                            Task.FromResult($"{key}{value}{service.Region}")
                    )
                    .To("out"),
            new() { Services = services }
        );
        await driver.SendAsync("in a x");
        Assert.Equal(["a axnorth"], await driver.TakeAsync());
    }

    private static RecordStream<string, string> Checked(RecordStream<string, string> orders) =>
        orders.SelectAsync(static (order, _) => Task.FromResult(order), parallel: 32);

    private static async Task CatchUpAsync(TopologyDriver driver, IEnumerable<string> records)
    {
        driver.Stop();
        await driver.SendAsync([.. records]);
        await driver.RestartAsync();
    }
}

using System.Globalization;
using System.Text;
using Moldau.Client.Producing;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests the time of input records and partitions, live and on a backlog. A value is its time in seconds.</summary>
public sealed class InputTimeTests
{
    private const int Now = 100_000;

    private static readonly TopologyDriverOptions Options = TopologyDriverOptions.LikeAnInstance with { Partitions = 1, Start = At(Now) };

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_tombstone_among_prices_with_old_times_delays_no_later_price(bool isLive)
    {
        TopologyDriver driver = Drive(static app => Prices(app, Timed(app, "orders")), Options);
        IEnumerable<string> input = Enumerable
            .Range(0, 100)
            .SelectMany(static i => new[] { $"prices tea {2 * i} {2 * i}", $"orders tea {(2 * i) + 1} {(2 * i) + 1}" });
        await PlayAsync(driver, isLive, [.. input.Take(2), $"prices rum ~ {Now}", .. input.Skip(2)]);
        Assert.Equal(Enumerable.Range(0, 100).Select(static i => $"tea {(2 * i) + 1}:{2 * i}"), await driver.TakeAsync());
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public async Task A_tombstone_at_the_end_of_a_poll_delays_no_later_price(int recordsPerPoll)
    {
        TopologyDriver driver = Drive(static app => Prices(app, Timed(app, "orders")), Options);
        driver.Append("prices tea 0 0", $"prices rum ~ {Now}", $"prices gin ~ {Now}", "prices tea 2 2", "prices tea 4 4");
        driver.Append("orders tea 1 1", "orders tea 3 3", "orders tea 5 5");
        MemoryTask task = driver.Application.Tasks[0];
        for (int poll = 0; poll < 5; poll++)
        {
            task.Poll(recordsPerPoll);
            task.Core.Process(int.MaxValue);
        }

        await driver.CommitAllAsync();
        Assert.Equal(["tea 1:0", "tea 3:2", "tea 5:4"], await driver.TakeAsync());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_tombstone_has_the_time_of_its_partition_and_closes_no_window(bool isLive)
    {
        TopologyDriver driver = Drive(
            static app =>
            {
                RecordStream<string, string> input = Timed(app, "in");
                input.To("copies");
                Minutes(input).To("out");
            },
            Options
        );
        IEnumerable<string> input = Enumerable.Range(0, 601).Select(static second => $"in a {second} {Now}");
        await PlayAsync(driver, isLive, [$"in a ~ {Now}", .. input.Take(10), $"in a ~ {Now}", .. input.Skip(10)]);
        Assert.Equal(602, (await driver.ReadAsync<Windowed<string>, long>("out")).Sum(static final => final.Value));
        var tombstones = (await driver.ReadAsync<string, string>("copies")).Where(static each => !each.HasValue);
        Assert.Equal([At(0), At(9)], tombstones.Select(static each => each.Timestamp!.Value));
    }

    [Theory, InlineData(false, false), InlineData(true, false), InlineData(false, true), InlineData(true, true)]
    public async Task A_row_stays_for_the_records_that_were_written_before_its_tombstone(bool isLive, bool isDelayed)
    {
        TopologyDriver driver = Drive(
            app => Prices(app, isDelayed ? Timed(app, "orders").Repartition("r") : Timed(app, "orders")),
            Options
        );
        await driver.SendAsync("prices tea 1 501");
        await driver.RestartAsync();
        await PlayAsync(
            driver,
            isLive,
            ["orders tea 5 505", "prices tea ~ 510", "orders tea 15 515", "prices tea 20 520", "orders tea 25 525"]
        );
        Assert.Equal(["tea 5:1", "tea 15:", "tea 25:20"], await driver.TakeAsync());
    }

    [
        Theory,
        InlineData(false, 0),
        InlineData(true, 0),
        InlineData(false, 1),
        InlineData(true, 1),
        InlineData(false, 2),
        InlineData(true, 2)
    ]
    public async Task Payments_do_not_meet_the_first_row_of_a_block_list_that_comes_after_them(bool isLive, int path)
    {
        TopologyDriver driver = Drive(
            app =>
            {
                RecordStream<string, string> payments = app.Stream<string, string>("payments");
                RecordStream<string, string> delayed = path switch
                {
                    0 => payments,
                    1 => payments.Repartition("by-card"),
                    _ => payments.SelectAsync(static (payment, _) => Task.FromResult(payment), parallel: 32),
                };
                delayed.LeftJoin(app.Table<string, string>("blocked"), static (_, block) => block ?? "accepted").To("out");
            },
            Options
        );
        await PlayAsync(
            driver,
            isLive,
            [.. Enumerable.Range(0, 60).Select(static i => $"payments c x {i}"), "blocked c refused 60", "payments c x 61"]
        );
        Assert.Equal(Enumerable.Repeat("c accepted", 60).Append("c refused"), await driver.TakeAsync());
    }

    [Theory, InlineData(0, 0), InlineData(10, 0), InlineData(0, 7200), InlineData(10, 7200)]
    public async Task A_reading_that_is_an_hour_ahead_closes_no_window_however_late_it_is_processed(int wrong, int backlogSeconds)
    {
        TopologyDriver driver = Drive(static app => Minutes(Timed(app, "in")).To("out"), Options with { Start = At(0) });
        if (backlogSeconds > 0)
            driver.Stop();
        for (int second = 0; second <= 300; second++)
        {
            await driver.WriteAsync("in", "a", $"{second + (second == wrong ? 3600 : 0)}");
            await driver.AdvanceAsync(Seconds(1));
        }

        await driver.AdvanceAsync(Seconds(backlogSeconds));
        await driver.RestartAsync();
        Assert.Equal(Enumerable.Range(0, 5).Select(static i => $"a {60 * i}-{60 * (i + 1)} 60"), await driver.TakeWindowsAsync<long>());
        Assert.Equal([$"FutureTime in 'source in': in-0, offset {wrong}"], driver.Warnings);
    }

    [Fact]
    public async Task A_join_waits_for_a_source_within_its_allowed_lag_and_no_longer()
    {
        TopologyDriver driver = Drive(
            static app =>
                Timed(app.AllowLag("payments", Seconds(120)), "orders")
                    .LeftJoin(Timed(app, "payments"), Windowing.Within(Seconds(5), default), static (_, paid) => paid ?? "unpaid", "due")
                    .To("out"),
            Options with
            {
                Start = At(0),
            }
        );
        await driver.WriteAsync("orders", "a", "0");
        await driver.AdvanceAsync(Seconds(10));
        await driver.WriteAsync("orders", "b", "10");
        await driver.WriteAsync("orders", "c", "20");
        await driver.AdvanceAsync(Seconds(109));
        Assert.Equal("the allowed lag of payments-0", Assert.Single(driver.Watermarks).HeldBy);
        await driver.WriteAsync("payments", "a", "1");
        await driver.AdvanceAsync(Seconds(10.999));
        Assert.Equal(["a 1"], await driver.TakeAsync());
        await driver.AdvanceAsync(Seconds(0.001));
        Assert.Equal(["b unpaid"], await driver.TakeAsync());
        Assert.Equal("'join-streams due' of task 0_0 is at 1970-01-01 00:00:20Z", $"{Assert.Single(driver.Watermarks)}");
    }

    [Fact]
    public async Task A_join_waits_for_a_source_that_has_shown_a_lag_until_it_is_idle()
    {
        TopologyDriver driver = Drive(
            static app =>
                Timed(app.IdlePartitionsAfter(Seconds(300)), "orders")
                    .LeftJoin(Timed(app, "payments"), Windowing.Within(Seconds(5), default), static (_, paid) => paid ?? "unpaid", "due")
                    .To("out"),
            Options with
            {
                Start = At(0),
            }
        );
        for (int second = 0; second <= 300; second += 20)
        {
            await driver.WriteAsync("orders", $"k{second}", $"{second}");
            if (second >= 120)
                await driver.WriteAsync("payments", $"k{second - 120}", $"{second - 120}");
            await driver.AdvanceAsync(Seconds(20));
        }

        Assert.Equal(["k120 120", "k140 140", "k160 160", "k180 180"], (await driver.TakeAsync())[6..]);
        Assert.Equal("the time of payments-0", Assert.Single(driver.Watermarks).HeldBy);
        await driver.AdvanceAsync(Seconds(279));
        Assert.Empty(await driver.TakeAsync());
        await driver.AdvanceAsync(Seconds(1));
        Assert.Equal(Enumerable.Range(10, 5).Select(static i => $"k{20 * i} unpaid"), await driver.TakeAsync());
    }

    [Theory, InlineData(10, false), InlineData(15, true), InlineData(25, true), InlineData(120, true)]
    public async Task A_payment_whose_order_has_expired_or_was_sent_as_unpaid_is_reported_as_late(int lag, bool isLate)
    {
        TopologyDriver driver = Drive(static app =>
            Timed(app, "orders")
                .LeftJoin(Timed(app, "payments"), Windowing.Within(Seconds(10), default), static (_, paid) => paid ?? "unpaid", "due")
                .To("out")
        );
        await driver.SendAsync("orders a 100", $"orders b {100 + lag}", "payments a 100");
        Assert.Equal(isLate ? "a unpaid" : "a 100", (await driver.TakeAsync())[0]);
        Assert.Equal(isLate ? ["Late in 'join-streams due': payments-0, offset 0"] : [], driver.Warnings);
    }

    [Theory, InlineData(9, true), InlineData(11, false)]
    public async Task A_row_that_arrives_after_a_record_that_needed_it_is_reported(int rowTime, bool isLate)
    {
        TopologyDriver driver = Drive(static app => Prices(app, Timed(app, "orders")));
        await driver.SendAsync("orders tea 10", "prices rum 8", $"prices tea {rowTime}", $"prices tea {rowTime}");
        Assert.Equal(isLate ? ["prices-0, offset 1"] : [], driver.Warnings.Select(static warning => warning.Split(": ")[1]));
    }

    [Fact]
    public async Task A_late_record_that_is_out_of_order_in_its_own_partition_shows_no_lag()
    {
        TopologyDriver driver = Drive(
            static app => Minutes(Timed(app.IdlePartitionsAfter(Seconds(300)), "a").Merge(Timed(app, "b"))).To("out"),
            Options
        );
        await driver.SendAsync("b k 70 70", "b k 10 71", "a k 130 130");
        Assert.Equal(["k 60-120 1"], await driver.TakeWindowsAsync<long>());
    }

    [Fact]
    public async Task An_idle_operator_stays_behind_by_the_allowed_lag()
    {
        TopologyDriver driver = Drive(static app => Minutes(Timed(app.AllowLag("in", Seconds(120)), "in"), Seconds(5)).To("out"));
        await driver.SendAsync("in a 10");
        await driver.AdvanceAsync(Seconds(169));
        Assert.Empty(await driver.TakeWindowsAsync<long>());
        await driver.AdvanceAsync(Seconds(1));
        Assert.Equal(["a 0-60 1"], await driver.TakeWindowsAsync<long>());
    }

    [Theory, InlineData(null, false, ""), InlineData(0, false, "b 0-60 1"), InlineData(30, false, "b 0-60 1"), InlineData(31, false, "")]
    [InlineData(null, true, "b 0-60 1")]
    public async Task The_windows_of_a_quiet_partition_close_with_the_others_if_its_lag_is_known(int? lag, bool repartitions, string closed)
    {
        TopologyDriver driver = Drive(
            app =>
            {
                RecordStream<string, string> input = Timed(lag is null ? app : app.AllowLag("in", Seconds(lag.Value)), "in");
                Minutes(repartitions ? input.Repartition("r") : input).To("out");
            },
            new() { Partitions = 2 }
        );
        string other = Enumerable
            .Range(0, 9)
            .Select(static i => $"k{i}")
            .First(static key => Murmur2.Partition(Encoding.UTF8.GetBytes(key), 2) != Murmur2.Partition("b"u8, 2));
        await driver.WriteAsync("in", "b", "10");
        await driver.WriteAsync("in", other, "90");
        await driver.AdvanceAsync(Seconds(3600));
        Assert.Equal(closed, string.Concat(await driver.TakeWindowsAsync<long>()));
    }

    [Fact]
    public void The_lag_of_a_topic_that_is_not_read_is_refused() =>
        Assert.Contains(
            "'order'",
            Assert.Throws<TopologyException>(static () => Build(static app => Timed(app.AllowLag("order", Seconds(1)), "orders"))).Message,
            StringComparison.Ordinal
        );

    private static DateTimeOffset TimeOf(string value) => At(double.Parse(value, CultureInfo.InvariantCulture));

    private static RecordStream<string, string> Timed(TopologyBuilder app, string topic) => app.Stream<string, string>(topic, TimeOf);

    private static void Prices(TopologyBuilder app, RecordStream<string, string> orders) =>
        orders.LeftJoin(app.Table<string, string>("prices", time: TimeOf), static (order, price) => $"{order}:{price}").To("out");

    private static RecordStream<Windowed<string>, long> Minutes(RecordStream<string, string> input, TimeSpan? idle = null) =>
        input.GroupByKey().Window(Windowing.Tumbling(Seconds(60), default)).Count("n").WhenClosed(idle);

    private static async Task PlayAsync(TopologyDriver driver, bool isLive, string[] records)
    {
        if (!isLive)
            driver.Stop();
        await driver.SendAsync(records);
        await driver.RestartAsync();
    }
}

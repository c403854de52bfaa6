using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.Serialization;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>
/// Runs the examples of README.md, operators.md and testing.md in docs/dotnet/streams. Moldau.House.Tests checks that these pages show
/// this code.
/// </summary>
public sealed class ManualTests
{
    private readonly TopologyBuilder app = new("shop", ShopJson.Serdes);

    [Fact]
    public async Task The_shop_finds_fraud_and_sums_revenue()
    {
        // <shop>
        var customers = app.Table<string, Customer>("customers");
        var sales = app.Stream<string, Order>("orders", time: order => order.Placed)
            .Where(order => order.Total > 0)
            .KeyBy(order => order.CustomerId, name: "by-customer")
            .Join(customers, (order, customer) => new Sale(order.Total, customer.Region));

        sales
            .SelectAsync((Sale sale, IFraudCheck fraud, CancellationToken stop) => fraud.ScoreAsync(sale, stop), parallel: 32)
            .Where(score => score.Risk > 0.9)
            .To("suspicious");

        sales
            .GroupBy(sale => sale.Region, name: "by-region")
            .Window(Windowing.Tumbling(TimeSpan.FromMinutes(5), grace: TimeSpan.FromSeconds(30)))
            .Aggregate("revenue", 0m, (sum, sale) => sum + sale.Total)
            .WhenClosed(idle: TimeSpan.FromMinutes(1))
            .To("revenue");
        // </shop>

        // <driver>
        var noon = new DateTimeOffset(2026, 5, 4, 12, 0, 0, TimeSpan.Zero);
        var services = new ServiceCollection().AddSingleton<IFraudCheck, FraudCheck>().BuildServiceProvider();
        var driver = new TopologyDriver(app.Build(), new() { Partitions = 3, Services = services });
        await driver.WriteAsync("customers", "ada", new Customer("north"));
        await driver.WriteAsync("orders", "1", new Order("ada", 30, noon));
        await driver.RestartAsync();
        await driver.WriteAsync("orders", "2", new Order("ada", 5000, noon.AddMinutes(1)));
        await driver.AdvanceAsync(TimeSpan.FromMinutes(5));

        var revenue = Assert.Single(await driver.ReadAsync<Windowed<string>, decimal>("revenue"));
        Assert.Equal(new Windowed<string>("north", noon, noon.AddMinutes(5)), revenue.Key);
        Assert.Equal(5030, revenue.Value);
        Assert.Single(await driver.ReadAsync<string, Score>("suspicious"));
        // </driver>
    }

    [Fact]
    public async Task A_store_with_a_version_has_topics_of_its_own_and_keeps_its_name_for_queries()
    {
        app.Version("counts", 2).Version("by-word", 2);
        app.Stream<string, string>("lines").GroupBy(word => word, "by-word").Count("counts");
        TopologyDriver driver = await RunAsync("lines a be");
        Assert.Equal(["be 1"], await driver.TakeAsync<long>("shop-counts-v2-changelog"));
        Assert.Equal(1, driver.ReadStore<string, long>("counts")["be"]);
    }

    [Fact]
    public async Task A_repartition_with_a_version_of_its_store_counts_a_key_of_any_partition()
    {
        app.Version("counts", 2).Stream<string, string>("clicks").Repartition("by-user").GroupByKey().Count("counts");
        var driver = new TopologyDriver(app.Build(), new() { Partitions = 2 });
        for (int partition = 0; partition < 2; partition++)
            await driver.WriteAsync(new("clicks", "ada"u8.ToArray(), "home"u8.ToArray()) { Partition = partition });
        Assert.Equal(2, driver.ReadStore<string, long>("counts")["ada"]);
    }

    [Fact]
    public async Task A_periodic_timer_reports_each_key()
    {
        // <periodic>
        app.Stream<string, string>("clicks")
            .Process<long, long>(
                "clicks-per-user",
                onRecord: (page, context) => context.State++,
                every: TimeSpan.FromMinutes(1),
                clock: TimerKind.WallTime,
                onInterval: context =>
                {
                    foreach ((string user, long clicks) in context.ReadStates())
                        context.Emit(user, clicks);
                }
            )
            .To("reports");
        // </periodic>
        TopologyDriver driver = await RunAsync("clicks ada home", "clicks ada cart", "clicks bob home");
        await driver.AdvanceAsync(TimeSpan.FromSeconds(90));
        Assert.Equal(["ada 2", "bob 1"], await driver.TakeAsync<long>("reports"));
    }

    [Fact]
    public async Task Where_Select_and_SelectMany_work_on_values()
    {
        // <stateless>
        app.Stream<string, string>("lines")
            .Where(line => !line.StartsWith('#'))
            .SelectMany(line => line.Split(','))
            .Select((key, word) => $"{key}:{word.ToUpperInvariant()}")
            .To("words");
        // </stateless>
        TopologyDriver driver = await RunAsync("lines a x,y 7", "lines b #no", "lines c ~");
        var words = await driver.ReadAsync<string, string>("words");
        Assert.Equal([("a:X", At(7)), ("a:Y", At(7))], words.Select(word => (word.Value, word.Timestamp!.Value)));
    }

    [Fact]
    public async Task Tombstones_get_a_value_and_Peek_sees_it()
    {
        // <tombstones>
        int deletions = 0;
        app.Stream<string, string>("profiles")
            .ReplaceTombstones(user => "deleted")
            .Peek((user, profile) => Interlocked.Add(ref deletions, profile == "deleted" ? 1 : 0))
            .To("audit");
        // </tombstones>
        TopologyDriver driver = await RunAsync("profiles a new", "profiles a ~");
        Assert.Equal(["a new", "a deleted"], await driver.TakeAsync("audit"));
        Assert.Equal(1, deletions);
    }

    [Fact]
    public async Task A_record_chooses_its_topic_and_fails_for_one_that_it_cannot_have()
    {
        app.DeadLetters("failed");
        // <routing>
        app.Stream<string, string>("events").To((tenant, _) => $"events.{tenant}", tombstones: tenant => $"events.{tenant}");
        // </routing>
        app.Table<string, string>("routes").ToStream().To(topic => topic);
        TopologyDriver driver = await RunAsync("events a 1", "events b 2", "events a ~", "events a/b 3");
        await driver.SendAsync("routes x shop-routes-changelog", "routes y out", "routes y ~");
        Assert.Equal(["a 1", "a ~"], await driver.TakeAsync("events.a"));
        Assert.Equal(["b 2"], await driver.TakeAsync("events.b"));
        Assert.Equal(["y out"], await driver.TakeAsync());
        Assert.Equal(["a/b 3", "x shop-routes-changelog"], await driver.TakeAsync("failed"));
        Assert.StartsWith("NullKeyOrValue", driver.Warnings[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Branch_splits_and_Merge_unites()
    {
        // <branch>
        var (urgent, others) = app.Stream<string, string>("mails").Branch(mail => mail.EndsWith('!'));
        urgent.Merge(app.Stream<string, string>("calls")).To("now");
        others.To("later");
        // </branch>
        TopologyDriver driver = await RunAsync("mails a help!", "calls b ring", "mails c hello", "mails d ~");
        Assert.Equal(["a help!", "b ring"], await driver.TakeAsync("now"));
        Assert.Equal(["c hello", "d ~"], await driver.TakeAsync("later"));
    }

    [Fact]
    public async Task KeyBy_and_Repartition_bring_a_key_to_one_partition()
    {
        // <keys>
        app.Stream<string, Order>("orders")
            .KeyBy(order => order.CustomerId)
            .Select(order => order.Total)
            .Repartition("totals-by-customer", partitions: 6)
            .ToTable("last-total");
        // </keys>
        var driver = new TopologyDriver(app.Build(), new() { Partitions = 2 });
        for (int number = 1; number <= 5; number++)
            await driver.WriteAsync("orders", $"{number}", new Order("ada", number));
        Assert.Equal([new("ada", 5)], driver.ReadStore<string, decimal>("last-total"));
        Assert.Equal(6, driver.Application.PartitionCount("shop-last-total-changelog"));
    }

    [Fact]
    public async Task SelectAsync_takes_a_service()
    {
        // <async>
        app.Stream<string, Sale>("sales")
            .SelectAsync(async (Sale sale, IFraudCheck fraud, CancellationToken stop) => await fraud.ScoreAsync(sale, stop), parallel: 32)
            .To("scores");
        // </async>
        var services = new ServiceCollection().AddSingleton<IFraudCheck, FraudCheck>().BuildServiceProvider();
        var driver = new TopologyDriver(app.Build(), new() { Services = services });
        await driver.WriteAsync("sales", "a", new Sale(2000, "north"));
        Assert.Equal(["a Score { Risk = 1 }"], await driver.TakeAsync<Score>("scores"));
    }

    [Fact]
    public async Task Calls_have_a_failure_policy()
    {
        app.DeadLetters("failed");
        // <policy>
        app.Stream<string, string>("prices")
            .SelectAsync((product, price, stop) => ConvertAsync(product, price, stop), parallel: 8)
            .OnFailure(calls => calls.TimeLimit(TimeSpan.FromSeconds(5)).PauseOn<TimeoutException>().SkipRetriesOn<FormatException>())
            .To("converted");
        // </policy>
        TopologyDriver driver = await RunAsync("prices tea 2", "prices gold priceless");
        Assert.Equal(["tea tea:50"], await driver.TakeAsync("converted"));
        Assert.Equal(["gold priceless"], await driver.TakeAsync("failed"));

        static Task<string> ConvertAsync(string product, string price, CancellationToken stop) =>
            Task.FromResult($"{product}:{25 * int.Parse(price)}");
    }

    [Fact]
    public async Task Headers_are_set_for_the_operators_after_the_step()
    {
        // <headers>
        var mails = app.Stream<string, string>("mails");
        mails.WithHeader("length", (sender, mail) => $"{mail.Length}").To("measured");
        // </headers>
        mails.To("plain");
        TopologyDriver driver = await RunAsync("mails a hello");
        var header = Assert.Single(Assert.Single(driver.Application.Topics.Of("measured")).Headers.ToArray());
        Assert.Equal(("length", "5"), (header.KeyText, System.Text.Encoding.UTF8.GetString(header.Value.Span)));
        Assert.Equal(0, Assert.Single(driver.Application.Topics.Of("plain")).Headers.Count);
    }

    [Fact]
    public async Task A_backlog_is_processed_in_batches()
    {
        app.Stream<string, string>("clicks").GroupByKey().Count("n").ToStream().To("counts");
        // <backlog>
        var driver = new TopologyDriver(app.Build(), TopologyDriverOptions.LikeAnInstance);
        driver.Stop();
        for (int i = 0; i < 100; i++)
            await driver.WriteAsync("clicks", "ada", "home");
        await driver.RestartAsync();
        Assert.Equal(100, Assert.Single(await driver.ReadAsync<string, long>("counts")).Value);
        // </backlog>
    }

    [Fact]
    public async Task Aggregates_count_combine_and_accumulate()
    {
        // <aggregates>
        var byWord = app.Stream<string, string>("lines").SelectMany(line => line.Split(',')).GroupBy(word => word[..1], name: "by-letter");
        byWord.Count("counts").ToStream().To("word-counts");
        byWord.Aggregate("longest", (longest, word) => word.Length > longest.Length ? word : longest);
        byWord.Aggregate("lists", new List<string>(), (words, word) => [.. words, word]);
        // </aggregates>
        TopologyDriver driver = await RunAsync("lines ~ an,be,ant,at");
        Assert.Equal(["a 1", "b 1", "a 2", "a 3"], await driver.TakeAsync<long>("word-counts"));
        Assert.Equal("ant", driver.ReadStore<string, string>("longest")["a"]);
        Assert.Equal(["an", "ant", "at"], driver.ReadStore<string, List<string>>("lists")["a"]);
    }

    [Fact]
    public async Task A_filtered_table_deletes_rows_that_no_longer_match()
    {
        // <tables>
        app.Table<string, string>("addresses")
            .Where(address => address.EndsWith("Prague", StringComparison.Ordinal))
            .Select(address => address.Split(',')[0])
            .Materialize("streets")
            .ToStream()
            .To("streets-of-prague");
        // </tables>
        TopologyDriver driver = await RunAsync(
            "addresses a Main,Prague",
            "addresses b High,Brno",
            "addresses c Old,Prague",
            "addresses a Low,Brno"
        );
        Assert.Equal(["a Main", "c Old", "a ~"], await driver.TakeAsync("streets-of-prague"));
        Assert.Equal([new("c", "Old")], driver.ReadStore<string, string>("streets"));
    }

    [Fact]
    public async Task A_regrouped_table_subtracts_old_rows()
    {
        // <regroup>
        var byCustomer = app.Table<string, Order>("open-orders").GroupBy(order => order.CustomerId, name: "by-customer");
        byCustomer.Count("open-count");
        byCustomer.Aggregate("open-total", 0m, add: (sum, order) => sum + order.Total, subtract: (sum, order) => sum - order.Total);
        // </regroup>
        var driver = new TopologyDriver(app.Build());
        await driver.WriteAsync("open-orders", "1", new Order("ada", 10));
        await driver.WriteAsync("open-orders", "2", new Order("ada", 5));
        await driver.WriteAsync("open-orders", "1", new Order("bob", 11));
        await driver.WriteAsync("open-orders", "1", new Order("bob", 12));
        await driver.DeleteAsync("open-orders", "2");
        Assert.Equal([new("ada", 0), new("bob", 1)], driver.ReadStore<string, long>("open-count"));
        Assert.Equal([new("ada", 0), new("bob", 12)], driver.ReadStore<string, decimal>("open-total"));
    }

    [Fact]
    public async Task Tumbling_windows_give_final_results_and_late_records()
    {
        // <tumbling>
        var minutes = app.Stream<string, string>("clicks")
            .GroupByKey()
            .Window(Windowing.Tumbling(TimeSpan.FromMinutes(1), grace: TimeSpan.FromSeconds(10)));
        var counts = minutes.Count("per-minute");
        counts.ToStream().To("running-counts");
        counts.WhenClosed().To("final-counts");
        minutes.LateRecords().To("late-clicks");
        // </tumbling>
        TopologyDriver driver = await RunAsync("clicks a x 5", "clicks a x 69.999", "clicks a x 59", "clicks b x 70", "clicks a late 59");
        Assert.Equal(["a 0-60 1", "a 60-120 1", "a 0-60 2", "b 60-120 1"], await driver.TakeWindowsAsync<long>("running-counts"));
        Assert.Equal(["a 0-60 2"], await driver.TakeWindowsAsync<long>("final-counts"));
        Assert.Equal(["a late"], await driver.TakeAsync("late-clicks"));
        Assert.Equal(["Late in 'aggregate per-minute': clicks-0, offset 4"], driver.Warnings);
    }

    [Fact]
    public async Task Hopping_windows_overlap_and_stay_for_queries()
    {
        // <hopping>
        var windows = Windowing.Hopping(TimeSpan.FromMinutes(10), advance: TimeSpan.FromMinutes(5), grace: TimeSpan.Zero);
        app.Stream<string, string>("clicks").GroupByKey().Window(windows.KeepFor(TimeSpan.FromDays(1))).Count("recent");
        // </hopping>
        TopologyDriver driver = await RunAsync("clicks a x 400", "clicks a x 700", "clicks b x 80000");
        Assert.Equal(
            [(At(0), 1), (At(300), 2), (At(600), 1)],
            driver.ReadWindows<string, long>("recent", "a").Select(window => (window.Key.Start, window.Value))
        );
        await driver.SendAsync("clicks b x 200000");
        Assert.Empty(driver.ReadWindows<string, long>("recent", "a"));
    }

    [Fact]
    public async Task Sliding_windows_find_records_that_are_close()
    {
        // <sliding>
        app.Stream<string, string>("failed-logins")
            .GroupByKey()
            .Window(Windowing.Sliding(TimeSpan.FromSeconds(10), grace: TimeSpan.Zero))
            .Count("attempts")
            .WhenClosed()
            .Where(count => count >= 3)
            .To("attacks");
        // </sliding>
        TopologyDriver driver = await RunAsync(
            "failed-logins a x 18",
            "failed-logins a x 21",
            "failed-logins a x 28",
            "failed-logins a x 99"
        );
        Assert.Equal(["a 18-28 3"], await driver.TakeWindowsAsync<long>("attacks"));
    }

    [Fact]
    public async Task A_record_between_two_sessions_merges_them()
    {
        // <sessions>
        app.Stream<string, string>("pages")
            .GroupByKey()
            .Window(Windowing.Session(gap: TimeSpan.FromSeconds(30), grace: TimeSpan.FromMinutes(1)))
            .Aggregate("visits", "", add: (path, page) => path + page, merge: (first, second) => first + second)
            .WhenClosed()
            .To("visits");
        // </sessions>
        TopologyDriver driver = await RunAsync("pages a /1 0", "pages a /3 60", "pages a /2 30", "pages b /9 150");
        Assert.Empty(await driver.TakeWindowsAsync<string>("visits"));
        Assert.Equal([new(new("a", At(0), At(60)), "/1/3/2")], driver.ReadWindows<string, string>("visits", "a"));
        await driver.SendAsync("pages b /9 150.001");
        Assert.Equal(["a 0-60 /1/3/2"], await driver.TakeWindowsAsync<string>("visits"));
    }

    [Fact]
    public async Task A_stream_joins_the_current_row_of_a_table()
    {
        // <lookup>
        var names = app.Table<string, string>("names");
        var clicks = app.Stream<string, string>("clicks");
        clicks.Join(names, (page, name) => $"{name}:{page}").To("known");
        clicks.LeftJoin(names, (page, name) => $"{name ?? "guest"}:{page}").To("all");
        // </lookup>
        TopologyDriver driver = await RunAsync("clicks a /1", "names a Ada", "clicks a /2", "names a ~", "clicks a /3");
        Assert.Equal(["a Ada:/2"], await driver.TakeAsync("known"));
        Assert.Equal(["a guest:/1", "a Ada:/2", "a guest:/3"], await driver.TakeAsync("all"));
    }

    [Fact]
    public async Task A_stream_joins_a_global_table_by_any_key()
    {
        // <global>
        var countries = app.GlobalTable<string, string>("countries");
        app.Stream<string, string>("phones").Join(countries, phone => phone[..3], (phone, country) => country).To("origins");
        // </global>
        var driver = new TopologyDriver(app.Build(), new() { Partitions = 4 });
        await driver.SendAsync("countries 420 Czechia", "phones a 420123", "phones b 999123", "phones ~ 420456");
        Assert.Equal(["a Czechia", "~ Czechia"], await driver.TakeAsync("origins"));
    }

    [Fact]
    public async Task Tables_join_by_key()
    {
        // <table-join>
        var names = app.Table<string, string>("names");
        var mails = app.Table<string, string>("mails");
        names.Join(mails, (name, mail) => $"{name}<{mail}>").ToStream().To("complete");
        names.LeftJoin(mails, (name, mail) => $"{name}<{mail}>").ToStream().To("named");
        names.OuterJoin(mails, (name, mail) => $"{name}<{mail}>").ToStream().To("any");
        // </table-join>
        TopologyDriver driver = await RunAsync("names a Ada", "mails a m", "names a ~");
        Assert.Equal(["a Ada<m>", "a ~"], await driver.TakeAsync("complete"));
        Assert.Equal(["a Ada<>", "a Ada<m>", "a ~"], await driver.TakeAsync("named"));
        Assert.Equal(["a Ada<>", "a Ada<m>", "a <m>"], await driver.TakeAsync("any"));
    }

    [Fact]
    public async Task Tables_join_by_a_foreign_key()
    {
        // <foreign>
        var customers = app.Table<string, Customer>("customers");
        app.Table<string, Order>("orders")
            .Join(customers, order => order.CustomerId, (order, customer) => new Sale(order.Total, customer.Region), name: "sales")
            .ToStream()
            .To("sales");
        // </foreign>
        var driver = new TopologyDriver(
            app.Build(),
            new()
            {
                Partitions = 3,
                TopicPartitions = new Dictionary<string, int> { ["orders"] = 5 },
            }
        );
        await driver.WriteAsync("orders", "1", new Order("ada", 10));
        await driver.WriteAsync("customers", "ada", new Customer("north"));
        await driver.WriteAsync("customers", "ada", new Customer("south"));
        await driver.DeleteAsync("customers", "ada");
        Assert.Equal(["north", "south", null], (await driver.ReadAsync<string, Sale>("sales")).Select(sale => sale.ValueOrDefault?.Region));
    }

    [Fact]
    public async Task Streams_join_in_a_window()
    {
        // <stream-join>
        var orders = app.Stream<string, string>("orders");
        var payments = app.Stream<string, string>("payments");
        var close = Windowing.Within(TimeSpan.FromSeconds(10), grace: TimeSpan.Zero);
        var withinAnHour = Windowing.Between(before: TimeSpan.Zero, after: TimeSpan.FromHours(1), grace: TimeSpan.FromMinutes(1));
        orders.Join(payments, close, (order, payment) => $"{order}+{payment}", name: "quick").To("paid-at-once");
        orders
            .LeftJoin(payments, withinAnHour, (order, payment) => payment ?? "unpaid", name: "due", idle: TimeSpan.FromMinutes(5))
            .To("states");
        orders.OuterJoin(payments, close, (order, payment) => $"{order}+{payment}", name: "audit").To("audit");
        // </stream-join>
        TopologyDriver driver = await RunAsync("orders a o1 0", "payments a p1 10", "payments c p3 11", "orders b o2 30");
        await driver.AdvanceAsync(TimeSpan.FromHours(2));
        Assert.Equal(["a o1+p1"], await driver.TakeAsync("paid-at-once"));
        Assert.Equal(["a p1", "b unpaid"], await driver.TakeAsync("states"));
        Assert.Equal(["a o1+p1", "c +p3"], await driver.TakeAsync("audit"));
    }

    [Fact]
    public async Task A_processor_has_state_and_timers()
    {
        // <process>
        app.Stream<string, string>("heartbeats")
            .Process<DateTimeOffset, string>(
                "deadlines",
                onRecord: (heartbeat, context) =>
                {
                    if (context.HasState)
                        context.CancelTimer(context.State);
                    context.State = context.Time.AddSeconds(30);
                    context.SetTimer(context.State);
                },
                onTimer: context =>
                {
                    context.RemoveState();
                    context.Emit("silent");
                },
                idle: TimeSpan.FromSeconds(10)
            )
            .To("alarms");
        // </process>
        TopologyDriver driver = await RunAsync("heartbeats a x 0", "heartbeats b x 0", "heartbeats a x 30");
        Assert.Equal(["b silent"], await driver.TakeAsync("alarms"));
        await driver.RestartAsync();
        await driver.SendAsync("heartbeats a x 61");
        Assert.Equal(["a silent"], await driver.TakeAsync("alarms"));
        await driver.AdvanceAsync(Seconds(30));
        Assert.Equal(["a silent"], await driver.TakeAsync("alarms"));
        Assert.Empty(driver.ReadStore<string, DateTimeOffset>("deadlines"));
    }

    [Fact]
    public async Task Records_that_fail_become_dead_letters()
    {
        // <dead-letters>
        app.DeadLetters("shop.failed");
        app.Stream<string, Order>("orders").Select(order => 100 / order.Total).To("ratios");
        // </dead-letters>
        TopologyDriver driver = await RunAsync("orders a {", """orders b {"Total":0}""", """orders c {"Total":50}""");
        Assert.Equal(["c 2"], await driver.TakeAsync<decimal>("ratios"));
        var failed = await driver.ReadAsync<string, string>("shop.failed");
        Assert.Equal(["{", """{"Total":0}"""], failed.Select(record => record.Value));
        var headers = failed[1]
            .Headers.ToArray()
            .ToDictionary(header => header.KeyText, header => Serdes.String.Deserialize(header.Value.Memory, default));
        Assert.Equal(
            ("orders", "1", "shop", "select-1"),
            (headers["__dlq.errors.topic"], headers["__dlq.errors.offset"], headers["__dlq.errors.group"], headers["__dlq.errors.operator"])
        );
        Assert.StartsWith("System.DivideByZeroException", headers["__dlq.errors.message"]);
    }

    private async Task<TopologyDriver> RunAsync(params string[] records)
    {
        var driver = new TopologyDriver(app.Build());
        await driver.SendAsync(records);
        return driver;
    }
}

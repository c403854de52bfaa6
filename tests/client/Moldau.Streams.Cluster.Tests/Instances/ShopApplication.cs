using System.Globalization;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>An order is written as "product amount". Its amount is also its number.</summary>
internal sealed record Order(string Customer, string Product, int Amount, long TimeMs)
{
    public static Order Of(string text, string customer = "", long timeMs = 0) =>
        new(customer, text.Split(' ')[0], int.Parse(text.Split(' ')[1], CultureInfo.InvariantCulture), timeMs);
}

/// <summary>
/// The application of the seeds, whose results do not depend on timing. Streams are written to <c>events</c>, and tables to <c>rows</c>, with
/// their name before the key. <see cref="ShopModel"/> has the same names.
/// </summary>
internal static class ShopApplication
{
    public const int WindowMs = 10_000,
        NearMs = 2000,
        RemindersPerOrder = 4;

    /// <summary>The product of the orders that close the windows of all others.</summary>
    public const string Last = "last";

    private static readonly TimeSpan Near = TimeSpan.FromMilliseconds(NearMs);
    private static readonly TimeWindows Tumbling = Windowing.Tumbling(TimeSpan.FromMilliseconds(WindowMs), TimeSpan.Zero);

    public static void Build(TopologyBuilder app, Func<TimeProvider> time, Flaw flaw)
    {
        RecordStream<string, string> orders = app.Stream<string, string>("orders"),
            called = orders.SelectAsync(DelayAsync, parallel: 4);
        called.Join(app.GlobalTable<string, string>("regions"), static (customer, _) => customer, Pair).Write("sales");
        GroupedStream<string, string> byProduct = orders.GroupBy(static order => Order.Of(order).Product, "by-product");
        AddTables(app, byProduct);
        AddJoins(app, orders);
        AddWindows(called.GroupByKey(), byProduct);
        AddTimers(called, flaw);

        async Task<string> DelayAsync(string order, CancellationToken stop)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(Order.Of(order).Amount % 7 * 20), time(), stop);
            return order;
        }
    }

    private static void AddTables(TopologyBuilder app, GroupedStream<string, string> byProduct)
    {
        Table<string, long> revenue = byProduct.Aggregate("revenue", 0L, static (sum, order) => sum + Order.Of(order).Amount);
        Table<string, string> prices = app.Table<string, string>("prices");
        revenue.OuterJoin(prices, static (sum, price) => $"{sum}+{price}").Write("revenue");
        revenue.GroupBy(static sum => $"{sum % 2}", "by-parity").Count("parities").Where(static count => count != 0).Write("parities");
        app.Table<string, string>("shelves").Join(prices, static product => product, Pair, "priced").Write("priced");
    }

    private static void AddJoins(TopologyBuilder app, RecordStream<string, string> orders)
    {
        orders.LeftJoin(app.Table<string, string>("names"), Pair).Write("named");
        JoinWindow all = Windowing.Within(TimeSpan.FromHours(1), TimeSpan.Zero);
        orders.Join(app.Stream<string, string>("payments"), all, Pair, "paid").Write("paid");

        // Both sides come from one topic. With two, a broker that is away would decide which record is late for its partner.
        var (even, odd) = orders.Branch(static order => Order.Of(order).Amount % 2 == 0);
        even.OuterJoin(odd, Windowing.Within(Near, TimeSpan.Zero), Pair, "near")
            .Where(static pair => !pair.Contains(Last, StringComparison.Ordinal))
            .Write("near");
    }

    private static void AddWindows(GroupedStream<string, string> byCustomer, GroupedStream<string, string> byProduct)
    {
        Finals(byCustomer.Window(Tumbling).Count("visits").WhenClosed()).Write("visits");
        Finals(byCustomer.Window(Windowing.Session(Near, TimeSpan.FromSeconds(1))).Count("sessions").WhenClosed()).Write("sessions");

        // Behind a repartition topic timing decides which records are late, so the model is told.
        WindowedStream<string, string> demand = byProduct.Window(Tumbling);
        Finals(demand.Count("demand").WhenClosed(idle: TimeSpan.FromSeconds(3))).Write("demand");
        demand.LateRecords().To("late");

        static RecordStream<string, string> Finals(RecordStream<Windowed<string>, long> counts) =>
            counts
                .Select(static (window, count) => $"{count} from {window.Start.ToUnixTimeMilliseconds()}")
                .KeyBy(static (window, _) => window.Key);
    }

    private static void AddTimers(RecordStream<string, string> orders, Flaw flaw)
    {
        Dictionary<string, long> inMemory = [];
        orders.Process<long, string>("reminders", OnOrder, OnTimer).Write("reminders");

        void OnOrder(string order, ProcessorContext<string, long, string> context)
        {
            if (Order.Of(order).Product == Last)
                return;
            context.State =
                flaw == Flaw.StateInMemory ? inMemory[context.Key] = inMemory.GetValueOrDefault(context.Key) + 1 : context.State + 1;
            for (int i = 1; i <= RemindersPerOrder; i++)
                context.SetTimer(context.Time + Near + TimeSpan.FromMilliseconds(i));
            context.SetTimer(context.Time.AddMilliseconds(WindowMs), TimerKind.WallTime);
        }

        static void OnTimer(ProcessorContext<string, long, string> context) =>
            context.Emit($"{(context.Timer == TimerKind.WallTime ? "wall" : context.State)} at {context.Time.ToUnixTimeMilliseconds()}");
    }

    private static string Pair(string? left, string? right) => $"{left}+{right}";

    private static void Write(this RecordStream<string, string> stream, string name) =>
        stream.KeyBy((key, _) => $"{name} {key}").To("events");

    private static void Write<T>(this Table<string, T> table, string name) =>
        table.ToStream().Select(static value => $"{value}").ReplaceTombstones(static _ => "").KeyBy((key, _) => $"{name} {key}").To("rows");
}

/// <summary>A fault that is planted, and that the seeds have to find.</summary>
public enum Flaw
{
    None,
    NoTransactions,
    StateInMemory,

    /// <summary>A store is restored with a record that no transaction has written.</summary>
    ForeignChangelogRecord,
}

using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.ShopApplication;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Computes the results of <see cref="ShopApplication"/> with plain LINQ over its whole input.</summary>
internal sealed class ShopModel(IReadOnlyDictionary<string, IReadOnlyList<TestRecord>> topics)
{
    public static readonly string[] Topics = ["orders", "payments", "prices", "shelves", "late", "events", "rows"];

    private readonly Order[] orders =
    [
        .. topics["orders"].Select(static each => Order.Of(each.Value!, each.Key!, each.Timestamp.ToUnixTimeMilliseconds())),
    ];

    private Order[] Regular => Array.FindAll(orders, static order => order.Product != Last);

    public string[] Expected() => Scenes.Sorted([.. Tables(), .. Joins(), .. Finals(), .. Reminders()]);

    /// <summary>Returns all records of streams and the last one for each key of tables, without the open windows of the last orders.</summary>
    public string[] Actual()
    {
        long closedMs = orders.Where(static order => order.Product == Last).Min(static order => order.TimeMs) / WindowMs * WindowMs;
        return Scenes.Sorted([
            .. topics["events"]
                .Where(each => each.Value!.Split(" from ") is not [_, var start] || long.Parse(start) < closedMs)
                .Select(static each => $"{each.Key}={each.Value}"),
            .. Latest("rows").Select(static row => $"{row.Key}={row.Value}"),
        ]);
    }

    private static string Text(Order order) => $"{order.Product} {order.Amount}";

    private static IEnumerable<string> Tumble(string name, IEnumerable<Order> some, Func<Order, string> key) =>
        some.CountBy(order => (Key: key(order), StartMs: order.TimeMs / WindowMs * WindowMs))
            .Select(each => $"{name} {each.Key.Key}={each.Value} from {each.Key.StartMs}");

    private Dictionary<string, string> Latest(string topic) =>
        topics[topic]
            .GroupBy(static each => each.Key!, static (_, changes) => changes.Last())
            .Where(static each => !string.IsNullOrEmpty(each.Value))
            .ToDictionary(static each => each.Key!, static each => each.Value!);

    private IEnumerable<string> Tables()
    {
        var revenue = orders.AggregateBy(static order => order.Product, 0L, static (sum, order) => sum + order.Amount).ToDictionary();
        Dictionary<string, string> prices = Latest("prices");
        return
        [
            .. revenue
                .Keys.Union(prices.Keys)
                .Select(key => $"revenue {key}={revenue.GetValueOrDefault(key)}+{prices.GetValueOrDefault(key)}"),
            .. revenue.Values.CountBy(static sum => sum % 2).Select(static each => $"parities {each.Key}={each.Value}"),
            .. from shelf in Latest("shelves")
            join price in prices on shelf.Value equals price.Key
            select $"priced {shelf.Key}={shelf.Value}+{price.Value}",
        ];
    }

    private IEnumerable<string> Joins()
    {
        var near = (
            from even in Regular
            join odd in Regular on even.Customer equals odd.Customer
            where even.Amount % 2 == 0 && odd.Amount % 2 == 1 && Math.Abs(even.TimeMs - odd.TimeMs) <= NearMs
            select (even, odd)
        ).ToList();
        return
        [
            .. orders.Select(static order => $"sales {order.Customer}={Text(order)}+near-{order.Customer}"),
            .. orders.Select(static order => $"named {order.Customer}={Text(order)}+dear-{order.Customer}"),
            .. from order in orders
            join payment in topics["payments"] on order.Customer equals payment.Key
            select $"paid {order.Customer}={Text(order)}+{payment.Value}",
            .. near.Select(static pair => $"near {pair.even.Customer}={Text(pair.even)}+{Text(pair.odd)}"),
            .. Regular
                .Except(near.SelectMany(static pair => new[] { pair.even, pair.odd }))
                .Select(static order => $"near {order.Customer}={(order.Amount % 2 == 0 ? $"{Text(order)}+" : $"+{Text(order)}")}"),
        ];
    }

    private IEnumerable<string> Finals() =>
        [
            .. Tumble("visits", Regular, static order => order.Customer),
            .. Tumble("demand", Regular.ExceptBy(topics["late"].Select(static each => each.Value), Text), static order => order.Product),
            .. from times in Regular.GroupBy(static order => order.Customer, static order => order.TimeMs)
            from start in times.Distinct()
            where !times.Any(time => time < start && time >= start - NearMs)
            let end = times.Order().Aggregate(start, static (last, time) => time > last && time <= last + NearMs ? time : last)
            select $"sessions {times.Key}={times.Count(time => time >= start && time <= end)} from {start}",
        ];

    private IEnumerable<string> Reminders() =>
        [
            .. Regular.Select(static order => $"reminders {order.Customer}=wall at {order.TimeMs + WindowMs}").Distinct(),
            .. from times in Regular.GroupBy(static order => order.Customer, static order => order.TimeMs)
            from due in times.SelectMany(static time => Enumerable.Range(1, RemindersPerOrder).Select(i => time + NearMs + i)).Distinct()
            select $"reminders {times.Key}={times.Count(time => time <= due)} at {due}",
        ];
}

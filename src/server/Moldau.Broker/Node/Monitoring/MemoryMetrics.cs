using Moldau.Broker.Metrics;
using Moldau.Broker.Requests.Connections;
using Moldau.Runtime;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures who holds how much of the memory budget.</summary>
internal sealed class MemoryMetrics(MemoryBudget memory, NetworkServer network)
{
    // Clients choose their ids.
    private const int ClientSeries = 10;

    private const string Prefix = "moldau.memory.";

    public IEnumerable<MetricFamily> Create() =>
        [
            Gauge($"{Prefix}budget_bytes", "By", "The heap that the shares are parts of.", () => memory.Bytes),
            OfShares("limit_bytes", MetricKind.Gauge, "By", "The size of each share of the memory budget.", static share => share.Limit),
            OfShares("used_bytes", MetricKind.Gauge, "By", "The memory that is used or reserved in each share.", static share =>
                share.Used
            ),
            OfShares("waiting", MetricKind.Gauge, "{operation}", "Requests and tasks that wait for memory.", static share => share.Waiting),
            OfShares("shortages", MetricKind.Counter, "{operation}", "How often work has waited or done with less.", static share =>
                share.Shortages
            ),
            OfState("state_bytes", MetricKind.Gauge, "By", "The estimated size of each kind of state.", static account => account.Bytes),
            OfState("state_refusals", MetricKind.Counter, "{refusal}", "How often state was refused for lack of memory.", static account =>
                account.Refusals
            ),
            Gauge($"{Prefix}client_bytes", "By", "The memory of requests and responses, for the clients with most.", AddClients),
            Counter(
                $"{Prefix}closed_connections",
                "{connection}",
                "Connections that were closed for lack of memory, or of room in the cache of cold reads.",
                () => network.Evictions.Count
            ),
            Counter(
                $"{Prefix}allocation_failures",
                "{failure}",
                "How often a request or background work has run out of memory, and the node went on.",
                () => memory.OutOfMemoryCount
            ),
        ];

    private MetricFamily OfShares(string name, MetricKind kind, string unit, string help, Func<MemoryShare, double?> value) =>
        new(Prefix + name, kind, unit, help, sink => sink.AddEach(memory.Shares, value, "share", static share => share.Name));

    private MetricFamily OfState(string name, MetricKind kind, string unit, string help, Func<StateAccount, double?> value) =>
        new(Prefix + name, kind, unit, help, sink => sink.AddEach(memory.State.Accounts, value, "kind", static account => account.Name));

    private void AddClients(MetricSink sink)
    {
        var clients =
            from connection in network.Connections
            let bytes = connection.Leases.Bytes
            let client = connection.Usage?.Account.Identity
            where bytes > 0
            group bytes by (User: client?.User ?? "", Id: client?.ClientId ?? "") into held
            orderby held.Sum() descending, held.Key
            select held;
        foreach (IGrouping<(string User, string Id), long> held in clients.Take(ClientSeries))
            sink.Add(held.Sum(), [new("user", held.Key.User), new("client_id", held.Key.Id)]);
    }
}

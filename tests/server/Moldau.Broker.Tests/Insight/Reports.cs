using Moldau.Broker.Tests.Node;
using Moldau.Insight;

namespace Moldau.Broker.Tests.Insight;

/// <summary>Asks a node for its report over the wire.</summary>
internal static class Reports
{
    public static async Task<NodeReport> ReportAsync(this NodeWorld world, InsightParts parts = InsightParts.All)
    {
        RawClient asker = await world.ConnectAsync();
        NodeReport? report = InsightTag.ReportOf(await asker.AskAsync(InsightTag.Ask(parts), 2, "asker"));
        await asker.CloseAsync();
        Assert.NotNull(report);
        return report;
    }

    /// <summary>Returns the only client with an id.</summary>
    public static async Task<ClientActivity> ClientAsync(this NodeWorld world, string id = "test") =>
        Assert.Single((await world.ReportAsync()).Clients, client => client.Identity.ClientId == id);

    public static async Task<ClusterEvent[]> EventsAsync(this NodeWorld world, EventKind kind) =>
        [.. (await world.ReportAsync()).Events.Where(each => each.Is(kind))];
}

using Moldau.Client.Clusters;
using Moldau.Operations.Tables;
using Moldau.Tables;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Represents the tables of a cluster. One that has never had any does not load their assembly.</summary>
/// <param name="All">The tables.</param>
/// <param name="Workers">The number of workers; null if it is unknown.</param>
internal sealed record WatchedTables(IReadOnlyList<TableDescription> All, int? Workers)
{
    /// <summary>Gets the records in the topic of definitions that have no effect.</summary>
    public IReadOnlyList<IgnoredChange> Ignored { get; init; } = [];

    /// <summary>Gets the topics of the tables that lack records.</summary>
    public IEnumerable<string> Topics =>
        All.Where(static each => each.Status.LagRecords > 0).Select(static each => each.Definition.Topic).Distinct();

    /// <summary>Returns the tables; null if there are none, or they cannot be read.</summary>
    public static async Task<WatchedTables?> FindAsync(Probe probe)
    {
        TopicMetadata[] topics =
        [
            .. probe.Status.View.Topics.Where(static topic => topic.Name is TableAdmin.DefinitionTopic or TableAdmin.StatusTopic),
        ];
        if (topics.Length == 0)
            return null;
        if (
            topics.SelectMany(static topic => topic.Partitions).All(each => probe.Reached.Brokers.Any(broker => broker.Id == each.LeaderId))
        )
            return await probe.TryAsync("tables", () => ReadAsync(probe.Cluster));
        probe.Skip("tables", "a partition of their topics has no leader that answers");
        return null;
    }

    private static async Task<WatchedTables> ReadAsync(IClusterAccess cluster)
    {
        var admin = new TableAdmin(cluster.Client);
        return new(await admin.ListAsync(cluster.Cancellation), await TableWorkerGroup.CountAsync(cluster))
        {
            Ignored = await admin.ListIgnoredAsync(cluster.Cancellation),
        };
    }
}

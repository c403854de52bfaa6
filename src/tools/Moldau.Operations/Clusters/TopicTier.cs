using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Represents what a tiered topic has on the disks and in the object store.</summary>
/// <param name="Store">The address of the store; null if no leader has told it.</param>
/// <param name="Partitions">A row for each partition.</param>
/// <param name="Logs">What the leaders report, for those partitions whose leaders do.</param>
/// <param name="Gaps">Sentences that say why sizes are missing.</param>
internal sealed record TopicTier(string? Store, Listing Partitions, IReadOnlyList<TieredLog> Logs, IReadOnlyList<string> Gaps)
{
    /// <summary>The setting that makes a topic tiered.</summary>
    public const string Key = "remote.storage.enable";

    /// <summary>The topic that exists in each cluster with a tiered one.</summary>
    public const string MetadataTopic = "__remote_log_metadata";

    /// <summary>Returns whether the settings are those of a tiered topic.</summary>
    public static bool IsEnabled(IEnumerable<ConfigEntry> settings) =>
        settings.Any(static each => each.Name == Key && bool.TryParse(each.Value, out bool isOn) && isOn);

    /// <summary>
    /// Reads the offsets, which Apache Kafka tells too, and adds the reports of the leaders. Nothing of that asks the store.
    /// </summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="reports">The reports of the brokers, with <see cref="InsightParts.Tier"/>.</param>
    /// <param name="time">How long to wait for offsets.</param>
    public static async Task<TopicTier> ReadAsync(IClusterAccess cluster, TopicMetadata topic, Task<ClusterInsight> reports, TimeSpan time)
    {
        TopicPartition[] led =
        [
            .. topic.Partitions.Where(static each => each.LeaderId >= 0).Select(each => new TopicPartition(topic.Name, each.Number)),
        ];
        OffsetSpec[] specs = [OffsetSpec.Earliest, OffsetSpec.LatestTiered, OffsetSpec.EarliestLocal];
        Dictionary<TopicPartition, long>[] offsets = await Task.WhenAll(
            specs.Select(spec => TierOffsets.ListAsync(cluster, led, spec, time))
        );
        ClusterInsight insight = await reports;
        Listing listing = NewListing();
        List<TieredLog> logs = [];
        foreach (PartitionMetadata partition in topic.Partitions)
        {
            var id = new TopicPartition(topic.Name, partition.Number);
            long?[] found = [.. offsets.Select(each => each.TryGetValue(id, out long offset) ? offset : (long?)null)];
            bool isInStore = found[0] <= found[1];
            TieredLog? log = insight.TieredLogs.GetValueOrDefault(id);
            listing.Add(
                partition.Number,
                isInStore ? found[0] : null,
                isInStore ? found[1] : null,
                found[2],
                log?.RemoteBytes,
                log?.LocalBytes,
                log?.BacklogBytes,
                log?.DueSeconds,
                log?.Failure ?? log?.Hold
            );
            if (log is not null)
                logs.Add(log);
        }

        string? store = insight.Reports.Select(static report => report.Tier?.Store).FirstOrDefault(static each => each is not null);
        return new TopicTier(store, listing, logs, logs.Count == topic.Partitions.Count ? [] : GapsOf(insight));
    }

    private static string[] GapsOf(ClusterInsight insight) =>
        [
            "Sizes and backlog are known only for partitions with a leader that runs Moldau with an object store, and to users who may describe the cluster.",
            .. new ClusterInsight([], [.. insight.Silent.Where(static each => each.Cause == SilenceCause.NoAnswer)]).Gaps,
        ];

    private static Listing NewListing() =>
        new(
            new("Partition", "partition", true),
            new("Store from", "firstRemoteOffset", true),
            new("Store to", "lastRemoteOffset", true),
            new("Disk from", "firstLocalOffset", true),
            new("Bytes in store", "bytesRemote", true),
            new("Bytes on disk", "bytesLocal", true),
            new("Backlog", "bytesBacklog", true),
            new("Due for (s)", "dueSeconds", true),
            new("Waits because", "reason")
        );
}

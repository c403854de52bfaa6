using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.DataFiles;
using Moldau.Protocol;
using Moldau.Tables.Lake;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>
/// Finds the offsets at which compaction may have removed tombstones that a latest-row table has not read. A removed tombstone leaves no
/// trace, so the check goes by age: both the last commit and unread records are older than <c>delete.retention.ms</c>.
/// </summary>
internal static class TombstoneCheck
{
    private const string Policy = "cleanup.policy",
        Retention = "delete.retention.ms";

    public static async Task<List<TableGap>> FindAsync(
        WorkerContext context,
        TopicMetadata topic,
        Checkpoint table,
        CancellationToken cancellation
    )
    {
        if (table is not { Mode: not TableMode.Append, Rows: > 0, Time: { } committed } || table.TopicId != topic.Id.ToString())
            return [];
        if (
            await FindRetentionMsAsync(context, topic.Name, cancellation) is not { } keptMs
            || (context.Now - committed).TotalMilliseconds <= keptMs
        )
            return [];
        TopicPartition[] known =
        [
            .. from each in topic.Partitions
            where each.LeaderId >= 0 && each.Number < table.Offsets.Length && table.Offsets[each.Number] != Checkpoint.Unknown
            select new TopicPartition(topic.Name, each.Number),
        ];
        Dictionary<TopicPartition, long> ends = await ListAsync(OffsetSpec.Latest),
            recent = await ListAsync(OffsetSpec.At(context.Now.AddMilliseconds(-keptMs)));
        return
        [
            .. from partition in known
            let end = recent[partition] < 0 ? ends[partition] : recent[partition]
            where end > table.Offsets[partition.Partition]
            select new TableGap(GapKind.Compacted, partition.Partition, table.Offsets[partition.Partition], end, context.Now),
        ];

        Task<Dictionary<TopicPartition, long>> ListAsync(OffsetSpec spec) =>
            context.Topics.ListOffsetsAsync(known, spec, IsolationLevel.ReadCommitted, cancellation);
    }

    // Null if the topic is not compacted. A worker that may not read the configuration assumes compaction with Kafka's default.
    private static async Task<long?> FindRetentionMsAsync(WorkerContext context, string topic, CancellationToken cancellation)
    {
        IReadOnlyList<ConfigEntry> entries = (
            await context.Client.Admin.Configs.DescribeTopicsAsync([topic], [Policy, Retention], cancellation)
        ).GetValueOrDefault(topic) ?? [];
        if (ValueOf(Policy)?.Contains("compact", StringComparison.Ordinal) == false)
            return null;
        return long.TryParse(ValueOf(Retention), out long keptMs) ? keptMs : TimeSpan.MillisecondsPerDay;

        string? ValueOf(string key) => entries.FirstOrDefault(entry => entry.Name == key)?.Value;
    }
}

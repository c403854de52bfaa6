using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>Deletes the processed records of repartition topics, and expired windows in changelogs. Used by one thread.</summary>
internal sealed class TopicPurge(InstanceContext context, CancellationToken ending)
{
    // The event time between two marks of a changelog.
    private const long MarkIntervalMs = 3_600_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> topics = [.. context.Topology.RepartitionTopics.Select(static topic => topic.Name)];

    // Offsets of each changelog, with a time that no window before them is above. The timestamps cannot tell that in a replay of old input:
    // transaction markers and protected entries have the time of the replay.
    private readonly Dictionary<TopicPartition, List<(long Offset, long TimeMs)>> marks = [];
    private Dictionary<TopicPartition, long> committed = [];
    private Dictionary<TopicPartition, long> expired = [];
    private Task running = Task.CompletedTask;
    private long purgedAt = context.Time.GetTimestamp();

    /// <summary>Notes offsets after their commit has succeeded. Before, an abort would have to read the records again.</summary>
    public void Committed(IEnumerable<CommittedOffset> offsets)
    {
        foreach (CommittedOffset offset in offsets.Where(offset => topics.Contains(offset.Partition.Topic) && offset.Offset > 0))
            committed[offset.Partition] = offset.Offset;
    }

    /// <summary>Notes a commit of a store of windows, after it has succeeded.</summary>
    /// <param name="changelog">Its changelog.</param>
    /// <param name="end">The committed end.</param>
    /// <param name="highestMs">A time that none of its windows is above.</param>
    /// <param name="expiredMs">The time before which windows have expired since the last commit; null if none have.</param>
    public void WindowsCommitted(TopicPartition changelog, long end, long highestMs, long? expiredMs)
    {
        if (!marks.TryGetValue(changelog, out List<(long Offset, long TimeMs)>? known))
            marks[changelog] = known = [];
        if (end > 0 && (known.Count == 0 || highestMs - known[^1].TimeMs >= MarkIntervalMs))
            known.Add((end, highestMs));
        if (expiredMs - StoreDescription.AdditionalRetentionMs is not (> 0 and long beforeMs))
            return;
        expired[changelog] = beforeMs;
        int passed = known.FindLastIndex(mark => mark.TimeMs < beforeMs);
        if (passed >= 0)
            committed[changelog] = known[passed].Offset;
        known.RemoveRange(0, passed + 1);
    }

    public void BeginIfDue()
    {
        if (committed.Count + expired.Count == 0 || !running.IsCompleted || context.Time.GetElapsedTime(purgedAt) < Interval)
            return;
        (Dictionary<TopicPartition, long> offsets, Dictionary<TopicPartition, long> times) = (committed, expired);
        (committed, expired, purgedAt) = ([], [], context.Time.GetTimestamp());
        running = context.Scheduler.Start("streams purge", () => PurgeAsync(offsets, times));
    }

    private async Task PurgeAsync(Dictionary<TopicPartition, long> before, Dictionary<TopicPartition, long> times)
    {
        try
        {
            // No entry has a timestamp before the time of its window, so all records before the first one of a time have expired.
            foreach ((TopicPartition changelog, long timeMs) in times)
            {
                OffsetSpec first = OffsetSpec.At(DateTimeOffset.FromUnixTimeMilliseconds(timeMs));
                if (
                    (await LogOffsets.FindAsync(context.Client, [changelog], first, IsolationLevel.ReadCommitted, ending))[changelog]
                    is > 0
                        and long offset
                )
                    before[changelog] = Math.Max(before.GetValueOrDefault(changelog), offset);
            }

            if (before.Count == 0)
                return;
            foreach (ListedOffset result in await context.Client.Admin.Partitions.DeleteRecordsAsync(before, ending))
                new ItemResult($"{result.Partition}", result.Error, null).ThrowIfFailed();
        }
        catch (KafkaException e)
        {
            context.Logger.StepFailed(context.ApplicationId, "the purge of internal topics", e.Message);
        }
        catch (Exception) when (ending.IsCancellationRequested)
        {
            // The next owner of the partitions purges them.
        }
    }
}

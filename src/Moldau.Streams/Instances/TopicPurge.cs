using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>Deletes the processed records of repartition topics, and expired windows in changelogs. Used by one thread.</summary>
internal sealed class TopicPurge(InstanceContext context, CancellationToken ending)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> topics = [.. context.Topology.RepartitionTopics.Select(static topic => topic.Name)];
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

    /// <summary>Notes that the windows of a changelog before a time have expired, after the commit that says so.</summary>
    public void Expired(TopicPartition changelog, long beforeMs)
    {
        if (beforeMs > StoreDescription.AdditionalRetentionMs)
            expired[changelog] = beforeMs - StoreDescription.AdditionalRetentionMs;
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
                    before[changelog] = offset;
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

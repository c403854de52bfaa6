using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Streams.Instances;

/// <summary>Deletes the records of repartition topics whose processing is committed. Used by one thread.</summary>
internal sealed class RepartitionPurge(InstanceContext context, CancellationToken ending)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> topics = [.. context.Topology.RepartitionTopics.Select(static topic => topic.Name)];
    private Dictionary<TopicPartition, long> committed = [];
    private Task running = Task.CompletedTask;
    private long purgedAt = context.Time.GetTimestamp();

    /// <summary>Notes offsets after their commit has succeeded. Before, an abort would have to read the records again.</summary>
    public void Committed(IEnumerable<CommittedOffset> offsets)
    {
        foreach (CommittedOffset offset in offsets.Where(offset => topics.Contains(offset.Partition.Topic) && offset.Offset > 0))
            committed[offset.Partition] = offset.Offset;
    }

    public void BeginIfDue()
    {
        if (committed.Count == 0 || !running.IsCompleted || context.Time.GetElapsedTime(purgedAt) < Interval)
            return;
        Dictionary<TopicPartition, long> before = committed;
        (committed, purgedAt) = ([], context.Time.GetTimestamp());
        running = context.Scheduler.Start("streams purge", () => PurgeAsync(before));
    }

    private async Task PurgeAsync(Dictionary<TopicPartition, long> before)
    {
        try
        {
            foreach (ListedOffset result in await context.Client.Admin.Partitions.DeleteRecordsAsync(before, ending))
                new ItemResult($"{result.Partition}", result.Error, null).ThrowIfFailed();
        }
        catch (KafkaException e)
        {
            context.Logger.StepFailed(context.ApplicationId, "the purge of repartition topics", e.Message);
        }
        catch (Exception) when (ending.IsCancellationRequested)
        {
            // The next owner of the partitions purges them.
        }
    }
}

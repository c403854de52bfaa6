using Microsoft.Extensions.Logging;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Decides which records of retry topics belong to a worker: each names the group and the topic in which it has failed. Also finds the
/// worker's records in topics that it no longer reads.
/// </summary>
/// <param name="settings">The settings of the worker.</param>
/// <param name="group">The group that the worker is a member of.</param>
/// <param name="logger">The logger.</param>
internal sealed class RetryOwnership(WorkerSettings settings, string group, ILogger logger)
{
    private const int ReportedMax = 100;

    // During a rolling deployment, older instances still write to a former retry topic.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan FirstCheck = TimeSpan.FromSeconds(1),
        ReadTime = TimeSpan.FromSeconds(5);

    private readonly HashSet<string> retryTopics = [.. settings.RetryTopics.Select(static stage => stage.Topic)];
    private readonly HashSet<(string Topic, string Owner)> reported = [];

    /// <summary>Returns polled records without those that other groups handle. Called by the loop that polls.</summary>
    public IReadOnlyList<ConsumedRecord> OwnOf(IReadOnlyList<ConsumedRecord> records)
    {
        List<ConsumedRecord>? own = null;
        for (int i = 0; i < records.Count && retryTopics.Count > 0; i++)
        {
            string topic = records[i].Partition.Topic;
            if (!retryTopics.Contains(topic) || OtherOwnerOf(records[i]) is not { } owner)
            {
                own?.Add(records[i]);
                continue;
            }

            own ??= [.. records.Take(i)];
            if (reported.Count < ReportedMax && reported.Add((topic, owner)))
                logger.RetriesOfOtherGroup(group, topic, owner);
        }

        return own ?? records;
    }

    /// <summary>Returns the topic in which a record of a retry topic has failed; null for other records. Thread-safe.</summary>
    public string? OriginOf(in ConsumedRecord record) =>
        retryTopics.Count > 0 && retryTopics.Contains(record.Partition.Topic) ? FailureHeaders.OriginOf(record) : null;

    /// <summary>Warns of the worker's records in former retry topics, until the token is cancelled.</summary>
    public async Task WatchAsync(KafkaClient client, CancellationToken stopping)
    {
        try
        {
            for (TimeSpan pause = FirstCheck; ; pause = CheckInterval)
            {
                await client.Scheduler.Delay(pause, stopping);
                await CheckAsync(client, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The worker has stopped.
        }
    }

    private string? OtherOwnerOf(in ConsumedRecord record) =>
        FailureHeaders.OwnerOf(record, settings.Group, group) is { } owner && owner != group && !settings.FormerGroups.Contains(owner)
            ? owner
            : null;

    // A worker commits an offset for each of its partitions, also without records, so that the group knows all of its former topics.
    private async Task CheckAsync(KafkaClient client, CancellationToken stopping)
    {
        try
        {
            IReadOnlyList<CommittedOffset> committed = await client.Admin.Groups.OffsetsAsync(group, cancellation: stopping);
            var others = committed.Where(each => each.Offset >= 0 && !settings.Subscription.Contains(each.Partition.Topic));
            foreach (IGrouping<string, CommittedOffset> topic in others.GroupBy(static each => each.Partition.Topic))
            {
                if (
                    await CountWaitingAsync(client, topic.ToDictionary(static each => each.Partition, static each => each.Offset), stopping)
                    is > 0
                        and long count
                )
                    logger.RetriesStranded(count, group, topic.Key);
            }
        }
        catch (KafkaException e)
        {
            logger.RetriesNotChecked(group, e.Message);
        }
    }

    // Returns the lag of the group in a topic; 0 if its next records are not retries of this worker, but those of another one in the group.
    private async Task<long> CountWaitingAsync(KafkaClient client, Dictionary<TopicPartition, long> committed, CancellationToken stopping)
    {
        IReadOnlyList<ListedOffset> ends = await client.Admin.Partitions.ListOffsetsAsync(
            committed.Keys,
            OffsetSpec.Latest,
            cancellation: stopping
        );
        ListedOffset[] behind = [.. ends.Where(end => end.Offset > committed[end.Partition])];
        if (behind.Length == 0)
            return 0;
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions
            {
                OffsetReset = OffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
                AllowTopicCreation = false,
            }
        );
        consumer.Assign(behind.Select(static end => end.Partition));
        foreach (ListedOffset end in behind)
            consumer.Seek(end.Partition, committed[end.Partition]);
        bool hasOwn = (await consumer.PollAsync(ReadTime, stopping)).Any(record =>
            FailureHeaders.OriginOf(record) is { } origin && settings.Topics.Contains(origin) && OtherOwnerOf(record) is null
        );
        return hasOwn ? behind.Sum(end => end.Offset - committed[end.Partition]) : 0;
    }
}

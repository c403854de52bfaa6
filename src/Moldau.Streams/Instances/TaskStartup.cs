using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Instances;

/// <summary>Describes where a task begins.</summary>
/// <param name="Committed">The committed offsets, with the metadata that the task has written.</param>
/// <param name="Positions">The first offset to read in each partition.</param>
internal sealed record TaskOrigin(IReadOnlyList<TaskOffset> Committed, IReadOnlyDictionary<TopicPartition, long> Positions);

/// <summary>Looks up in the background where new tasks begin, and up to where their stores have to be restored.</summary>
/// <remarks>
/// The order makes it exact. Stable offsets come first: then the last transaction that the former owner could commit has ended, and the group
/// refuses its later ones. The high watermarks come second, and are behind all committed records. The last stable offset is not: an open
/// transaction of a dead instance can precede committed ones.
/// </remarks>
/// <param name="context">The instance.</param>
/// <param name="tasks">The tasks.</param>
/// <param name="starts">Where the thread has begun partitions without a committed offset, so that it returns there after an abort.</param>
internal sealed class TaskStartup(InstanceContext context, ActiveTask[] tasks, Dictionary<TopicPartition, long> starts)
{
    // A former leader, or a new one, can report a high watermark that is too low for a while.
    private const int ShortLogAttempts = 60;

    private int shortLogs;

    public async Task RunAsync(CancellationToken ending)
    {
        bool isDone = false;
        try
        {
            while (tasks.Any(static task => !task.IsDropped) && !(isDone = await TryAsync(ending)))
                await context.Scheduler.Delay(InstanceContext.RetryPause, ending);
        }
        catch (Exception e)
        {
            foreach (ActiveTask task in tasks.Where(_ => !ending.IsCancellationRequested))
                task.Fail(e);
        }

        context.Problems.Clear(this, isSolved: isDone);
    }

    private async Task<bool> TryAsync(CancellationToken cancellation)
    {
        try
        {
            TopicPartition[] inputs = [.. tasks.SelectMany(static task => task.Partitions)],
                changelogs = [.. tasks.SelectMany(static task => task.Kept.Stores).Select(static store => store.Partitions[0])];
            IReadOnlyList<CommittedOffset> found = await context.Client.Admin.Groups.StableOffsetsAsync(
                context.ApplicationId,
                inputs,
                cancellation
            );
            foreach (CommittedOffset offset in found)
                new ItemResult($"the committed offset of {offset.Partition}", offset.Error, null).ThrowIfFailed();
            Dictionary<TopicPartition, CommittedOffset> committed = found
                .Where(static each => each.Offset >= 0)
                .ToDictionary(static each => each.Partition);
            Dictionary<TopicPartition, long> ends =
                    await FindAsync(changelogs, OffsetSpec.Latest, IsolationLevel.ReadUncommitted, cancellation),
                positions = await FindPositionsAsync(inputs, committed, cancellation);
            var results = tasks.Select(task => Resolve(task, committed, positions, ends)).ToList();
            foreach ((ActiveTask task, TaskOrigin origin, RestoreGoal[] goals) in results)
                task.Prepare(origin, goals);
            return true;
        }
        catch (KafkaException e) when (ProblemBoard.IsTemporary(e))
        {
            context.Problems.Raise(this, $"the tasks {string.Join(", ", tasks.Select(static task => task.Id))} wait to start: {e.Message}");
            return false;
        }
    }

    private (ActiveTask, TaskOrigin, RestoreGoal[]) Resolve(
        ActiveTask task,
        Dictionary<TopicPartition, CommittedOffset> committed,
        Dictionary<TopicPartition, long> positions,
        Dictionary<TopicPartition, long> ends
    )
    {
        TaskOffset[] offsets =
        [
            .. from partition in task.Partitions
            where committed.ContainsKey(partition)
            select new TaskOffset(partition, committed[partition].Offset, committed[partition].Metadata),
        ];
        OffsetMetadata[] metadata = [.. offsets.Select(static offset => OffsetMetadata.Parse(offset.Metadata))];
        RestoreGoal[] goals =
        [
            .. task.Kept.Stores.Select(store =>
                GoalOf(store.Partitions[0], ends[store.Partitions[0]], ChangelogMarks.Find(metadata, store.Description.Name))
            ),
        ];
        return (task, new TaskOrigin(offsets, positions), goals);
    }

    private RestoreGoal GoalOf(TopicPartition changelog, long end, long committed)
    {
        if (end >= committed)
            return new RestoreGoal(end, committed);
        string loss = $"the changelog {changelog} ends at offset {end}, but state was committed up to offset {committed}";
        if (++shortLogs < ShortLogAttempts)
            throw new KafkaException(ErrorCode.OffsetNotAvailable, loss);
        throw new TopologyException(
            $"{loss}: it was deleted or has lost records. Reset the application (StreamsInstance.ResetAsync) to compute the state again. To go on without it, reset the offsets of the group"
        );
    }

    private async Task<Dictionary<TopicPartition, long>> FindPositionsAsync(
        TopicPartition[] inputs,
        Dictionary<TopicPartition, CommittedOffset> committed,
        CancellationToken cancellation
    )
    {
        Dictionary<TopicPartition, long> positions = committed.ToDictionary(static each => each.Key, static each => each.Value.Offset);
        foreach (IGrouping<OffsetSpec, TopicPartition> same in inputs.Except(committed.Keys).GroupBy(SpecFor(context.Time.GetUtcNow())))
        {
            Dictionary<TopicPartition, long> found = await FindAsync([.. same], same.Key, IsolationLevel.ReadCommitted, cancellation);
            // No record is as new as the time.
            TopicPartition[] older = [.. same.Where(partition => found[partition] < 0)];
            foreach (
                (TopicPartition partition, long end) in await FindAsync(
                    older,
                    OffsetSpec.Latest,
                    IsolationLevel.ReadCommitted,
                    cancellation
                )
            )
                found[partition] = end;
            lock (starts)
            {
                foreach ((TopicPartition partition, long offset) in found)
                    positions[partition] = same.Key == OffsetSpec.Earliest || starts.TryAdd(partition, offset) ? offset : starts[partition];
            }
        }

        return positions;
    }

    private Func<TopicPartition, OffsetSpec> SpecFor(DateTimeOffset now) =>
        partition =>
            (
                context.Topology.RepartitionTopics.Any(topic => topic.Name == partition.Topic)
                    ? OffsetReset.Earliest
                    : context.Clients.Consumer.OffsetReset
            ) switch
            {
                OffsetReset.Latest => OffsetSpec.Latest,
                OffsetReset.ByDuration when context.Clients.Consumer.OffsetResetAge < now - DateTimeOffset.UnixEpoch => OffsetSpec.At(
                    now - context.Clients.Consumer.OffsetResetAge
                ),
                OffsetReset.None => throw new OffsetOutOfRangeException(
                    partition,
                    -1,
                    $"{partition}: no offset is committed, and auto.offset.reset is none"
                ),
                _ => OffsetSpec.Earliest,
            };

    private Task<Dictionary<TopicPartition, long>> FindAsync(
        TopicPartition[] partitions,
        OffsetSpec spec,
        IsolationLevel isolation,
        CancellationToken cancellation
    ) => LogOffsets.FindAsync(context.Client, partitions, spec, isolation, cancellation);
}

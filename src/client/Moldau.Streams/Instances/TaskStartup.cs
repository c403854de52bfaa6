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
/// <param name="IsRecovered">Whether an offset comes from a checkpoint, and has to be committed again.</param>
internal sealed record TaskOrigin(
    IReadOnlyList<TaskOffset> Committed,
    IReadOnlyDictionary<TopicPartition, long> Positions,
    bool IsRecovered
)
{
    /// <inheritdoc cref="TaskStart.LogStarts"/>
    public IReadOnlyDictionary<TopicPartition, long> LogStarts { get; init; } = new Dictionary<TopicPartition, long>();
}

/// <summary>Looks up in the background where new tasks begin, and up to where their stores have to be restored.</summary>
/// <remarks>
/// The order makes it exact. Stable offsets come first: then the last transaction that the former owner could commit has ended, and the group
/// refuses its later ones. The high watermarks come second, and are behind all committed records. The last stable offset is not: an open
/// transaction of a dead instance can precede committed ones.
/// </remarks>
/// <param name="context">The instance.</param>
/// <param name="topics">Its topics.</param>
/// <param name="tasks">The tasks.</param>
/// <param name="starts">Where the thread has begun partitions without a committed offset, so that it returns there after an abort.</param>
internal sealed class TaskStartup(
    InstanceContext context,
    SessionTopics topics,
    ActiveTask[] tasks,
    Dictionary<TopicPartition, long> starts
)
{
    private readonly ChangelogEnds changelogEnds = new(context);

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
            CommittedState state = await CommittedState.CompleteAsync(
                context,
                await CommittedState.ReadOffsetsAsync(context, inputs, isStable: true, cancellation),
                inputs,
                topic => topics.ByName.GetValueOrDefault(topic)?.Id,
                cancellation
            );
            Dictionary<TopicPartition, TaskOffset> committed = state.Offsets.ToDictionary(static each => each.Partition);
            Dictionary<TopicPartition, long> ends =
                    await FindAsync(changelogs, OffsetSpec.Latest, IsolationLevel.ReadUncommitted, cancellation),
                positions = await FindPositionsAsync(inputs, committed, cancellation);
            Dictionary<TopicPartition, long> logStarts = await FindLogStartsAsync(state.Offsets, cancellation);
            var results = tasks.Select(task => Resolve(task, state, positions, ends)).ToList();
            foreach ((TopicPartition partition, string change) in state.Recovered)
                context.Logger.OffsetRecovered(context.ApplicationId, partition, change, positions[partition]);
            foreach ((ActiveTask task, TaskOrigin origin, RestoreGoal[] goals) in results)
                task.Prepare(origin with { LogStarts = logStarts }, goals);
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
        CommittedState state,
        Dictionary<TopicPartition, long> positions,
        Dictionary<TopicPartition, long> ends
    )
    {
        TaskOffset[] offsets = [.. state.Offsets.Where(offset => task.Partitions.Contains(offset.Partition))];
        OffsetMetadata[] metadata = [.. offsets.Select(static offset => OffsetMetadata.Parse(offset.Metadata))];
        foreach (KeptStore store in task.Kept.Stores)
            changelogEnds.Check(
                store.Description.Name,
                store.Partitions[0],
                ends[store.Partitions[0]],
                ChangelogMarks.Find(metadata, store.Description.Name)
            );
        RestoreGoal[] goals = [.. task.Kept.Stores.Select(store => new RestoreGoal(ends[store.Partitions[0]], metadata))];
        return (task, new TaskOrigin(offsets, positions, task.Partitions.Any(state.Recovered.ContainsKey)), goals);
    }

    // Only a partition that feeds new state may have to be read again.
    private Task<Dictionary<TopicPartition, long>> FindLogStartsAsync(IEnumerable<TaskOffset> offsets, CancellationToken cancellation) =>
        FindAsync(
            [
                .. offsets
                    .Where(each => context.Topology.Checks[each.Partition.Topic].IsBehind(OffsetMetadata.Parse(each.Metadata)))
                    .Select(static each => each.Partition),
            ],
            OffsetSpec.Earliest,
            IsolationLevel.ReadUncommitted,
            cancellation
        );

    private async Task<Dictionary<TopicPartition, long>> FindPositionsAsync(
        TopicPartition[] inputs,
        Dictionary<TopicPartition, TaskOffset> committed,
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

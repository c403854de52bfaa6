using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Streams.Assignment;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Instances;

/// <summary>What has to happen to a store before it follows its changelog.</summary>
/// <param name="Rebuild">Why it has to be emptied; null if it can continue.</param>
/// <param name="Loss">What neither the store nor its changelog has any more; null if nothing is lost.</param>
/// <param name="GapMs">The highest time of a record that could need a deleted window; null if none could.</param>
internal readonly record struct AuditResult(string? Rebuild = null, string? Loss = null, long? GapMs = null);

/// <summary>
/// Judges a store whose changelog may have dropped records since its checkpoint. A store that has all committed records is kept, however long
/// the application was stopped. Another one is emptied only if the changelog can fill it again.
/// </summary>
internal sealed class StoreAudit(InstanceContext context, SessionTopics topics, GroupPlan plan)
{
    private long NowMs => context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public bool IsNeeded(KeptStore store) =>
        store.IsOutOfRange || store.Topic.RetentionMs is not null || store.IsOlderThanTombstones(NowMs);

    /// <summary>Judges a store, and moves the checkpoint of a complete one over the records that the brokers have deleted.</summary>
    /// <param name="task">Its task.</param>
    /// <param name="store">The store.</param>
    /// <param name="committed">The metadata of the offsets of the task; null to look it up.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<AuditResult> JudgeAsync(TaskId task, KeptStore store, OffsetMetadata[]? committed, CancellationToken cancellation)
    {
        (TopicPartition changelog, long progress) = (store.Partitions[0], store.Disk.Checkpoint.Progress);
        long start = await FindAsync(changelog, OffsetSpec.Earliest, cancellation);
        committed ??= await ReadCommittedAsync(task, cancellation);
        long mark = ChangelogMarks.Find(committed, store.Description.Name);
        if (
            store.IsOutOfRange
            && progress >= start
            && await FindAsync(changelog, OffsetSpec.Latest, cancellation) is var end
            && end < progress
        )
        {
            string cut = $"{changelog} does not have offset {progress}, up to which it was read";
            return new(cut, end < mark ? cut : null);
        }

        if (mark > 0 && progress >= mark)
        {
            store.Disk.Checkpoint = store.Disk.Checkpoint.With(0, Math.Max(progress, start));
            return default;
        }

        string? reason =
            progress > 0 && progress < start ? $"{changelog} does not have offset {progress}, up to which it was read"
            : store.IsOlderThanTombstones(NowMs) ? "it was not updated for longer than the topic keeps tombstones (delete.retention.ms)"
            : null;
        if (start == 0 || (reason is null && progress > 0) || await FindGapAsync(store, committed, cancellation) is not { } gapMs)
            return new(reason);

        // A window without a final result is missed only if another record comes for it.
        return store.Description.HasFinalResults ? new(reason, RetentionGap.Describe(task, store)) : new(reason, GapMs: gapMs);
    }

    /// <summary>Returns the highest time of a record that could need an open window which the brokers have deleted; null if they have deleted none.</summary>
    private async Task<long?> FindGapAsync(KeptStore store, OffsetMetadata[] committed, CancellationToken cancellation)
    {
        long timeMs = committed.Select(static metadata => metadata.PartitionTimeMs).Append(-1).Max();
        bool areAllClosed = committed.Any(metadata => metadata.Entries.GetValueOrDefault(store.Description.Name, -1) > timeMs);
        if (timeMs < 0 || areAllClosed || store.Description.RetentionMs is not { } neededMs || store.Topic.RetentionMs is not { } keptMs)
            return null;

        // No record has a timestamp before its event time, so the brokers have deleted only windows before their retention.
        long deletedMs = Math.Min(timeMs, NowMs - keptMs);

        // The first window that is left had not expired when it was written, which bounds the time of those that were written before it.
        if (deletedMs > timeMs - neededMs && await ReadFirstTimeAsync(store, cancellation) is { } firstMs)
            deletedMs = Math.Min(deletedMs, firstMs + neededMs);
        return deletedMs > timeMs - neededMs ? deletedMs + neededMs : null;
    }

    private async Task<long?> ReadFirstTimeAsync(KeptStore store, CancellationToken cancellation)
    {
        TopicPartition changelog = store.Partitions[0];
        long end = (await LogOffsets.FindAsync(context.Client, [changelog], OffsetSpec.Latest, IsolationLevel.ReadCommitted, cancellation))[
            changelog
        ];
        await using var consumer = new Consumer(context.Client, context.Clients.Reader with { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([changelog]);
        consumer.Seek(changelog, OffsetSpec.Earliest);
        while (!(consumer.Position(changelog) >= end))
        {
            if (await consumer.PollAsync(InstanceContext.RetryPause / 20, cancellation) is [var first, ..])
                return store.Description.WindowTimeOf(first.Key.Span);
        }

        return null;
    }

    private async Task<OffsetMetadata[]> ReadCommittedAsync(TaskId task, CancellationToken cancellation)
    {
        TopicPartition[] inputs = [.. plan.PartitionsOf(task)];
        IReadOnlyList<TaskOffset> offsets = await CommittedState.ReadOffsetsAsync(context, inputs, isStable: false, cancellation);
        CommittedState state = await CommittedState.CompleteAsync(
            context,
            offsets,
            inputs,
            topic => topics.ByName.GetValueOrDefault(topic)?.Id,
            cancellation
        );
        return [.. state.Offsets.Select(static offset => OffsetMetadata.Parse(offset.Metadata))];
    }

    private async Task<long> FindAsync(TopicPartition partition, OffsetSpec spec, CancellationToken cancellation) =>
        (await LogOffsets.FindAsync(context.Client, [partition], spec, IsolationLevel.ReadUncommitted, cancellation))[partition];
}

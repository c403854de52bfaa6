using System.Collections.Concurrent;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>Keeps the offsets of a worker from getting ahead of its database, with a <see cref="PartitionHistory"/> for each partition.</summary>
internal sealed class InboxOffsets(Inbox inbox) : IOffsetGuard
{
    /// <summary>The records of a partition from which a commit is due, whatever its interval. At ten times as many, handlers wait.</summary>
    public const int RecordsPerCheckpoint = 100_000;

    /// <summary>The worker does not poll during a call to the database.</summary>
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(15);

    private readonly SharedParts parts = inbox.Parts;
    private readonly ConcurrentDictionary<TopicPartition, PartitionHistory> histories = [];
    private readonly LogThrottle log = new(inbox.Parts.Time);

    public bool IsDue =>
        histories.Any(static each => each.Value is { IsLost: true, RewindsTo: null } or { Remembered: >= RecordsPerCheckpoint });

    /// <summary>Returns the history of a partition; null if it is not assigned. Thread-safe.</summary>
    public PartitionHistory? HistoryOf(TopicPartition partition) => histories.GetValueOrDefault(partition);

    public void Assigned(IEnumerable<TopicPartition> partitions, Func<TopicPartition, long?> firstOpen)
    {
        foreach (TopicPartition partition in partitions)
            histories[partition] = new PartitionHistory(inbox, partition, firstOpen);
    }

    public void Removed(IEnumerable<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions)
            histories.TryRemove(partition, out _);
    }

    public void Rewound(TopicPartition partition) => HistoryOf(partition)?.Rewound();

    public async Task<List<CommittedOffset>> MarkAsync(List<CommittedOffset> offsets, GroupStart start, CancellationToken cancellation)
    {
        List<CommittedOffset> marked = [];
        try
        {
            foreach (CommittedOffset offset in offsets)
            {
                if (
                    HistoryOf(offset.Partition) is { } history
                    && await CallAsync(token => history.TryMoveAsync(offset.Offset, token), cancellation)
                )
                    marked.Add(OffsetMarker.Add(offset, history.Origin, start.MetadataOf(offset.Partition.Topic)));
            }
        }
        catch (Exception e)
        {
            Report(e, cancellation);
        }

        return marked;
    }

    public async Task RewindLostAsync(Action<TopicPartition, long> rewind, CancellationToken cancellation)
    {
        var expected = histories
            .Select(static each => (Name: each.Key, History: each.Value, each.Value.Reached))
            .Where(static each => each.Reached >= 0)
            .ToList();
        if (expected.Count == 0)
            return;
        try
        {
            // Without new records, nothing else would look at the database.
            Dictionary<long, long> found = await CallAsync(
                token => parts.Database.RunAsync(db => Checkpoint.ReadAllAsync(db, inbox.Group, token)),
                cancellation
            );
            foreach ((TopicPartition name, PartitionHistory history, long reached) in expected)
            {
                if (found.GetValueOrDefault(history.Checkpoint.Id, -1) < reached)
                    history.IsLost = true;
                if (history is { IsLost: true, RewindsTo: null })
                    rewind(
                        name,
                        await CallAsync(token => parts.Database.RunAsync(db => history.PrepareRewindAsync(db, token)), cancellation)
                    );
            }
        }
        catch (Exception e)
        {
            Report(e, cancellation);
        }
    }

    private Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellation) =>
        parts.WithinAsync(CallTime, "the checkpoint", call, cancellation);

    private void Report(Exception failure, CancellationToken cancellation)
    {
        if (!cancellation.IsCancellationRequested && log.ShouldLog())
            parts.Logger.CheckpointFailed(failure, inbox.Group);
    }
}

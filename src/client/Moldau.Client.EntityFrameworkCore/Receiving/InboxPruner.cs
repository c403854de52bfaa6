using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>
/// Records the committed offsets of a worker's group in the database, and deletes the rows of the inbox below them. All instances do, without
/// coordination: the marks only rise.
/// </summary>
internal sealed class InboxPruner(Inbox inbox) : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan TurnTime = TimeSpan.FromMinutes(5);

    /// <summary>Most of what the default shutdown timeout of 30 s leaves after a worker has drained for 20 s.</summary>
    private static readonly TimeSpan LastTurnTime = TimeSpan.FromSeconds(8);

    private readonly SharedParts parts = inbox.Parts;
    private readonly string group = inbox.Group;
    private readonly LogThrottle log = new(inbox.Parts.Time);

    /// <exception cref="InvalidOperationException">The model lacks the tables, or the context is not scoped.</exception>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        await parts.Database.CheckAsync<KafkaInboxRecord>(nameof(KafkaModelExtensions.AddInboxTables), mayBeTransient: false);
        if (parts.Database.FindConnectionProblem() is { } problem)
            throw new InvalidOperationException(problem);
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Records the worker's last commit. Offsets are reset while a group is stopped, and any such reset is then noticed.</summary>
    public Task StoppedAsync(CancellationToken cancellationToken) => TryPruneAsync(LastTurnTime, cancellationToken);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(inbox.Options.PruneInterval, parts.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
            await TryPruneAsync(TurnTime, stoppingToken);
    }

    private async Task TryPruneAsync(TimeSpan limit, CancellationToken cancellation)
    {
        try
        {
            await parts.WithinAsync(limit, "pruning", token => parts.Database.RunAsync(db => PruneAsync(db, token)), cancellation);
            log.Reset();
        }
        catch (Exception e)
        {
            if (!cancellation.IsCancellationRequested && log.ShouldLog())
                parts.Logger.PruningFailed(e, group);
        }
    }

    private async Task<bool> PruneAsync(DbContext db, CancellationToken cancellation)
    {
        List<(long Id, TopicPartition Name)> partitions = await ListPartitionsAsync(db, cancellation);
        // All offsets first, then the retry topics and their ends: a record that moves on meanwhile is found in one of them.
        IReadOnlyList<CommittedOffset> offsets = await parts.Client.Admin.Groups.OffsetsAsync(
            group,
            [.. partitions.Select(static each => each.Name)],
            cancellation
        );
        // A failover ends the connection, and with it a turn that has read the former database.
        await db.Database.OpenConnectionAsync(cancellation);
        Dictionary<long, long> checkpoints = await Checkpoint.ReadAllAsync(db, group, cancellation);
        Dictionary<TopicPartition, CommittedOffset> committed = [];
        foreach (CommittedOffset offset in offsets)
        {
            offset.ThrowIfFailed();
            // An offset that is ahead of the database says nothing about it.
            if (!OffsetMarker.IsOn(offset) || checkpoints.GetValueOrDefault(new Checkpoint(group, offset.Partition).Id) >= offset.Offset)
                committed[offset.Partition] = offset;
        }

        Dictionary<long, long> retried = await FindRetriedAsync(db, committed, cancellation);
        foreach ((long id, TopicPartition name) in partitions.Where(each => committed.ContainsKey(each.Name)))
            await PruneAsync(db, id, committed[name], retried.GetValueOrDefault(id, long.MaxValue), cancellation);
        long now = parts.NowMs;
        await db.Rows<KafkaInboxMessage>()
            .Where(row => row.ExpiresAtMs < now)
            .OrderBy(static row => row.ExpiresAtMs)
            .DeleteInStepsAsync(cancellation);
        return true;
    }

    // Returns for each partition id the first offset whose copy waits in a retry topic.
    private async Task<Dictionary<long, long>> FindRetriedAsync(
        DbContext db,
        Dictionary<TopicPartition, CommittedOffset> committed,
        CancellationToken cancellation
    )
    {
        Dictionary<long, long> retried = [];
        foreach ((_, TopicPartition name) in await ListPartitionsAsync(db, cancellation))
        {
            if (inbox.Worker.Topics.Contains(name.Topic))
                continue;
            LogRange waiting = await LogRange.OfAsync(parts.Client, name, cancellation);
            waiting = waiting with { Start = Math.Max(waiting.Start, committed.GetValueOrDefault(name)?.Offset ?? 0) };
            await waiting.ReadAsync(parts.Client, IsolationLevel.ReadUncommitted, NoteRetry, cancellation);
        }

        return retried;

        void NoteRetry(ConsumedRecord copy)
        {
            if (InboxPosition.OriginOf(copy) is { } origin)
                retried[origin.PartitionId] = Math.Min(origin.Offset, retried.GetValueOrDefault(origin.PartitionId, long.MaxValue));
        }
    }

    private static TopicPartition NameOf(KafkaInboxPartition partition) => new(partition.Topic, partition.Partition);

    private async Task PruneAsync(DbContext db, long id, CommittedOffset offset, long firstRetried, CancellationToken cancellation)
    {
        IQueryable<KafkaInboxRecord> rows = db.Rows<KafkaInboxRecord>().Where(row => row.PartitionId == id);
        // Only as far as the table shows: offsets are committed by the name of a topic, and may be those of its predecessor.
        if (await rows.Where(row => row.Offset < offset.Offset).MaxAsync(static row => (long?)row.Offset, cancellation) is not { } last)
            return;
        (long committed, long floor) = (last + 1, Math.Min(last + 1, firstRetried));
        IQueryable<KafkaInboxPartition> marks = db.Rows<KafkaInboxPartition>().Where(row => row.Id == id);
        // Each statement has its condition, because a pooler can hide a failover.
        IQueryable<KafkaInboxPartition> evidence = OffsetMarker.IsOn(offset)
            ? new Checkpoint(group, offset.Partition).AtLeast(db, offset.Offset)
            : marks;
        await marks
            .Where(row => (row.Committed < committed || row.Floor < floor) && evidence.Any())
            .ExecuteUpdateAsync(
                set =>
                    set.SetProperty(row => row.Committed, row => row.Committed < committed ? committed : row.Committed)
                        .SetProperty(row => row.Floor, row => row.Floor < floor ? floor : row.Floor),
                cancellation
            );
        while (await rows.MinAsync(static row => (long?)row.Offset, cancellation) is { } first && first < floor)
        {
            long end = Math.Min(floor, first + TableAccess.RowsPerStatement);
            if (await rows.Where(row => row.Offset < end && marks.Any(mark => mark.Floor >= end)).ExecuteDeleteAsync(cancellation) == 0)
                return;
        }
    }

    // Includes the retry topics that the group has ever had, because their records can still be handled.
    private async Task<List<(long Id, TopicPartition Name)>> ListPartitionsAsync(DbContext db, CancellationToken cancellation)
    {
        Dictionary<long, KafkaInboxPartition> known = await db.Rows<KafkaInboxPartition>()
            .Where(row => row.Group == group)
            .ToDictionaryAsync(static row => row.Id, cancellation);
        string[] topics =
        [
            .. inbox.Worker.Subscription.Union(known.Values.Where(static row => row.IsRetryTopic).Select(static row => row.Topic)),
        ];
        List<(long Id, TopicPartition Name)> partitions = [];
        foreach (TopicMetadata topic in await parts.Client.Admin.Topics.DescribeAsync(topics, cancellation))
        {
            if (topic.Error == ErrorCode.UnknownTopicOrPartition)
                continue;
            topic.ThrowIfFailed();
            for (int number = 0; number < topic.Partitions.Count; number++)
            {
                var name = new TopicPartition(topic.Name, number);
                long id = InboxPosition.IdOf(group, name, topic.Id);
                partitions.Add((id, name));
                if (
                    !known.ContainsKey(id)
                    && await inbox.TryAddAsync(id, name, cancellation)
                    && known.Values.Any(each => NameOf(each) == name)
                )
                    parts.Logger.TopicRecreated(group, name);
            }
        }

        return partitions;
    }
}

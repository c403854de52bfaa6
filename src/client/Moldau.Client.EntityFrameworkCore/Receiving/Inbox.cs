using System.Data.Common;
using System.Diagnostics.Metrics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>
/// Calls the handler of a worker in a database transaction that ends by inserting the identities of its records. Of two workers with the
/// same record only the first can commit, and one that is frozen in its handler holds no lock of the inbox
/// (docs/design/consumers.md#inbox). Thread-safe.
/// </summary>
internal sealed class Inbox(SharedParts parts, WorkerSettings worker, InboxOptions options) : IHandlerGuard
{
    private static readonly Counter<long> Duplicates = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.inbox.duplicates",
        "{message}",
        "Number of records that an inbox has skipped because they were handled before."
    );

    public SharedParts Parts => parts;

    public WorkerSettings Worker => worker;

    public InboxOptions Options => options;

    // Created by the constructor of the worker, before any handler runs.
    public InboxOffsets Offsets => field ??= new InboxOffsets(this);

    IOffsetGuard IHandlerGuard.Offsets => Offsets;

    public string Group { get; } =
        parts.Kafka.ConsumerOptionsOf(worker) is { IsolationLevel: IsolationLevel.ReadCommitted, GroupId: { } group }
            ? group
            : throw new InvalidOperationException(
                $"the worker of group '{worker.Group}' has an inbox, and would apply aborted records with read_uncommitted: remove isolation.level"
            );

    // Records the topic before it has the copy. Instances of a version without this retry topic prune too, and must find its copies.
    public async Task<RecordHeader> PrepareRetryAsync(ConsumedRecord record, string retryTopic, CancellationToken cancellation)
    {
        try
        {
            await TryAddAsync(InboxPosition.SubscriptionOf(Group, retryTopic), new(retryTopic, KafkaInboxPartition.None), cancellation);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            throw Outage(e);
        }

        return (OriginOf(record) ?? InboxPosition.Of(Group, record)).ToOriginHeader();
    }

    /// <summary>Inserts the row of a partition unless it exists, and returns whether this call has.</summary>
    public Task<bool> TryAddAsync(long id, TopicPartition partition, CancellationToken cancellation) =>
        parts.Database.TryInsertAsync(
            new KafkaInboxPartition
            {
                Id = id,
                Group = Group,
                Topic = partition.Topic,
                Partition = partition.Partition,
                IsRetryTopic = !worker.Topics.Contains(partition.Topic),
            },
            db => db.Rows<KafkaInboxPartition>().AnyAsync(row => row.Id == id, cancellation),
            cancellation
        );

    public Task CallAsync<TKey, TValue>(
        RecordCall<TKey, TValue> handler,
        IServiceProvider services,
        IReadOnlyList<ConsumedRecord<TKey, TValue>> records,
        CancellationToken cancellation
    )
    {
        DbContext db = parts.Database.In(services);
        return Database.OnceAsync(db, async () =>
        {
            List<Arrival> fresh = await FindNewAsync(db, [.. records.Select(Identify)], hasFailed: false, cancellation);
            if (fresh.Count > 0)
                await HandleAsync(
                    db,
                    fresh,
                    () => handler(services, [.. fresh.Select(each => records[each.Index])], cancellation),
                    cancellation
                );
            return true;
        });
    }

    public InboxException Outage(Exception cause) =>
        new($"the database of the inbox of group '{Group}' fails: {(DatabaseErrors.In(cause) ?? cause).Message}", cause);

    private static void Note(IEnumerable<Arrival> handled, bool isOwnCommit)
    {
        foreach (var partition in handled.GroupBy(static each => each.History))
            partition.Key?.Note([.. partition.Select(static each => each.Own)], isOwnCommit ? partition.First().Verified : 0);
    }

    // Also verifies the histories, so that no record overtakes earlier ones that the database has lost.
    private static async Task<Dictionary<long, Marks>> MarksAsync(DbContext db, List<Arrival> arrivals, CancellationToken cancellation)
    {
        Dictionary<long, Marks> marks = [];
        foreach (Arrival each in arrivals.DistinctBy(static each => each.Own.PartitionId))
        {
            if (each.History is not { } history)
                continue;
            each.Verified = history.Notes;
            if (await history.VerifyAsync(db, each.Own.PartitionId, cancellation) is { } found)
                marks[each.Own.PartitionId] = found;
            else
                arrivals.ForEach(static foreign => foreign.History = null);
        }

        foreach (InboxPosition position in arrivals.SelectMany(static each => each.Positions))
        {
            if (!marks.ContainsKey(position.PartitionId))
                marks[position.PartitionId] = await InboxQueries.MarksAsync(db, position.PartitionId, cancellation);
        }

        return marks;
    }

    private static void CheckHistories(List<Arrival> arrivals)
    {
        if (arrivals.Find(static each => each.History is { IsLost: true }) is { } lost)
            throw new InboxException(
                lost.History!.Obstacle ?? $"the database lacks earlier records of {lost.Record.Partition}, which are handled again first"
            );
        if (arrivals.Find(static each => each.History is { Remembered: > 10 * InboxOffsets.RecordsPerCheckpoint }) is { } ahead)
            throw new InboxException($"the checkpoint of {ahead.Record.Partition} cannot be written: event 526 has the cause");
    }

    private async Task HandleAsync(DbContext db, List<Arrival> fresh, Func<Task> handle, CancellationToken cancellation)
    {
        using var watch = new HandlerWatch(this, db);
        try
        {
            await CommitAsync(db, fresh, watch, handle, cancellation);
            Note(fresh, isOwnCommit: true);
        }
        catch (Exception e)
        {
            watch.Locks?.OnEnded();
            db.ChangeTracker.Clear();
            if (cancellation.IsCancellationRequested)
                throw;
            // Another worker may have been first, or only the response to the commit was lost. Neither is a failure of the record.
            if ((await FindNewAsync(db, fresh, hasFailed: true, cancellation)).Count == 0)
                return;
            await new DatabaseProbe(this).ThrowIfOutageAsync(e, watch, cancellation);
            throw;
        }
    }

    private bool IsRetryTopic(string topic) => worker.RetryTopics.Any(stage => stage.Topic == topic);

    // SQLite fails here if it is locked or read-only, and calls none of its errors transient.
    private async Task<IDbContextTransaction> BeginAsync(DbContext db, CancellationToken cancellation)
    {
        try
        {
            return await db.Database.BeginTransactionAsync(System.Data.IsolationLevel.ReadCommitted, cancellation);
        }
        catch (DbException e)
        {
            throw Outage(e);
        }
    }

    private InboxPosition? OriginOf(in ConsumedRecord record) =>
        IsRetryTopic(record.Partition.Topic) ? InboxPosition.OriginOf(record) : null;

    private Arrival Identify<TKey, TValue>(ConsumedRecord<TKey, TValue> typed, int index)
    {
        ConsumedRecord record = typed.Source;
        string topic = (IsRetryTopic(record.Partition.Topic) ? FailureHeaders.OriginOf(record) : null) ?? record.Partition.Topic;
        KafkaInboxMessage? message = options.MessageId?.Invoke(new(record, typed.Key, typed.ValueOrDefault)) is { Length: > 0 } id
            ? new KafkaInboxMessage
            {
                Id = StableHash.WideOf($"{InboxPosition.SubscriptionOf(Group, topic)} {id}"),
                Subscription = InboxPosition.SubscriptionOf(Group, topic),
                ExpiresAtMs = parts.NowMs + (long)options.KeepMessageIdsFor.TotalMilliseconds,
            }
            : null;
        return new Arrival(index, record, InboxPosition.Of(Group, record), OriginOf(record), message, Offsets.HistoryOf(record.Partition));
    }

    private async Task CommitAsync(
        DbContext db,
        List<Arrival> arrivals,
        HandlerWatch watch,
        Func<Task> handle,
        CancellationToken cancellation
    )
    {
        await using IDbContextTransaction transaction = await BeginAsync(db, cancellation);
        HandlerWatch.Current = watch;
        await watch.RunAsync(handle);
        // The record is not handled again, so that what the handler has enqueued in a producer must be in the log by now.
        await (EnqueuedRecords.Current?.DeliveredAsync(cancellation) ?? Task.CompletedTask);
        // A handler may return early when it is cancelled.
        cancellation.ThrowIfCancellationRequested();
        if (db.Database.CurrentTransaction != transaction)
            throw new InvalidOperationException(
                "the handler has ended the transaction of its inbox: leave commit and rollback to the worker"
            );
        foreach (InboxPosition position in arrivals.SelectMany(static each => each.Positions))
            db.Add(
                new KafkaInboxRecord
                {
                    PartitionId = position.PartitionId,
                    Offset = position.Offset,
                    Fingerprint = position.Fingerprint,
                }
            );
        db.AddRange(arrivals.Select(static each => each.Message).OfType<object>());
        // A failure rolls back everything, so that a savepoint would only cost a round trip.
        db.Database.AutoSavepointsEnabled = false;
        await db.SaveChangesAsync(cancellation);
        // After the insert: it can have succeeded because the row was pruned, but then the floor was raised before.
        Dictionary<long, Marks> marks = await MarksAsync(db, arrivals, cancellation);
        CheckHistories(arrivals);
        if (arrivals.Exists(each => IsPruned(each, marks)))
            throw new InboxException($"another worker of group '{Group}' has handled the records meanwhile");
        await transaction.CommitAsync(CancellationToken.None);
    }

    // Returns the records that are neither in the tables nor earlier in the list.
    private async Task<List<Arrival>> FindNewAsync(DbContext db, List<Arrival> arrivals, bool hasFailed, CancellationToken cancellation)
    {
        HashSet<InboxPosition> positions = [];
        HashSet<Guid> messages;
        Dictionary<long, Marks> marks = [];
        try
        {
            foreach (Arrival each in arrivals.Where(static each => each.History is { Reached: < 0 }))
                await each.History!.LoadAsync(each.Own.Offset, cancellation);
            List<InboxPosition> unknown = [];
            foreach (Arrival each in arrivals)
            {
                if (each is not { Origin: null, History: { } history } || !await history.TryBeginAsync(db, each.Own, cancellation))
                    unknown.AddRange(each.Positions);
            }

            foreach (var partition in unknown.GroupBy(static each => each.PartitionId, static each => each.Offset))
                marks[partition.Key] = await InboxQueries.FindAsync(db, partition.Key, [.. partition], positions, cancellation);
            // A handler may have failed for lack of earlier records, and a duplicate joins the history.
            if (hasFailed || positions.Count > 0)
                await MarksAsync(db, arrivals, cancellation);
            messages = await InboxQueries.FindAsync(db, [.. arrivals.Select(static each => each.Message?.Id).OfType<Guid>()], cancellation);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            throw Outage(e);
        }

        CheckHistories(arrivals);
        Note(arrivals.Where(each => positions.Contains(each.Own)), isOwnCommit: false);
        return WithoutDuplicates(arrivals, positions, messages, marks);
    }

    private List<Arrival> WithoutDuplicates(
        List<Arrival> arrivals,
        HashSet<InboxPosition> positions,
        HashSet<Guid> messages,
        Dictionary<long, Marks> marks
    )
    {
        List<Arrival> fresh = [];
        foreach (Arrival each in arrivals)
        {
            if (!IsPruned(each, marks) && each.Positions.All(positions.Add) && (each.Message is null || messages.Add(each.Message.Id)))
                fresh.Add(each);
            else
            {
                parts.Logger.DuplicateSkipped(Group, each.Record.Partition, each.Record.Offset);
                Duplicates.Add(1, new KeyValuePair<string, object?>(MessagingTags.Group, Group));
            }
        }

        return fresh;
    }

    // Returns whether a record of a retry topic was written after its original was done and pruned, as by a worker that was frozen.
    private bool IsPruned(Arrival arrival, Dictionary<long, Marks> marks)
    {
        long committed = marks.GetValueOrDefault(arrival.Own.PartitionId).Committed;
        if (arrival.Own.Offset < committed)
            throw new InboxException(
                $"group '{Group}' reads {arrival.Record.Partition} at offset {arrival.Own.Offset}, but has handled it up to {committed}. Unless this worker has just lost the partition, the offsets were reset or have expired, or the log was restored or truncated. To handle the records from here on, call InboxAdmin.ReplayAsync(\"{Group}\", \"{arrival.Record.Partition.Topic}\"). If they are the old ones and shall be skipped, stop the workers and set the committed offset to {committed}"
            );
        return arrival.Origin is { } origin && origin.Offset < marks[origin.PartitionId].Floor;
    }

    private sealed record Arrival(
        int Index,
        ConsumedRecord Record,
        InboxPosition Own,
        InboxPosition? Origin,
        KafkaInboxMessage? Message,
        PartitionHistory? History
    )
    {
        /// <summary>Gets or sets the history; null if the partition is not assigned, or the record goes to another database.</summary>
        public PartitionHistory? History { get; set; } = History;

        /// <summary>Gets or sets the <see cref="PartitionHistory.Notes"/> before the last verification.</summary>
        public long Verified { get; set; }

        public InboxPosition[] Positions => Origin is { } origin ? [Own, origin] : [Own];
    }
}

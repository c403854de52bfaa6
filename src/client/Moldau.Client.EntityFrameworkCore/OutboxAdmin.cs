using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.EntityFrameworkCore.Sending;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Represents the state of an outbox, which is the same for all instances.</summary>
/// <param name="Backlog">The number of records that are due and not known to be sent, without the parked ones and those behind them.</param>
/// <param name="BacklogAge">How long the oldest of them has been due.</param>
/// <param name="Parked">The number of records that were refused.</param>
/// <param name="HeldBack">The number of records that wait behind a parked one with their key.</param>
/// <param name="StopReason">Why the relay has stopped; null if it has not.</param>
public sealed record OutboxStatus(long Backlog, TimeSpan BacklogAge, long Parked, long HeldBack, string? StopReason);

/// <summary>Inspects an outbox, and resolves its trouble. Works in any instance, and uses only the database. Thread-safe.</summary>
public class OutboxAdmin
{
    private static readonly TimeSpan DrainCheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly OutboxParts parts;

    internal OutboxAdmin(OutboxParts parts) => this.parts = parts;

    /// <summary>Returns the state of the outbox.</summary>
    public Task<OutboxStatus> GetStatusAsync(CancellationToken cancellation = default) =>
        parts.Database.RunAsync(async db =>
        {
            KafkaOutboxRelay? relay = await db.Rows<KafkaOutboxRelay>().SingleOrDefaultAsync(cancellation);
            (long now, long last) = (parts.NowMs, Math.Max(1, relay?.Batch ?? 0));
            // Later batches may have been stamped by now. Without an upper bound, PostgreSQL scans a table that has no statistics yet.
            var due = await db.Rows<KafkaOutboxRecord>()
                .Where(row => row.Batch == KafkaOutboxRecord.Waiting || (row.Batch >= last && row.Batch < long.MaxValue))
                .Where(row => row.DueAtMs <= now)
                .GroupBy(static row => 1)
                .Select(static rows => new
                {
                    Count = rows.LongCount(),
                    Since = rows.Min(row => row.DueAtMs > row.AddedAtMs ? row.DueAtMs : row.AddedAtMs),
                })
                .SingleOrDefaultAsync(cancellation);
            var held = await ParkedIn(db)
                .GroupBy(static row => 1)
                .Select(static rows => new
                {
                    Refused = rows.LongCount(row => row.Error != null),
                    Behind = rows.LongCount(row => row.Error == null),
                })
                .SingleOrDefaultAsync(cancellation);
            TimeSpan age = TimeSpan.FromMilliseconds(Math.Max(0, now - (due?.Since ?? now)));
            return new OutboxStatus(due?.Count ?? 0, age, held?.Refused ?? 0, held?.Behind ?? 0, relay?.StopReason);
        });

    /// <summary>Waits until Kafka has all records that are committed and due, as in a test or before a job exits.</summary>
    /// <param name="timeout">The longest time to wait, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="TimeoutException">Records are left. The message says how many, and why they are parked or the relay has stopped.</exception>
    public async Task WaitUntilDrainedAsync(TimeSpan timeout, CancellationToken cancellation = default)
    {
        using var over = new CancellationTokenSource(timeout, parts.Time);
        parts.Signal.Committed();
        while (await parts.Database.RunAsync(db => HasUnsentAsync(db, cancellation)))
        {
            if (over.IsCancellationRequested)
            {
                OutboxStatus status = await GetStatusAsync(cancellation);
                string? cause = status.StopReason ?? (await ListParkedAsync(1, cancellation) is [var first] ? first.Error : null);
                throw new TimeoutException(
                    $"the outbox of {parts.Database.Name} still has records (waiting: {status.Backlog}, parked: {status.Parked + status.HeldBack}): {cause ?? "check that a relay runs, and its log"}"
                );
            }

            await Task.Delay(DrainCheckInterval, parts.Time, cancellation);
        }
    }

    /// <summary>Returns the oldest records that were refused, with their <see cref="KafkaOutboxRecord.Error"/>.</summary>
    public async Task<IReadOnlyList<KafkaOutboxRecord>> ListParkedAsync(int limit = 100, CancellationToken cancellation = default) =>
        await parts.Database.RunAsync(db =>
            ParkedIn(db).Where(static row => row.Error != null).InSendingOrder().Take(limit).ToListAsync(cancellation)
        );

    /// <summary>Sends a parked record again, and after it those of its key.</summary>
    /// <returns>False if no parked record has the id.</returns>
    public Task<bool> RetryAsync(Guid messageId, CancellationToken cancellation = default) =>
        ReleaseAsync(messageId, drops: false, cancellation);

    /// <summary>Sends all parked records again, and those behind them.</summary>
    /// <returns>The number of these records.</returns>
    public Task<int> RetryAllAsync(CancellationToken cancellation = default) =>
        ChangeAsync(db => ParkedIn(db).RequeueAsync(cancellation), cancellation);

    /// <summary>Deletes a parked record, which is then never sent, and sends the later ones of its key.</summary>
    /// <returns>False if no parked record has the id.</returns>
    public Task<bool> DropAsync(Guid messageId, CancellationToken cancellation = default) =>
        ReleaseAsync(messageId, drops: true, cancellation);

    /// <summary>
    /// Lets a relay continue that has stopped because database and cluster do not match. It fences any other relay with its id. Records
    /// may then be sent a second time, with the same message ids, and a restored cluster gets only those again that are still in the table.
    /// </summary>
    /// <returns>False if the relay has not stopped.</returns>
    public async Task<bool> ResumeAsync(CancellationToken cancellation = default) =>
        await ChangeAsync(
            db =>
                db.Rows<KafkaOutboxRelay>()
                    .Where(static relay => relay.StopReason != null)
                    .ExecuteUpdateAsync(static set => set.SetProperty(relay => relay.IsResumed, true), cancellation),
            cancellation
        ) > 0;

    private static IQueryable<KafkaOutboxRecord> ParkedIn(DbContext db) => db.Rows<KafkaOutboxRecord>().InBatch(KafkaOutboxRecord.Parked);

    // One statement for all states, because rows move between them.
    private async Task<bool> HasUnsentAsync(DbContext db, CancellationToken cancellation)
    {
        long last = Math.Max(1, await db.Rows<KafkaOutboxRelay>().Select(static relay => relay.Batch).SingleOrDefaultAsync(cancellation));
        long now = parts.NowMs;
        return await db.Rows<KafkaOutboxRecord>()
            .AnyAsync(
                row =>
                    row.Batch == KafkaOutboxRecord.Parked
                    || (row.Batch == KafkaOutboxRecord.Waiting && row.DueAtMs <= now)
                    || (row.Batch >= last && row.Batch < long.MaxValue),
                cancellation
            );
    }

    private async Task<bool> ReleaseAsync(Guid messageId, bool drops, CancellationToken cancellation)
    {
        bool isFound = await ChangeAsync(ReleaseKeyAsync, cancellation) > 0;
        if (isFound && drops)
            parts.Logger.RecordDropped(parts.Database.Name, messageId);
        return isFound;

        async Task<int> ReleaseKeyAsync(DbContext db)
        {
            IQueryable<KafkaOutboxRecord> named = ParkedIn(db).Where(row => row.MessageId == messageId && row.Error != null);
            if (await named.Select(static row => new { row.KeyHash }).SingleOrDefaultAsync(cancellation) is not { } found)
                return 0;
            int changed = drops ? await named.ExecuteDeleteAsync(cancellation) : await named.RequeueAsync(cancellation);
            if (found.KeyHash is { } key)
                await ParkedIn(db).Where(row => row.KeyHash == key).RequeueAsync(cancellation);
            return changed;
        }
    }

    // Revokes the lease with the change. The relay has selected rows and knows the parked keys: it must start again to keep the order.
    private async Task<int> ChangeAsync(Func<DbContext, Task<int>> change, CancellationToken cancellation)
    {
        int changed = await parts.Database.RunAsync(async db =>
        {
            await using IDbContextTransaction transaction = await parts.BeginAsync(db, cancellation);
            await db.Rows<KafkaOutboxRelay>()
                .ExecuteUpdateAsync(static set => set.SetProperty(relay => relay.Owner, Guid.Empty), cancellation);
            int rows = await change(db);
            if (rows > 0)
                await transaction.CommitAsync(cancellation);
            return rows;
        });
        parts.Signal.Committed();
        return changed;
    }
}

/// <summary>Represents the administration of the outbox of a type of context, for an application with several.</summary>
/// <typeparam name="TContext">The context.</typeparam>
public sealed class OutboxAdmin<TContext> : OutboxAdmin
    where TContext : DbContext
{
    internal OutboxAdmin(OutboxParts parts)
        : base(parts) { }
}

using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;
using Moldau.Client.EntityFrameworkCore.Sending;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Telemetry;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>
/// Follows the records of a context until they are committed, discarded or reported (docs/design/consumers.md#outbox). The change tracker
/// holds their rows, so that they are kept and cleared like the application's changes. Like its context, not thread-safe.
/// </summary>
internal sealed class PendingRecords
{
    private static readonly ConditionalWeakTable<DbContext, PendingRecords> OfContexts = [];

    private static readonly Counter<long> Unsaved = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.outbox.unsaved",
        "{message}",
        "Number of records that were added, but neither saved nor discarded together with their changes."
    );

    private readonly DbContext db;
    private readonly DbContextId lease;
    private readonly OutboxParts parts;

    // Unlike ChangeTracker, it lists entries without detecting changes, and also while the context returns to its pool.
    private readonly IUpdateAdapter tracker;
    private readonly List<Attempt> attempts = [];
    private readonly DiscardedRecords discarded;
    private bool awaitsCommit;
    private bool needsSessionCheck;

    private PendingRecords(DbContext db, OutboxParts parts)
    {
        (this.db, lease, this.parts) = (db, db.ContextId, parts);
        parts.CheckOptions(db);
        tracker = db.GetService<IUpdateAdapterFactory>().Create();
        discarded = new DiscardedRecords(ReportDiscarded);
        db.SaveChangesFailed += (_, _) => OnSaveFailed();
        db.SavedChanges += (_, saved) => OnSaved(saved.AcceptAllChangesOnSuccess);
    }

    /// <summary>Gets the saves of the current commit; null if it has none.</summary>
    public CommitSaves? Commit { get; private set; }

    private Guid TransactionId => db.Database.CurrentTransaction?.TransactionId ?? Guid.Empty;

    public static PendingRecords? Find(DbContext db) =>
        OfContexts.TryGetValue(db, out PendingRecords? pending) && pending.lease == db.ContextId ? pending : null;

    public static PendingRecords Of(DbContext db, OutboxParts parts)
    {
        if (Find(db) is not { } pending)
            OfContexts.AddOrUpdate(db, pending = new PendingRecords(db, parts));
        return pending;
    }

    /// <param name="row">The record.</param>
    /// <param name="hasChosenId">Whether the application has chosen the message id, which then tells a repetition from a new record.</param>
    /// <exception cref="InvalidOperationException">The record would not be sent, or not once and in order.</exception>
    public void Add(KafkaOutboxRecord row, bool hasChosenId)
    {
        parts.Served.Check(db);
        UnitOfWork now = UnitOfWork.Of(db);
        MakeWay(row, hasChosenId, now);
        EntityEntry<KafkaOutboxRecord> entry = db.Add(row);
        if (!entry.Property(nameof(row.Id)).IsTemporary)
        {
            entry.State = EntityState.Detached;
            throw new InvalidOperationException(
                "the database must assign the ids of the outbox, because they are the order of its records. With HiLo in the model, add modelBuilder.Entity<KafkaOutboxRecord>().Property(row => row.Id).UseIdentityColumn()"
            );
        }

        if (attempts.Count == 0 || !attempts[^1].ContinuesIn(now))
            attempts.Add(new Attempt(now));
        attempts[^1].Add(row);
        awaitsCommit = true;
    }

    /// <summary>Forgets a record that the application has cancelled.</summary>
    public void Cancel(KafkaOutboxRecord row) => attempts.ForEach(attempt => attempt.Rows.Remove(row));

    public void OnSaving()
    {
        if (attempts.Exists(static attempt => attempt.FollowsSave))
            ForgetSettled();
        attempts.ForEach(static attempt => attempt.HasSaveBegun = true);
    }

    /// <summary>Notes that a save is about to open the connection.</summary>
    public void OnWriting(bool hasRecords)
    {
        attempts.ForEach(attempt => attempt.WrittenIn = TransactionId);
        needsSessionCheck = hasRecords && parts.Served.NeedsSessionCheck(db);
    }

    /// <summary>Returns what has to check the session before the first command of the current save; null afterwards.</summary>
    public ServedDatabases? TakeSessionCheck() => Interlocked.Exchange(ref needsSessionCheck, false) ? parts.Served : null;

    public void OnSaveFailed() => attempts.ForEach(static attempt => (attempt.HasSaveFailed, attempt.WrittenIn) = (true, null));

    public void OnRolledBack() => attempts.ForEach(static attempt => attempt.IsRolledBack = true);

    public void OnRolledBackToSavepoint() => attempts.ForEach(static attempt => attempt.IsPartlyRolledBack = true);

    public void OnBegun()
    {
        Commit = null;
        attempts.ForEach(static attempt => attempt.TransactionsBegun++);
    }

    /// <summary>
    /// Returns the saves that the commit needs first; null for none. It must not save if the context has other unsaved changes, because the
    /// records would then describe what has not happened.
    /// </summary>
    public CommitSaves? PrepareCommit()
    {
        // An interceptor may have chosen the database when the connection was opened.
        if (awaitsCommit)
            parts.Served.Check(db);
        ForgetSettled();
        if (attempts.Count == 0)
            return null;
        UnitOfWork now = UnitOfWork.Of(db);
        bool saves = attempts.TrueForAll(attempt => attempt.BelongsTo(now)) && OutboxExtension.IsActiveIn(db) && !HasOtherChanges();
        return Commit = saves ? new CommitSaves(tracker) : null;
    }

    public void OnCommitted()
    {
        if (Commit is not null)
            db.ChangeTracker.AcceptAllChanges();
        Commit = null;
        if (attempts.Exists(static attempt => attempt.FollowsSave))
            ForgetSettled();
        discarded.OnCommitted(TransactionId);
        foreach (Attempt attempt in attempts)
        {
            attempt.IsPassedOver = attempt.WrittenIn != Guid.Empty && attempt.WrittenIn != TransactionId;
            if (attempt.IsPassedOver && attempt.Unit.TransactionId == TransactionId)
                attempt.Unit = attempt.Unit with { TransactionId = null };
        }

        if (awaitsCommit)
            parts.Signal.Committed();
        awaitsCommit = attempts.Exists(static attempt => attempt.IsPassedOver);
    }

    /// <summary>Reports the records that the context takes with it, unless a failure has discarded the application's changes too.</summary>
    public void End()
    {
        OfContexts.Remove(db);
        ForgetSettled();
        List<KafkaOutboxRecord> lost = [.. attempts.Where(IsLost).SelectMany(static attempt => attempt.Rows)];
        if (lost.Count == 0)
            return;
        parts.Logger.RecordsUnsaved(parts.Database.Name, lost.Count, lost[0].Topic, lost[0].MessageId);
        Count(lost);
    }

    private void ReportDiscarded(List<KafkaOutboxRecord> lost)
    {
        parts.Logger.RecordsDiscarded(parts.Database.Name, lost.Count, lost[0].Topic, lost[0].MessageId);
        Count(lost);
    }

    private void Count(List<KafkaOutboxRecord> lost) =>
        Unsaved.Add(lost.Count, new KeyValuePair<string, object?>("db.context", parts.Database.Name));

    private bool IsLost(Attempt attempt)
    {
        if (attempt.IsPassedOver || attempt is { FollowsSave: true, WrittenIn: null, Unit: { TransactionId: null, Ambient: null } })
            return true;
        if (attempt.WrittenIn is not null || attempt.HasFailed || attempt.IsRolledBack)
            return false;
        // An exception alone proves nothing, because the application may have caught it and saved another context.
        return !(attempt.HasThrown && (attempt.Unit.TransactionId is not null || HasOtherChanges()));
    }

    private void OnSaved(bool areAccepted)
    {
        if (!areAccepted)
            attempts.FindAll(static attempt => attempt.HasSaveBegun).ForEach(attempt => attempt.WrittenIn = TransactionId);
        // EF Core raises the event after the interceptors, whose records this save has not written.
        attempts
            .FindAll(static attempt => attempt is { WrittenIn: null, HasSaveBegun: false })
            .ForEach(static attempt => attempt.FollowsSave = true);
        ForgetSettled();
        if (!awaitsCommit || db.Database.CurrentTransaction is not null)
            return;
        awaitsCommit = attempts.Count > 0;
        parts.Served.Check(db);
        if (UnitOfWork.AmbientOf(db) is Transaction ambient)
        {
            ambient.TransactionCompleted += (_, _) => parts.Signal.Committed();
            return;
        }

        // A single statement commits without a transaction.
        parts.Signal.Committed();
        if (db.Database.AutoTransactionBehavior == AutoTransactionBehavior.Never)
            parts.WarnOnce(
                "records were saved without a transaction (AutoTransactionBehavior.Never), so a failure can separate them from your changes. Begin a transaction"
            );
    }

    // Code that repeats only the save needs the leftover rows, and code that repeats Add would send them twice.
    private void MakeWay(KafkaOutboxRecord next, bool hasChosenId, UnitOfWork now)
    {
        if (!attempts.Exists(IsInTheWay))
            return;
        ForgetSettled();
        foreach (KafkaOutboxRecord row in attempts.Where(IsInTheWay).SelectMany(static attempt => attempt.Rows).ToList())
        {
            if (!hasChosenId)
                throw new InvalidOperationException(
                    $"the context still has an unsaved record for topic '{row.Topic}' from an attempt that has failed, and would send it too. Begin each attempt with a new context or ChangeTracker.Clear(), or pass the same messageId in each"
                );
            if (row.MessageId != next.MessageId)
                continue;
            db.Entry(row).State = EntityState.Detached;
            Cancel(row);
        }

        bool IsInTheWay(Attempt attempt) => attempt.IsLeftOverIn(now) || attempt.IsRepeatedBy(next);
    }

    // Forgets the rows that were saved, cancelled or cleared.
    private void ForgetSettled()
    {
        if (attempts.Count == 0)
            return;
        HashSet<KafkaOutboxRecord> added =
        [
            .. tracker
                .Entries.Where(static entry => entry.EntityState == EntityState.Added)
                .Select(static entry => entry.ToEntityEntry().Entity)
                .OfType<KafkaOutboxRecord>(),
        ];
        foreach (Attempt attempt in attempts)
        {
            // A row that a save has written has the id of the database.
            if (
                attempt is { FollowsSave: true, WrittenIn: null }
                && attempt.Rows.FindAll(row => row.Id == 0 && !added.Contains(row)) is [_, ..] cleared
            )
                discarded.Add(attempt.Unit, UnitOfWork.AmbientOf(db), cleared);
            attempt.Rows.RemoveAll(row => !added.Contains(row));
        }

        attempts.RemoveAll(static attempt => attempt.Rows.Count == 0);
    }

    private bool HasOtherChanges()
    {
        try
        {
            tracker.DetectChanges();
        }
        catch (InvalidOperationException)
        {
            // A change that cannot be saved, such as that of a key, must fail neither a commit nor Dispose.
            return true;
        }

        return tracker.Entries.Any(static entry =>
            entry.EntityState != EntityState.Unchanged && entry.EntityType.ClrType != typeof(KafkaOutboxRecord)
        );
    }
}

using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>Represents the transactions and the run of an execution strategy in which the application's code is.</summary>
internal readonly record struct UnitOfWork(Guid? TransactionId, TransactionInformation? Ambient, ExecutionStrategy? Strategy, int Retries)
{
    public static UnitOfWork Of(DbContext db) =>
        new(
            db.Database.CurrentTransaction?.TransactionId,
            AmbientOf(db)?.TransactionInformation,
            ExecutionStrategy.Current,
            RetriesOf(ExecutionStrategy.Current)
        );

    public static Transaction? AmbientOf(DbContext db) =>
        Transaction.Current ?? (db.Database.IsRelational() ? db.Database.GetEnlistedTransaction() : null);

    public static int RetriesOf(ExecutionStrategy? strategy) => strategy is null ? 0 : FailuresOf(strategy).Count;

    // A protected property. The event of a retry names neither the strategy nor the context.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_ExceptionsEncountered")]
    private static extern List<Exception> FailuresOf(ExecutionStrategy strategy);
}

/// <summary>Represents unsaved records that were added together, and what has happened to their context since.</summary>
internal sealed class Attempt(UnitOfWork unit)
{
    private static readonly AsyncLocal<StrongBox<bool>?> ThrownInFlow = new();

    private readonly StrongBox<bool> thrown = new();

    // Dispose cannot tell in any other way whether an exception ends the scope.
    static Attempt() => AppDomain.CurrentDomain.FirstChanceException += static (_, _) => ThrownInFlow.Value?.Value = true;

    public UnitOfWork Unit { get; set; } = unit;

    public List<KafkaOutboxRecord> Rows { get; } = [];

    /// <summary>Gets whether the code that has added the last record has thrown since. It may have caught the exception.</summary>
    public bool HasThrown => thrown.Value;

    /// <summary>Gets or sets the transaction in which the rows were last inserted; empty if it was none of the application's.</summary>
    public Guid? WrittenIn { get; set; }

    public bool HasSaveBegun { get; set; }

    /// <summary>Gets or sets whether the records were added at the end of a save, so that they describe changes that are written.</summary>
    public bool FollowsSave { get; set; }

    public bool HasSaveFailed { get; set; }

    public bool IsRolledBack { get; set; }

    /// <summary>Gets or sets whether a rollback to a savepoint may have undone the changes that the records describe.</summary>
    public bool IsPartlyRolledBack { get; set; }

    public int TransactionsBegun { get; set; }

    /// <summary>Gets or sets whether a transaction has committed without the records.</summary>
    public bool IsPassedOver { get; set; }

    public bool HasFailed =>
        HasSaveFailed || Unit.Ambient is { Status: TransactionStatus.Aborted } || UnitOfWork.RetriesOf(Unit.Strategy) > Unit.Retries;

    public void Add(KafkaOutboxRecord row)
    {
        Rows.Add(row);
        thrown.Value = false;
        ThrownInFlow.Value = thrown;
    }

    /// <summary>Returns whether nothing has happened that sets the records apart from a new one.</summary>
    public bool ContinuesIn(UnitOfWork now) =>
        now == Unit
        && !FollowsSave
        && !HasSaveBegun
        && !HasSaveFailed
        && !IsPartlyRolledBack
        && TransactionsBegun == 0
        && WrittenIn is null;

    /// <summary>Returns whether the records have outlived their attempt, so that a new record may be a repetition.</summary>
    public bool IsLeftOverIn(UnitOfWork now) => HasFailed || (Unit.TransactionId is { } own && own != now.TransactionId);

    /// <summary>Returns whether a record is added again after an interceptor has ended its save, for which EF Core has no event.</summary>
    public bool IsRepeatedBy(KafkaOutboxRecord next) =>
        HasSaveBegun
        && HasThrown
        && Rows.Exists(row =>
            (row.Topic, row.KeyHash, row.DueAtMs) == (next.Topic, next.KeyHash, next.DueAtMs)
            && row.Value.AsSpan().SequenceEqual(next.Value)
        );

    /// <summary>Returns whether a transaction lacks the records, although they were added in it or just before its first try.</summary>
    public bool BelongsTo(UnitOfWork now) =>
        WrittenIn != Guid.Empty
        && WrittenIn != now.TransactionId
        && !IsLeftOverIn(now)
        && !IsPartlyRolledBack
        && !IsPassedOver
        && TransactionsBegun <= 1 + now.Retries;
}

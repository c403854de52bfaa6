using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.EntityFrameworkCore.Adding;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>Represents what the classes of one outbox share.</summary>
internal sealed record OutboxParts : SharedParts
{
    public OutboxParts(SharedParts shared, OutboxOptions options)
        : base(shared)
    {
        Options = options;
        Format = new RowFormat(shared, options);
        Signal = new CommitSignal(shared);
        Served = new ServedDatabases(shared);
    }

    public OutboxOptions Options { get; }

    public RowFormat Format { get; }

    public CommitSignal Signal { get; }

    public ServedDatabases Served { get; }

    /// <summary>Gets the services of the application outside any scope.</summary>
    public required IServiceProvider Root { get; init; }

    /// <summary>Gets how often the instances without the lease look at it.</summary>
    public TimeSpan StandbyInterval => TimeSpan.FromTicks(Math.Min(Options.PollInterval.Ticks, Options.LeaseTime.Ticks / 4));

    /// <summary>Warns of a context whose saves and commits the outbox cannot take part in.</summary>
    public void CheckOptions(DbContext db)
    {
        if (db.Database.IsRelational() && !OutboxExtension.IsActiveIn(db))
            WarnOnce(
                "the context's options lack the outbox, so concurrent changes of a row can be sent out of order, and only SaveChanges saves records. Call UseOutbox() where you build the options, and do not replace EF Core's ICommandBatchPreparer or internal service provider"
            );
    }

    /// <summary>Begins a transaction that locks the relay's row. PostgreSQL ends it if this process freezes, so that another can take over.</summary>
    public async Task<IDbContextTransaction> BeginAsync(DbContext db, CancellationToken cancellation)
    {
        IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(System.Data.IsolationLevel.ReadCommitted, cancellation);
        if (Database.IsPostgres(db))
            await db.Database.ExecuteSqlRawAsync(
                FormattableString.Invariant($"SET LOCAL idle_in_transaction_session_timeout = {Options.LeaseTime.TotalMilliseconds:0}"),
                cancellation
            );
        return transaction;
    }
}

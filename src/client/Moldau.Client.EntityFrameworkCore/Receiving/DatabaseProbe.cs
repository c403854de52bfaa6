using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>Finds out whether the database or the record has caused the failure of a handler. Thread-safe.</summary>
internal sealed class DatabaseProbe(Inbox inbox)
{
    /// <summary>Returns normally if the failure counts against the record.</summary>
    /// <exception cref="InboxException">The handler has waited for a lock, or a write fails that has nothing to do with the record.</exception>
    /// <exception cref="SuspectedOutageException">Only other records can tell.</exception>
    public async Task ThrowIfOutageAsync(Exception failure, HandlerWatch call, CancellationToken cancellation)
    {
        if (failure is InboxException || DatabaseErrors.In(failure) is not { } error)
            return;
        bool hasTimedOut = DatabaseErrors.IsTimeout(error) && (call.HasCommandFailed || failure is DbUpdateException);
        try
        {
            await inbox.Parts.Database.RunAsync(db => WriteAsync(db, cancellation));
            if (hasTimedOut)
                await inbox.Parts.Database.RunAsync(db => TouchTablesAsync(db, call.LastCommand, cancellation));
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            throw inbox.Outage(e);
        }

        // The probe meets neither the lock of a row, nor a lock that has just been released.
        bool? hasWaited = hasTimedOut && call.Locks is { } locks ? await locks.HasWaitedAsync(cancellation) : null;
        if (hasWaited == true || DatabaseErrors.IsLockTimeout(error))
            throw new InboxException(
                $"a handler of group '{inbox.Group}' waits for the lock of another transaction: {error.Message}",
                failure
            );
        if (hasTimedOut ? hasWaited is null || call.IsLastCommandLocking : DatabaseErrors.SuggestsOutage(error))
            throw new SuspectedOutageException(error.Message, failure);
    }

    // A migration that locks a table of the application times out every record, while the tables of the inbox work.
    private static async Task<bool> TouchTablesAsync(DbContext db, string failedSql, CancellationToken cancellation)
    {
        ISqlGenerationHelper sql = db.GetService<ISqlGenerationHelper>();
        foreach (
            ITable table in db
                .Model.GetRelationalModel()
                .Tables.Where(table => failedSql.Contains(table.Name, StringComparison.OrdinalIgnoreCase))
        )
        {
            string name = sql.DelimitIdentifier(table.Name, table.Schema);
            string touch =
                $"SELECT 1 FROM {name} WHERE 1 = 0" + (Database.IsPostgres(db) ? $"; LOCK TABLE {name} IN ROW EXCLUSIVE MODE" : "");
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(cancellation);
            try
            {
                await db.Database.ExecuteSqlRawAsync(touch, cancellation);
            }
            catch (DbException e) when (!DatabaseErrors.IsTimeout(e))
            {
                // The application need not have the right to read and write each table.
            }
        }

        return true;
    }

    private async Task<bool> WriteAsync(DbContext db, CancellationToken cancellation)
    {
        Guid id = Guid.CreateVersion7();
        long partition = StableHash.Of($"probe {id}");
        await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(cancellation);
        await db.InsertAsync(new KafkaInboxRecord { PartitionId = partition }, cancellation);
        await db.Rows<KafkaInboxRecord>().Where(row => row.PartitionId == partition).ExecuteDeleteAsync(cancellation);
        // It has expired, so that the next pruning deletes it.
        if (inbox.Options.MessageId is not null)
            await db.InsertAsync(new KafkaInboxMessage { Id = id }, cancellation);
        await transaction.CommitAsync(cancellation);
        return true;
    }
}

/// <summary>The exception for an error of the database that pauses the worker, unless other records succeed while it repeats.</summary>
internal sealed class SuspectedOutageException(string message, Exception inner) : Exception(message, inner);

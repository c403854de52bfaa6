using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>Saves the records that are left when a transaction commits. They stay pending until the commit has succeeded.</summary>
internal sealed class CommitInterceptor : DbTransactionInterceptor
{
    public override InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    )
    {
        if (eventData.Context is { } db && PendingRecords.Find(db)?.PrepareCommit() == true)
            db.SaveChanges(acceptAllChangesOnSuccess: false);
        return result;
    }

    public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    )
    {
        if (eventData.Context is { } db && PendingRecords.Find(db)?.PrepareCommit() == true)
            await db.SaveChangesAsync(acceptAllChangesOnSuccess: false, cancellationToken);
        return result;
    }
}

using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>
/// Saves the records that are left when a transaction commits, and what the application's interceptors add after that save. They stay pending
/// until the commit has succeeded.
/// </summary>
internal sealed class CommitInterceptor : DbTransactionInterceptor
{
    public override InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    )
    {
        using CommitSaves? saves = SavesOf(eventData);
        while (saves?.NeedsAnother() == true)
            eventData.Context!.SaveChanges(acceptAllChangesOnSuccess: false);
        return result;
    }

    public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    )
    {
        using CommitSaves? saves = SavesOf(eventData);
        while (saves?.NeedsAnother() == true)
            await eventData.Context!.SaveChangesAsync(acceptAllChangesOnSuccess: false, cancellationToken);
        return result;
    }

    private static CommitSaves? SavesOf(TransactionEventData commit) =>
        commit.Context is { } db ? PendingRecords.Find(db)?.PrepareCommit() : null;
}

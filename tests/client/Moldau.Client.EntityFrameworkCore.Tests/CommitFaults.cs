using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>Runs code of a test before and after the commits of database transactions.</summary>
internal sealed class CommitFaults : DbTransactionInterceptor
{
    public Func<DbContext, Task> Before { get; set; } = static _ => Task.CompletedTask;

    public Func<DbContext, Task> After { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Returns what Npgsql throws when a connection breaks. Execution strategies retry it.</summary>
    public static Exception LostResponse() => new NpgsqlException("the response to the commit was lost", new IOException());

    public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    )
    {
        await Before(eventData.Context!);
        return result;
    }

    public override Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken = default
    ) => After(eventData.Context!);
}

using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>Checks the session just before a save inserts records. Only then is the connection open and has the tenant's search path.</summary>
internal sealed class SessionInterceptor : DbCommandInterceptor
{
    public override InterceptionResult<DbDataReader> ReaderExecuting(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result
    )
    {
        if (PendingOf(eventData)?.TakeSessionCheck() is { } served)
            served.CheckSession(eventData.Context!, OutboxTable.IdIn(eventData.Context!));
        return result;
    }

    public override async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default
    )
    {
        if (PendingOf(eventData)?.TakeSessionCheck() is { } served)
            served.CheckSession(eventData.Context!, await OutboxTable.IdInAsync(eventData.Context!, cancellationToken));
        return result;
    }

    private static PendingRecords? PendingOf(CommandEventData command) =>
        command is { CommandSource: CommandSource.SaveChanges, Context: DbContext db } ? PendingRecords.Find(db) : null;
}

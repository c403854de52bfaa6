using System.Text;
using Npgsql;

namespace Moldau.Connect.Postgres;

/// <summary>Reads from a table the values that a change lacks. Not thread-safe.</summary>
/// <remarks>
/// <para>
/// It does so for Debezium's <c>ReselectColumnsPostProcessor</c>, and for each table whose rows a snapshot has yet to bring: a placeholder
/// stands for the value in an earlier record, which such a row may not have.
/// </para>
/// <para>The values are those of this moment, and can be newer than the change. A later change then follows with the same ones.</para>
/// </remarks>
internal sealed class Reselection(TaskParts parts)
{
    // Each attempt at a table that is locked holds up the changes of all tables.
    private static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(5);

    private readonly ReselectSettings? settings = parts.Settings.Reselect;
    private readonly TableStates states = parts.Watch.States;
    private readonly Dictionary<string, (Failure Failure, long At)> failed = [];
    private uint? visibleXid;

    private enum FailureKind
    {
        /// <summary>The row has been deleted or has another key, so a later change follows.</summary>
        RowGone,

        /// <summary>The table cannot be read at this moment.</summary>
        Busy,

        /// <summary>The role may not read all rows of the table.</summary>
        Forbidden,

        /// <summary>PostgreSQL refuses the query for another reason.</summary>
        Refused,
    }

    /// <summary>Returns the cells of a layout that the post-processor reads.</summary>
    public static int[] CellsOf(TableLayout layout, ReselectSettings? settings) =>
        [
            .. from cell in Enumerable.Range(0, layout.Columns.Count)
            where settings is not null && layout.IsRead(cell) && settings.Filter.Admits($"{layout.FullName}:{layout.Columns[cell].Name}")
            select cell,
        ];

    /// <summary>Fills the cells that the new row of a change lacks.</summary>
    /// <param name="message">The change, which the table has parsed.</param>
    /// <param name="xid">Its transaction.</param>
    /// <exception cref="ConnectException">The row cannot be read, and the configuration makes that an error.</exception>
    public async ValueTask FillAsync(StreamedTable table, ReadOnlyMemory<byte> message, uint xid, CancellationToken cancellation)
    {
        TableLayout layout = table.Layout!;
        bool awaitsRows = table.Unchanged.Count > 0 && states.AwaitsRows(layout.FullName);
        if (!awaitsRows && table.ReselectedCells.Length == 0)
            return;
        int[] configured = [.. table.ReselectedCells.Where(cell => IsWanted(table, cell))];
        int[] wanted = [.. configured.Union(table.Unchanged.Where(cell => awaitsRows && layout.IsRead(cell)))];
        if (wanted.Length == 0 || await TryFillAsync(table, wanted, message, xid, cancellation) is not { } failure)
            return;
        // With another key, the row may have moved to where the snapshot has been.
        if (awaitsRows && table.HasOld && failure.MayPass)
            states.RestartReads(layout.FullName);
        if (configured.Length > 0)
            Report(table, configured, failure);
    }

    private static FailureKind KindOf(PostgresException refusal) =>
        refusal switch
        {
            { IsTransient: true } or { SqlState: PostgresErrorCodes.LockNotAvailable } => FailureKind.Busy,
            { SqlState: PostgresErrorCodes.InsufficientPrivilege } => FailureKind.Forbidden,
            _ => FailureKind.Refused,
        };

    private static string NameOf(TableLayout layout, int cell) => Database.Identifier(layout.Columns[cell].Name);

    private bool IsWanted(StreamedTable table, int cell) =>
        table.Unchanged.Contains(cell) ? settings!.ReadsUnchanged : table.Cells[cell] is null && settings!.ReadsNulls;

    private async Task<Failure?> TryFillAsync(
        StreamedTable table,
        int[] wanted,
        ReadOnlyMemory<byte> message,
        uint xid,
        CancellationToken cancellation
    )
    {
        TableLayout layout = table.Layout!;
        TimeProvider time = parts.Context.Time;
        if (failed.TryGetValue(layout.FullName, out (Failure Failure, long At) last) && time.GetElapsedTime(last.At) < FailurePause)
            return last.Failure;
        failed.Remove(layout.FullName);
        if (QueryOf(table, wanted, message.Span) is not { } query)
            return new(FailureKind.RowGone, "the change has no key");
        Failure? failure = await QueryAsync(table, wanted, query, xid, cancellation);
        if (failure is { MayPass: true })
            failed[layout.FullName] = (failure, time.GetTimestamp());
        return failure;
    }

    private string? QueryOf(StreamedTable table, int[] wanted, ReadOnlySpan<byte> message)
    {
        TableLayout layout = table.Layout!;
        IEnumerable<string> keyNames = settings is { UsesRecordKey: true } ? layout.RecordKey : layout.OwnKey;
        int[] key = [.. Enumerable.Range(0, layout.Columns.Count).Where(cell => keyNames.Contains(layout.Columns[cell].Name))];
        string?[] texts = table.TextsOf(key, message);
        if (key.Length == 0 || texts.Contains(null))
            return null;
        Target target = layout.Target;
        string name = $"{Database.Identifier(target.Schema)}.{Database.Identifier(target.Name)}";
        string from = target.IsPartitioned ? name : $"ONLY {name}";
        string values = string.Join(", ", wanted.Select(cell => NameOf(layout, cell)));
        string condition = string.Join(" AND ", key.Zip(texts, (cell, text) => $"{NameOf(layout, cell)} = {Database.Literal(text!)}"));
        // Another table may have taken the name.
        return Invariant($"SELECT {values} FROM {from} WHERE {condition} AND {Database.Literal(name)}::regclass = {target.Oid} LIMIT 2");
    }

    private async Task<Failure?> QueryAsync(StreamedTable table, int[] wanted, string query, uint xid, CancellationToken cancellation)
    {
        // The query would otherwise find the values from before the change.
        if (visibleXid != xid && !await Visibility.AwaitAsync(parts.Database, [xid], parts.Context.Time, cancellation))
            return new(FailureKind.Busy, Visibility.Delay);
        visibleXid = xid;
        List<string?[]> rows;
        try
        {
            rows = await parts.Database.QueryBrieflyAsync(query, cancellation);
        }
        catch (PostgresException refusal) when (Database.ConcernsStatement(refusal))
        {
            return new(KindOf(refusal), Database.TextOf(refusal));
        }
        if (rows is not [var row])
            return new(FailureKind.RowGone, "its key does not find one row any more");
        foreach ((int cell, string? text) in wanted.Zip(row))
        {
            table.Cells[cell] = text is null ? null : table.Layout!.Parse(cell, Encoding.UTF8.GetBytes(text));
            table.Unchanged.Remove(cell);
        }
        return null;
    }

    private void Report(StreamedTable table, int[] configured, Failure failure)
    {
        TableLayout layout = table.Layout!;
        // A NULL in a change is the value itself, so only a TOAST value can be lost.
        int[] lost = [.. configured.Intersect(table.Unchanged)];
        string column = layout.Columns[lost.FirstOrDefault(configured[0])].Name;
        string problem = $"could not be read again for a change: {failure.Cause}";
        if (settings!.FailsOnError)
        {
            string error = $"The column {layout.FullName}.{column} {problem}, and reselect.error.handling.mode is fail.";
            throw failure.Kind == FailureKind.Busy ? new RetriableException(error) : new ConnectException(error);
        }
        if (lost.Length == 0 || failure.Kind == FailureKind.RowGone)
            parts.Rules.Warn($"{layout.FullName}.{column}", problem);
        else if (failure.MayPass)
            states.MarkUnread(layout.FullName, $"The column {column} {problem}.");
        else
            parts.Rules.Lose(layout.FullName, column, problem);
    }

    private sealed record Failure(FailureKind Kind, string Cause)
    {
        /// <summary>Gets whether it concerns the whole table, which a snapshot can read once it is over.</summary>
        public bool MayPass => Kind is FailureKind.Busy or FailureKind.Forbidden;
    }
}

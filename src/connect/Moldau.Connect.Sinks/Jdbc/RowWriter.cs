using Npgsql;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Represents the first record that was not written.</summary>
/// <param name="Index">Its place in the batch.</param>
/// <param name="Misfit">Why its table cannot take it; null if a table has changed, so that its row has to be made again.</param>
internal readonly record struct Unwritten(int Index, Misfit? Misfit);

/// <summary>Writes rows in one transaction with their offsets, and finds the row that PostgreSQL refuses.</summary>
/// <param name="offsets">The stored offsets; null for at-least-once.</param>
internal sealed class RowWriter(
    NpgsqlConnection connection,
    TableCatalog catalog,
    TableChanges changes,
    OffsetTable? offsets,
    ISinkTaskContext context
)
{
    private const string SequenceExhausted = "2200H";

    /// <summary>Writes rows in their order, and reports bad ones. Returns null if it has reached their end.</summary>
    public async Task<Unwritten?> WriteAsync(ReadOnlyMemory<Row> rows, CancellationToken cancellation)
    {
        if (rows.IsEmpty || await TryWriteAsync(rows, cancellation) is not { } failure)
            return null;
        Row first = rows.Span[0];
        foreach (Table table in TablesOf(rows.Span))
        {
            if (await catalog.RefreshAsync(table, cancellation))
                return new(first.Index, null);
        }
        // The table was changed, and changed back.
        if (Guard.Columns.HasCaused(failure))
            throw new RetriableException("the columns of a table have changed during a write", failure);
        if (!IsFaultOfRow(failure))
            throw new RetriableException($"PostgreSQL fails: {failure.Message}", failure);
        // PostgreSQL does not say which row has failed, so the rows are halved until one is left.
        if (rows.Length > 1)
            return await WriteAsync(rows[..(rows.Length / 2)], cancellation) ?? await WriteAsync(rows[(rows.Length / 2)..], cancellation);
        if (MisfitOf(first, failure) is { } misfit)
            return new(first.Index, misfit);
        await context.ReportAsync(
            first.Record,
            new($"PostgreSQL refuses the row ({failure.SqlState}): {failure.MessageText}"),
            cancellation
        );
        return null;
    }

    private static HashSet<Table> TablesOf(ReadOnlySpan<Row> rows)
    {
        HashSet<Table> tables = new(ReferenceEqualityComparer.Instance);
        for (int i = 0; i < rows.Length; i++)
        {
            if (i == 0 || rows[i].Statement != rows[i - 1].Statement)
                tables.Add(rows[i].Statement.Layout.Table);
        }
        return tables;
    }

    // The classes: a key met twice, invalid data, a violated constraint, a value too large, and the RAISE of a trigger. A row that no
    // partition of its table takes has the code of a check, without naming one: the table is at fault there.
    private static bool IsFaultOfRow(PostgresException failure) =>
        failure is not { SqlState: PostgresErrorCodes.CheckViolation, ConstraintName: null }
        && failure.SqlState != SequenceExhausted
        && (failure.SqlState[..2] is "21" or "22" or "23" || failure.SqlState == PostgresErrorCodes.RaiseException || IsTooLarge(failure));

    // A database that has stopped writing because of its transaction ids has the same code. Unlike messages, routines are not translated.
    private static bool IsTooLarge(PostgresException failure) =>
        failure
            is {
                SqlState: PostgresErrorCodes.ProgramLimitExceeded,
                Routine: "RelationGetBufferForTuple"
                    or "index_form_tuple"
                    or "index_form_tuple_context"
                    or "_bt_check_third_page"
                    or "GinFormTuple"
                    or "make_tsvector"
            };

    // Each run of rows with the same statement is one command.
    private static void AddRows(NpgsqlBatch batch, ReadOnlySpan<Row> rows)
    {
        while (!rows.IsEmpty)
        {
            RowStatement statement = rows[0].Statement;
            int count = 1;
            while (count < rows.Length && rows[count].Statement == statement)
                count++;
            batch.BatchCommands.Add(statement.CommandFor(rows[..count]));
            rows = rows[count..];
        }
    }

    // Only PostgreSQL knows whether a null stays one, because a default or a trigger may fill the column.
    private Misfit? MisfitOf(Row row, PostgresException failure)
    {
        RowLayout layout = row.Statement.Layout;
        if (Guard.Rows.HasCaused(failure))
            return TableChanges.ForUnavailable(layout.Table, row.Statement.Kept);
        return failure.SqlState == PostgresErrorCodes.NotNullViolation
            ? changes.ForNull(layout.Table, layout.Shape, failure.ColumnName, failure.MessageText)
            : null;
    }

    private async Task<PostgresException?> TryWriteAsync(ReadOnlyMemory<Row> rows, CancellationToken cancellation)
    {
        OffsetMove? move = offsets is null ? null : await offsets.PrepareAsync(rows, cancellation);
        await using NpgsqlBatch batch = Commands.Transaction(connection);
        // The offsets come first, so that a zombie's rows are not taken for bad ones. The guards come last, when the tables are locked.
        if (move is not null)
            batch.BatchCommands.Add(move.Command);
        AddRows(batch, rows.Span);
        foreach (Table table in TablesOf(rows.Span))
            batch.BatchCommands.Add(TableCatalog.GuardOf(table));
        try
        {
            await batch.ExecuteNonQueryAsync(cancellation);
        }
        catch (PostgresException failure)
        {
            move?.ThrowIfFenced(failure);
            return failure;
        }
        move?.Apply();
        return null;
    }
}

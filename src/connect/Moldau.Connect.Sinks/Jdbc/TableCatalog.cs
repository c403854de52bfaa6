using Microsoft.Extensions.Logging;
using Moldau.Connect.Sinks.Jdbc.Values;
using Npgsql;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Represents a column of a table.</summary>
/// <param name="Type">The type; for a domain, the type below it.</param>
/// <param name="Declared">The type as it was declared, for messages.</param>
internal sealed record TableColumn(string Name, ColumnType Type, string Declared, bool IsDomain, bool IsRequired);

/// <summary>Represents a table as it was last read. One that does not exist has no columns.</summary>
/// <param name="Name">The name in statements.</param>
/// <param name="Fingerprint">A text that changes with the name, type or nullability of any column.</param>
internal sealed record Table(string Name, TableColumn[] Columns, string Fingerprint)
{
    public bool Exists => Columns.Length > 0;

    public TableColumn? Find(string name) =>
        Array.Find(Columns, column => column.Name == name)
        ?? Array.Find(Columns, column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
}

/// <summary>Reads, remembers and changes the columns of tables.</summary>
internal sealed class TableCatalog(NpgsqlConnection connection, ILogger logger)
{
    private const int CachedTablesMax = 1000;

    private const string Fingerprint = """
        (SELECT coalesce(string_agg(concat_ws(':', attname, atttypid, atttypmod, attnotnull), ',' ORDER BY attnum), '')
         FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped)
        """;

    // A cast to a domain would cut texts, so a column of a domain gets the type below it.
    private const string ColumnsQuery = $"""
        WITH RECURSIVE c(name, type, modifier, declared, domain, required) AS (
          SELECT attname, atttypid, atttypmod, format_type(atttypid, atttypmod), false, attnotnull
          FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped
          UNION ALL SELECT name, typbasetype, typtypmod, declared, true, required FROM c JOIN pg_type ON oid = type WHERE typtype = 'd')
        SELECT name::text, format_type(type, -1), modifier, declared, domain, required, {Fingerprint}
        FROM c JOIN pg_type ON oid = type WHERE typtype <> 'd'
        """;

    private readonly Dictionary<string, Table> tables = [];

    /// <summary>
    /// Returns a guard that fails if a table differs from what was read. It holds for a transaction that has locked the table.
    /// </summary>
    public static NpgsqlBatchCommand GuardOf(Table table) =>
        Commands.Of(Guard.Columns.Query($"{Fingerprint} = $2"), table.Name, table.Fingerprint);

    /// <summary>Returns a table. The instance stays the same until <see cref="RefreshAsync"/> finds a change.</summary>
    public async ValueTask<Table> GetAsync(string name, CancellationToken cancellation) =>
        tables.GetValueOrDefault(name) ?? Remember(await ReadAsync(name, cancellation));

    /// <summary>Reads a table again, and returns whether it has changed.</summary>
    public async Task<bool> RefreshAsync(Table table, CancellationToken cancellation)
    {
        Table now = await ReadAsync(table.Name, cancellation);
        if (now.Fingerprint == table.Fingerprint)
            return false;
        tables.Remove(table.Name);
        Remember(now);
        return true;
    }

    /// <summary>Creates or alters a table, unless somebody has changed it since it was read: a wider column must not be narrowed.</summary>
    public async Task ChangeAsync(Table table, string statement, CancellationToken cancellation)
    {
        await using NpgsqlBatch batch = Commands.Transaction(connection);
        if (table.Exists)
        {
            // Outside a block, LOCK needs a BEGIN, which would leave the transaction open after a failure.
            batch.BatchCommands.Add(new($"DO {PostgresText.Literal($"BEGIN LOCK TABLE {table.Name}; END")}"));
            batch.BatchCommands.Add(GuardOf(table));
        }
        batch.BatchCommands.Add(new(statement));
        try
        {
            await batch.ExecuteNonQueryAsync(cancellation);
        }
        catch (PostgresException failure)
        {
            if (await RefreshAsync(table, cancellation))
                return;
            throw new RetriableException($"PostgreSQL refuses {statement}: {failure.MessageText}", failure);
        }
        logger.TableChanged(statement);
        if (!await RefreshAsync(table, cancellation))
            throw new RetriableException($"{statement} has not changed the columns of the table");
    }

    // Another task may create a missing table at any time.
    private Table Remember(Table table)
    {
        if (tables.Count >= CachedTablesMax)
            tables.Clear();
        if (table.Exists)
            tables[table.Name] = table;
        return table;
    }

    private async Task<Table> ReadAsync(string name, CancellationToken cancellation)
    {
        await using NpgsqlBatch query = new(connection) { BatchCommands = { Commands.Of(ColumnsQuery, name) } };
        await using NpgsqlDataReader rows = await query.ExecuteReaderAsync(cancellation);
        List<TableColumn> columns = [];
        string fingerprint = "";
        while (await rows.ReadAsync(cancellation))
        {
            ColumnType type = new(rows.GetString(1), rows.GetInt32(2));
            columns.Add(new(rows.GetString(0), type, rows.GetString(3), rows.GetBoolean(4), rows.GetBoolean(5)));
            fingerprint = rows.GetString(6);
        }
        return new(name, [.. columns], fingerprint);
    }
}

using Microsoft.Extensions.Logging;
using Npgsql;
using static Moldau.Connect.Sinks.Jdbc.PostgresText;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Represents a column of a table.</summary>
/// <param name="Type">Its type without a length: a cast to <c>varchar(5)</c> would cut a longer text instead of failing.</param>
/// <param name="Scale">The digits that a <c>numeric</c> keeps after the point; null if it keeps all.</param>
internal sealed record TableColumn(string Name, string Type, int? Scale)
{
    /// <summary>Returns whether values of a schema can lose digits or their time of day in this column.</summary>
    public bool Rounds(Schema schema) =>
        Type switch
        {
            "real" => schema.Type == DataType.Float64,
            "date" => schema.Name?.EndsWith("Timestamp", StringComparison.Ordinal) == true,
            "numeric" => Scale is { } digits
                && (
                    schema.Logical == LogicalType.Decimal
                        ? schema.Scale > digits
                        : schema.Type is DataType.Float32 or DataType.Float64 or DataType.Struct
                ),
            _ => false,
        };
}

/// <summary>Finds the columns for the fields of records, and creates tables and columns where the configuration allows it.</summary>
internal sealed class TableCatalog(NpgsqlConnection connection, ConnectConfig config, ILogger logger)
{
    // A cast to a domain would cut texts too, so a column of a domain gets the type below it.
    private const string ColumnsQuery = """
        WITH RECURSIVE c(name, type, modifier) AS (
          SELECT attname, atttypid, atttypmod FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped
          UNION ALL SELECT name, typbasetype, typtypmod FROM c JOIN pg_type ON oid = type WHERE typtype = 'd')
        SELECT name::text, format_type(type, -1), substring(format_type(type, modifier) FROM '^numeric\(\d+,(.*)\)$')::int
        FROM c JOIN pg_type ON oid = type WHERE typtype <> 'd'
        """;

    public bool CreatesTables => config.GetBoolean("auto.create");

    /// <summary>Returns a table's name for a statement.</summary>
    public string NameOf(RowShape shape) =>
        shape.Table.Length < 3 || (shape.Table.Length == 3 && shape.Table[0] == connection.Database)
            ? string.Join('.', shape.Table.TakeLast(2).Select(Identifier))
            : throw new ConfigException(
                "table.name.format",
                $"'{string.Join('.', shape.Table)}' is no table of the database {connection.Database}, because dots separate database, schema and table. "
                    + "Set this key, or shorten the topic with the transformation RegexRouter"
            );

    /// <summary>Returns the column of each field.</summary>
    /// <exception cref="RetriableException">The table or a column is missing. The records are good, and wait until it has been created.</exception>
    public async Task<TableColumn[]> ColumnsAsync(RowShape shape, CancellationToken cancellation)
    {
        string table = NameOf(shape);
        List<TableColumn> columns = await ReadAsync(table, cancellation);
        RowField[] missing = [.. shape.Fields.Where(field => Find(columns, field) is null)];
        if (missing.Length > 0)
        {
            await ChangeAsync(columns.Count == 0 ? Creation(table, shape) : Alteration(table, missing), cancellation);
            return await ColumnsAsync(shape, cancellation);
        }
        TableColumn[] found = [.. shape.Fields.Select(field => Find(columns, field)!)];
        foreach ((TableColumn column, RowField _) in found.Zip(shape.Fields).Where(static each => each.First.Rounds(each.Second.Schema)))
            logger.ColumnRounds(column.Name, table, column.Type);
        foreach (
            string name in shape.IsDeletion
                ? []
                : config
                    .GetList("fields.whitelist")
                    .Except(shape.Fields.Select(static field => field.Name), StringComparer.OrdinalIgnoreCase)
        )
            logger.FieldAbsent(table, name);
        return found;
    }

    /// <summary>Returns whether a table exists. A tombstone cannot create one, because it has only the key.</summary>
    public async Task<bool> ExistsAsync(RowShape shape, CancellationToken cancellation) =>
        (await ReadAsync(NameOf(shape), cancellation)).Count > 0;

    private static TableColumn? Find(List<TableColumn> columns, RowField field) =>
        columns.Find(column => column.Name == field.Name)
        ?? columns.Find(column => column.Name.Equals(field.Name, StringComparison.OrdinalIgnoreCase));

    private string Creation(string table, RowShape shape)
    {
        if (!CreatesTables)
            throw new RetriableException($"the table {table} does not exist: create it, or set auto.create=true");
        string[] keys = [.. shape.Fields.Where(static field => field.IsKey).Select(static field => Identifier(field.Name))];
        IEnumerable<string> columns = shape.Fields.Select(static field => Definition(field) + (field.Schema.IsOptional ? "" : " NOT NULL"));
        return $"CREATE TABLE {table} ({string.Join(", ", keys.Length == 0 ? columns : columns.Append($"PRIMARY KEY ({string.Join(", ", keys)})"))})";
    }

    // New columns allow nulls, because older rows and records lack them.
    private string Alteration(string table, RowField[] missing) =>
        config.GetBoolean("auto.evolve") && !Array.Exists(missing, static field => field.IsKey)
            ? $"ALTER TABLE {table} {string.Join(", ", missing.Select(static field => "ADD COLUMN " + Definition(field)))}"
            : throw new RetriableException(
                $"the table {table} lacks the columns {string.Join(", ", missing.Select(static field => Identifier(field.Name)))}: add them, "
                    + "leave them out with fields.whitelist, or set auto.evolve=true, which adds all but those of the primary key"
            );

    private static string Definition(RowField field)
    {
        string type = TypeOf(field.Schema);
        return $"{Identifier(field.Name)} {type}{(Of(field.Schema, field.Schema.DefaultValue, type) is { } text ? " DEFAULT " + Literal(text) : "")}";
    }

    private async Task ChangeAsync(string statement, CancellationToken cancellation)
    {
        // A batch sends its text as it is. A command would look for semicolons and parameters in it.
        await using NpgsqlBatch batch = new(connection) { BatchCommands = { new(statement) } };
        await batch.ExecuteNonQueryAsync(cancellation);
        logger.TableChanged(statement);
    }

    private async Task<List<TableColumn>> ReadAsync(string table, CancellationToken cancellation)
    {
        await using NpgsqlCommand query = new(ColumnsQuery, connection)
        {
            Parameters = { new NpgsqlParameter<string> { TypedValue = table } },
        };
        await using NpgsqlDataReader rows = await query.ExecuteReaderAsync(cancellation);
        List<TableColumn> columns = [];
        while (await rows.ReadAsync(cancellation))
            columns.Add(new(rows.GetString(0), rows.GetString(1), rows.IsDBNull(2) ? null : rows.GetInt32(2)));
        return columns;
    }
}

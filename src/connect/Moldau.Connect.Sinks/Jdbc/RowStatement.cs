using Npgsql;
using static Moldau.Connect.Sinks.Jdbc.PostgresText;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Represents a record with the text of its columns.</summary>
internal readonly record struct Row(SinkRecord Record, RowStatement Statement, string?[] Values);

/// <summary>
/// Represents the statement that writes any number of records of one shape. Each column is one parameter, an array of texts, which the server
/// casts to the column's type. So the statement is planned once for a batch, and strings fit columns such as <c>uuid</c>, <c>jsonb</c> and enums.
/// </summary>
internal sealed class RowStatement
{
    private readonly RowField[] fields;
    private readonly TableColumn[] columns;
    private readonly string text;

    // The fields of the key come first. Zero for a statement that may meet a key twice.
    private readonly int distinctColumns;

    public RowStatement(string table, RowShape shape, TableColumn[] columns, string mode)
    {
        (fields, this.columns) = (shape.Fields, columns);
        int keys = fields.Count(static field => field.IsKey);
        string[] names = [.. columns.Select(static column => Identifier(column.Name))];
        string[] values = [.. columns.Select(static (column, i) => $"r.c{i}::{column.Type}")];
        string source =
            $"unnest({Join(columns.Select(static (_, i) => $"${i + 1}"))}) AS r({Join(columns.Select(static (_, i) => $"c{i}"))})";
        string match = string.Join(" AND ", names[..keys].Select((name, i) => $"t.{name} = {values[i]}"));
        string insert = $"INSERT INTO {table} ({Join(names)}) SELECT {Join(values)} FROM {source}";
        string conflict =
            keys == names.Length ? "NOTHING" : "UPDATE SET " + Join(names[keys..].Select(static name => $"{name} = EXCLUDED.{name}"));
        distinctColumns = shape.IsDeletion || mode == "insert" ? 0 : keys;
        text =
            shape.IsDeletion ? $"DELETE FROM {table} AS t USING {source} WHERE {match}"
            : mode == "insert" ? insert
            : mode == "upsert" ? $"{insert} ON CONFLICT ({Join(names[..keys])}) DO {conflict}"
            : $"UPDATE {table} AS t SET {Join(names.Zip(values, static (name, value) => $"{name} = {value}").Skip(Math.Min(keys, names.Length - 1)))} FROM {source} WHERE {match}";
    }

    /// <exception cref="DataException">A value cannot be written.</exception>
    public Row RowOf(SinkRecord record)
    {
        string?[] values = new string?[fields.Length];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = Of(fields[i].Schema, fields[i].ValueOf(record), columns[i].Type);
            if (values[i] is null && fields[i].IsKey)
                throw new DataException($"the field '{fields[i].Name}' of the primary key is null");
        }
        return new(record, this, values);
    }

    public NpgsqlBatchCommand CommandFor(ReadOnlySpan<Row> rows)
    {
        List<string?[]> written = NewestOfEachKey(rows);
        NpgsqlBatchCommand command = new(text);
        for (int column = 0; column < columns.Length; column++)
        {
            string?[] values = new string?[written.Count];
            for (int i = 0; i < values.Length; i++)
                values[i] = written[i][column];
            command.Parameters.Add(new NpgsqlParameter<string?[]> { TypedValue = values });
        }
        return command;
    }

    // One statement cannot change a row twice.
    private List<string?[]> NewestOfEachKey(ReadOnlySpan<Row> rows)
    {
        List<string?[]> newest = new(rows.Length);
        HashSet<string> seen = [];
        for (int i = rows.Length - 1; i >= 0; i--)
        {
            if (distinctColumns == 0 || seen.Add(string.Join('\0', rows[i].Values.AsSpan(0, distinctColumns))))
                newest.Add(rows[i].Values);
        }
        newest.Reverse();
        return newest;
    }

    private static string Join(IEnumerable<string> parts) => string.Join(", ", parts);
}

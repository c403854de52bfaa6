using Npgsql;
using static Moldau.Connect.Sinks.Jdbc.PostgresText;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>
/// Represents the statement that writes any number of records of one shape. Each column is one parameter, an array of texts, which the server
/// casts to the column's type. So the statement is planned once for a batch, and strings fit columns such as <c>uuid</c>, <c>jsonb</c> and enums.
/// </summary>
internal sealed class RowStatement
{
    private readonly int[] written;
    private readonly int keys;
    private readonly string[] names;
    private readonly string[] values;
    private readonly string text;
    private readonly bool mayRepeatKeys;

    /// <param name="unchanged">The fields whose columns are left as they are.</param>
    public RowStatement(RowLayout layout, InsertMode mode, IReadOnlyList<int> unchanged)
    {
        Layout = layout;
        written = [.. Enumerable.Range(0, layout.Columns.Count).Except(unchanged)];
        keys = layout.Shape.Fields.Count(static field => field.IsKey);
        names = [.. written.Select(field => Identifier(layout.Columns[field].Name))];
        values = [.. written.Select((field, i) => $"r.c{i}::{layout.Columns[field].Type.Name}")];
        Kept = [.. unchanged.Where(field => !layout.IsLossy(field)).Select(field => layout.Columns[field])];
        mayRepeatKeys = layout.Shape.Action != RowAction.Write || mode == InsertMode.Insert;
        text = (layout.Shape.Action, mode) switch
        {
            (RowAction.Truncate, _) => $"TRUNCATE {Table}",
            (RowAction.Delete, _) => $"DELETE FROM {Table} AS t USING {Source} WHERE {Match}",
            (RowAction.Move, _) => Move,
            (_, InsertMode.Insert) => Insert,
            (_, InsertMode.Update) => Update,
            _ when Kept.Count > 0 => $"WITH u AS ({Update} RETURNING 1) {Guard.Rows.Query("count(*) >= cardinality($1)")} FROM u",
            _ => $"{Insert} ON CONFLICT ({List(names[..keys])}) DO {OnConflict}",
        };
    }

    public RowLayout Layout { get; }

    /// <summary>Gets the columns whose values the records lack, and which must not be lost. An upsert then fails for a new row.</summary>
    public IReadOnlyList<TableColumn> Kept { get; }

    private string Table => Layout.Table.Name;

    private string Source =>
        $"unnest({List(written.Select(static (_, i) => $"${i + 1}"))}) AS r({List(written.Select(static (_, i) => $"c{i}"))})";

    private string Match => string.Join(" AND ", names[..keys].Zip(values, static (name, value) => $"t.{name} = {value}"));

    private string Insert => $"INSERT INTO {Table} ({List(names)}) SELECT {List(values)} FROM {Source}";

    // A record that has only its key sets a column of the key to itself.
    private string Update
    {
        get
        {
            IEnumerable<string> assignments = names.Zip(values, static (name, value) => $"{name} = {value}");
            return $"UPDATE {Table} AS t SET {List(assignments.Skip(Math.Min(keys, names.Length - 1)))} FROM {Source} WHERE {Match}";
        }
    }

    // After a rewind the new key may have its row already, and the old row is then only deleted.
    private string Move
    {
        get
        {
            int half = keys / 2;
            string Compare(string alias, string[] key) =>
                string.Join(" AND ", names.Zip(key, (name, value) => $"{alias}.{name} = {value}"));
            string isOld = Compare("t", values[..half]);
            string isTaken = $"EXISTS (SELECT FROM {Table} AS n WHERE {Compare("n", values[half..])})";
            string assignments = List(names.Zip(values[half..], static (name, value) => $"{name} = {value}"));
            return $"WITH moved AS (UPDATE {Table} AS t SET {assignments} FROM {Source} WHERE {isOld} AND NOT {isTaken}) "
                + $"DELETE FROM {Table} AS t USING {Source} WHERE {isOld} AND {isTaken}";
        }
    }

    private string OnConflict =>
        keys == names.Length ? "NOTHING" : "UPDATE SET " + List(names[keys..].Select(static name => $"{name} = EXCLUDED.{name}"));

    public NpgsqlBatchCommand CommandFor(ReadOnlySpan<Row> rows)
    {
        List<string?[]> newest = NewestOfEachKey(rows);
        NpgsqlBatchCommand command = new(text);
        foreach (int field in written)
        {
            string?[] column = new string?[newest.Count];
            for (int i = 0; i < column.Length; i++)
                column[i] = newest[i][field];
            command.Parameters.Add(new NpgsqlParameter<string?[]> { TypedValue = column });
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
            if (mayRepeatKeys || seen.Add(string.Join('\0', rows[i].Values.AsSpan(0, keys))))
                newest.Add(rows[i].Values);
        }
        newest.Reverse();
        return newest;
    }
}

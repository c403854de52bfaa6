using Moldau.Connect.Sinks.Jdbc.Values;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Represents a record with the text of its fields.</summary>
/// <param name="Index">The record's place in its batch.</param>
internal readonly record struct Row(SinkRecord Record, int Index, RowStatement Statement, string?[] Values);

/// <summary>Makes rows of the records of one shape, for one state of a table that has a column for each field.</summary>
internal sealed class RowLayout
{
    private const int CachedStatementsMax = 100;

    private readonly JdbcSettings settings;
    private readonly RowField[] fields;
    private readonly TableColumn[] columns;
    private readonly CellWriter[] writers;
    private readonly bool[] isLossy;
    private readonly RowStatement whole;
    private readonly Dictionary<string, RowStatement> partial = [];

    public RowLayout(RowShape shape, Table table, JdbcSettings settings)
    {
        this.settings = settings;
        Shape = shape;
        Table = table;
        fields = shape.Fields;
        columns = [.. fields.Select(field => table.Find(field.Name)!)];
        writers = [.. fields.Zip(columns, (field, column) => new CellWriter(field.Schema, column.Type, settings.Zone))];
        isLossy = [.. columns.Select(column => settings.IsLossy(shape.ShortName, column.Name))];
        whole = new(this, settings.InsertMode, []);
    }

    public RowShape Shape { get; }

    public Table Table { get; }

    /// <summary>Gets the column of each field.</summary>
    public IReadOnlyList<TableColumn> Columns => columns;

    public bool IsLossy(int field) => isLossy[field];

    /// <summary>Appends the row of a record, or returns why the table cannot take its values as they are.</summary>
    /// <exception cref="DataException">A value cannot be written.</exception>
    public Misfit? AddRow(List<Row> rows, SinkRecord record, int index, Struct? content)
    {
        string?[] values = new string?[fields.Length];
        List<int>? unchanged = null;
        for (int i = 0; i < values.Length; i++)
        {
            object? value = fields[i].ValueOf(record, content);
            if (value is null && fields[i].IsKey)
                throw new DataException($"the field '{fields[i].Name}' of the primary key is null");
            if (value is null)
                continue;
            if (!fields[i].IsKey && settings.Unavailable.Matches(value))
            {
                unchanged ??= [];
                unchanged.Add(i);
                continue;
            }
            Cell cell = writers[i].Write(value);
            if (cell.Fit > (isLossy[i] ? Fit.Changed : Fit.Exact))
                return new TableChanges(settings).ForValue(Table, columns[i], fields[i], cell);
            values[i] = cell.Text;
        }
        RowStatement statement = unchanged is null ? whole : Without(unchanged);
        if (statement.Kept.Count > 0 && settings.InsertMode == InsertMode.Insert)
            return TableChanges.ForUnavailable(Table, statement.Kept);
        rows.Add(new(record, index, statement, values));
        return null;
    }

    private RowStatement Without(List<int> unchanged)
    {
        string key = string.Join(',', unchanged);
        if (partial.TryGetValue(key, out RowStatement? statement))
            return statement;
        if (partial.Count >= CachedStatementsMax)
            partial.Clear();
        statement = new(this, settings.InsertMode, unchanged);
        partial[key] = statement;
        return statement;
    }
}

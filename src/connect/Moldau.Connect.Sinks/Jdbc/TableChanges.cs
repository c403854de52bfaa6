using System.Buffers;
using Moldau.Connect.Sinks.Jdbc.Values;
using static Moldau.Connect.Sinks.Jdbc.PostgresText;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Represents a good record that its table cannot take as it is.</summary>
/// <param name="Cause">What does not fit, and what an operator can do.</param>
/// <param name="Statement">What makes the table fit, if the configuration allows the sink to run it.</param>
internal sealed record Misfit(Table Table, string Cause, string? Statement = null);

/// <summary>Explains each way in which a record and a table can differ, and finds the statement that follows the record.</summary>
internal sealed class TableChanges(JdbcSettings settings)
{
    private static readonly SearchValues<char> ZerosAndSeparators = SearchValues.Create("0-:.TZ");

    /// <summary>Returns what a table lacks for the fields of a shape, or null.</summary>
    public Misfit? ForFields(Table table, RowShape shape)
    {
        if (!table.Exists)
        {
            string cause = $"the table {table.Name} does not exist: create it, or set {settings.Keys.Creating}";
            return new(table, cause, settings.CreatesTables ? Creation(shape) : null);
        }
        RowField[] missing = [.. shape.Fields.Where(field => table.Find(field.Name) is null)];
        if (missing.Length == 0)
            return null;
        string lack = $"the table {table.Name} lacks the columns {List(missing.Select(static field => Identifier(field.Name)))}";
        if (Array.Exists(missing, static field => field.IsKey))
            return new(table, $"{lack}, which include one of the primary key: add them, or correct {settings.Keys.KeyFields}");
        // New columns allow nulls, because older rows and records lack them.
        return Evolution(
            table,
            $"{lack}: add them, leave them out with {settings.Keys.Fields}, or set {settings.Keys.Evolving}",
            List(missing.Select(field => "ADD COLUMN " + Definition(field)))
        );
    }

    /// <summary>Explains a value that a column would change or refuse.</summary>
    public Misfit ForValue(Table table, TableColumn column, RowField field, Cell cell)
    {
        string cause =
            $"the field '{field.Name}' is of the type {field.Schema}, and the column {Identifier(column.Name)} of {table.Name}, "
            + $"of the type {column.Declared}, would {cell.Effect}. Change the type of the column or of the field";
        string accepting = cell.Fit == Fit.Changed ? $", or accept that with {JdbcSettings.LossyKey}={column.Name}" : "";
        if (column.IsDomain || FieldTypes.Widened(field.Schema, column.Type) is not { } wider)
            return new(table, cause + accepting);
        return Evolution(
            table,
            $"{cause}, or set {settings.Keys.Evolving}{accepting}",
            $"ALTER COLUMN {Identifier(column.Name)} TYPE {wider}"
        );
    }

    /// <summary>Explains a null that PostgreSQL has refused. Returns null if the record's own schema forbids the null too.</summary>
    /// <param name="columnName">The column; null if a domain has refused the null.</param>
    /// <param name="refusal">PostgreSQL's message.</param>
    public Misfit? ForNull(Table table, RowShape shape, string? columnName, string refusal)
    {
        if (Array.Find(table.Columns, column => column.Name == columnName) is not { IsRequired: true } column)
            return new(table, $"PostgreSQL refuses a null: {refusal}. Allow nulls there");
        RowField? field = Array.Find(shape.Fields, field => table.Find(field.Name) == column);
        if (field is { Schema.IsOptional: false })
            return null;
        string reason = field is null ? "the record has no such field" : "its field is optional";
        return Evolution(
            table,
            $"the column {Identifier(column.Name)} of {table.Name} is NOT NULL, but {reason}: drop that constraint, or "
                + $"set {settings.Keys.Evolving}",
            $"ALTER COLUMN {Identifier(column.Name)} DROP NOT NULL"
        );
    }

    /// <summary>Explains a placeholder for an unchanged value, where the table has no row whose value could stay.</summary>
    public static Misfit ForUnavailable(Table table, IEnumerable<TableColumn> columns)
    {
        string names = string.Join(',', columns.Select(static column => column.Name));
        return new(
            table,
            $"it has a placeholder for the unchanged value of {names}, but becomes a new row of {table.Name}. {UnavailableValue.Remedy}. "
                + $"{JdbcSettings.LossyKey}={names} accepts a row without that value"
        );
    }

    private Misfit Evolution(Table table, string cause, string alteration) =>
        new(table, cause, settings.EvolvesTables ? $"ALTER TABLE {table.Name} {alteration}" : null);

    private string Creation(RowShape shape)
    {
        List<string> parts = [.. shape.Fields.Select(field => Definition(field) + (field.Schema.IsOptional ? "" : " NOT NULL"))];
        string[] keys = [.. shape.Fields.Where(static field => field.IsKey).Select(static field => Identifier(field.Name))];
        if (keys.Length > 0)
            parts.Add($"PRIMARY KEY ({List(keys)})");
        return $"CREATE TABLE {shape.Table} ({List(parts)})";
    }

    private string Definition(RowField field)
    {
        ColumnType type = FieldTypes.NewColumn(field.Schema);
        string definition = $"{Identifier(field.Name)} {type.Name}";
        if (field.Schema.DefaultValue is not { } value || IsStandIn(value, type))
            return definition;
        return $"{definition} DEFAULT {Literal(new CellWriter(field.Schema, type, settings.Zone).Write(value).Text)}";
    }

    // Debezium gives defaults such as now() and gen_random_uuid() the zero of their type. It must not fill the rows that a table has.
    private static bool IsStandIn(object value, ColumnType type) =>
        (type.IsTemporal || type.Name == "uuid")
        && value switch
        {
            string text => !text.Replace("1970-01-01", "", StringComparison.Ordinal).AsSpan().ContainsAnyExcept(ZerosAndSeparators),
            _ => value is 0 or 0L or Instant { UnixMs: 0 },
        };
}

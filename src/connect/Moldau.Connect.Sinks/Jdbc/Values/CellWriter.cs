using System.Text;

namespace Moldau.Connect.Sinks.Jdbc.Values;

/// <summary>Writes the values of one field for one column, and says for each whether the column keeps it as it is.</summary>
/// <param name="zone">The time zone of columns that have none of their own.</param>
internal sealed class CellWriter(Schema schema, ColumnType column, TimeZoneInfo zone)
{
    private readonly TimeUnit? unit = TimeUnit.Of(schema);
    private readonly CellWriter? elements =
        schema.Type == DataType.Array && column.Element is { } element ? new(schema.ValueSchema!, element, zone) : null;

    private JsonCells Json => field ??= new(schema);

    /// <exception cref="DataException">The value does not fit its own schema.</exception>
    public Cell Write(object value) =>
        value switch
        {
            string text => OfText(text),
            _ when column.Element is not null => value is IReadOnlyList<object?> list ? OfArray(list) : Cell.OfOtherType,
            long number => OfInteger(number),
            int number => OfInteger(number),
            short or sbyte => OfInteger(Convert.ToInt64(value, null)),
            double or float => NumberCells.OfFloat(value, column),
            BigDecimal number => NumberCells.Of(number, column),
            Instant instant when unit is not null => TimeCells.Of(
                instant.UnixMs,
                unit,
                unit.Kind == TimeKind.Timestamp ? zone : null,
                column
            ),
            bool flag => OfBoolean(flag),
            byte[] bytes => OfBytes(bytes),
            Struct content when VariableDecimal.Of(content) is { } number => NumberCells.Of(number, column),
            _ => column.Kind is TypeKind.Json or TypeKind.Text ? Json.Of(value) : Cell.OfOtherType,
        };

    // Debezium's times stay numbers, unless the table has a column for times.
    private Cell OfInteger(long number) =>
        unit is not null && column.IsTemporal ? TimeCells.Of(number, unit, zone: null, column) : NumberCells.Of(number, column);

    private Cell OfBoolean(bool flag) =>
        column switch
        {
            { Kind: TypeKind.Boolean or TypeKind.Text or TypeKind.Json } => new(flag ? "true" : "false"),
            { Name: "\"bit\"" or "bit varying" } => new(flag ? "1" : "0"),
            _ => Cell.OfOtherType,
        };

    private Cell OfBytes(byte[] bytes)
    {
        string text = @"\x" + Convert.ToHexStringLower(bytes);
        return column.Kind switch
        {
            TypeKind.Bytes => new(text),
            TypeKind.Text => Cell.Changed(text, "store the bytes as hexadecimal digits"),
            _ => Cell.OfOtherType,
        };
    }

    private Cell OfText(string text) =>
        column.Kind switch
        {
            TypeKind.Text when IsCut(text) => Cell.Changed(text, "cut the text"),
            TypeKind.Integer or TypeKind.Numeric or TypeKind.Real or TypeKind.Double => NumberCells.OfText(text, column),
            TypeKind.Boolean when text is not ("true" or "false") => Cell.Changed(text, "store the text as true or false"),
            TypeKind.Bytes when text.Contains('\\') => Cell.Changed(text, "read the backslashes of the text as escapes"),
            _ when column.IsTemporal => TimeCells.OfText(text, column),
            _ => new(text),
        };

    // PostgreSQL refuses a text that is too long, which makes it a bad record. But it cuts spaces at the end, and two types cut anything.
    private bool IsCut(string text)
    {
        if (column.Name is "name" or "\"char\"")
            return Encoding.UTF8.GetByteCount(text) > (column.Name == "name" ? PostgresText.NameBytesMax : 1);
        if (column.Length is not { } length || text.Length <= length || column.Name == "bpchar")
            return false;
        return text.EnumerateRunes().Count() > length && text.TrimEnd(' ').EnumerateRunes().Count() <= length;
    }

    private Cell OfArray(IReadOnlyList<object?> values)
    {
        if (elements is null)
            return Cell.OfOtherType;
        Cell worst = new("");
        List<string> texts = new(values.Count);
        foreach (object? value in values)
        {
            Cell? cell = value is null ? null : elements.Write(value);
            if (cell?.Fit > worst.Fit)
                worst = cell.Value;
            texts.Add(cell is null ? "NULL" : PostgresText.Element(cell.Value.Text));
        }
        return worst with { Text = $"{{{string.Join(',', texts)}}}" };
    }
}

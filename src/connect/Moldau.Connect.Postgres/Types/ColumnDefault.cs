using System.Text;
using System.Text.RegularExpressions;

namespace Moldau.Connect.Postgres;

/// <summary>
/// Derives the default of a field from that of its column, as Debezium does: a literal is kept, and a function gives a fixed value.
/// </summary>
internal static partial class ColumnDefault
{
    /// <summary>Returns the default of a column's field, or null if it has none.</summary>
    public static object? Of(Column column, ColumnType type)
    {
        if (
            column.Default is not { } expression
            || expression.StartsWith("NULL::", StringComparison.Ordinal)
            || type.Schema.Type == DataType.Struct
        )
            return null;
        string? literal = Literal().Match(expression) is { Success: true } match
            ? match.Groups[1].Value.Replace("''", "'", StringComparison.Ordinal)
            : null;
        if (column.Type.Labels is not null)
            return expression.StartsWith('\'') ? literal : null;
        if (ForFunctions(column.Type.Name) is not { } fixedText)
            return null;
        string text = Function().IsMatch(expression) ? fixedText : literal ?? expression;
        try
        {
            return column.Type.Name == "uuid" && !Guid.TryParse(text, out _) ? null : type.Parse(Encoding.UTF8.GetBytes(text));
        }
        catch (Exception failure) when (failure is FormatException or OverflowException)
        {
            // An expression such as (1 + 2) is not evaluated.
            return null;
        }
    }

    private static string? ForFunctions(string type) =>
        type switch
        {
            "bool" => "false",
            "int2" or "int4" or "int8" or "bit" or "varbit" => "0",
            "numeric" or "float4" or "float8" => "0.0",
            "text" or "varchar" or "bpchar" or "xml" => "",
            "json" or "jsonb" => "{}",
            "uuid" => "00000000-0000-0000-0000-000000000000",
            "date" or "timestamp" or "timestamptz" => "1970-01-01",
            "time" or "interval" => "00:00:00",
            _ => null,
        };

    [GeneratedRegex("'((?:[^']|'')*)'")]
    private static partial Regex Literal();

    [GeneratedRegex(@"^\(?[A-Za-z0-9_.]+\(.*\)|^(CURRENT_(TIMESTAMP|TIME|DATE)|LOCALTIME(STAMP)?)$")]
    private static partial Regex Function();
}

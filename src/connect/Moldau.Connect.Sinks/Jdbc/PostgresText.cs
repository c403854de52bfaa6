using System.Text;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Writes names and constants for statements of PostgreSQL.</summary>
internal static class PostgresText
{
    // PostgreSQL cuts longer names without an error, and two fields could then share a column.
    public const int NameBytesMax = 63;

    public static bool IsName(string name) => Encoding.UTF8.GetByteCount(name) is > 0 and <= NameBytesMax && !name.Contains('\0');

    public static string Identifier(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Returns a constant, for statements that take no parameters. This form means the same with any setting of the server.</summary>
    public static string Literal(string text) =>
        $"E'{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Returns a text as an element of an array.</summary>
    public static string Element(string text) =>
        $"\"{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    public static string List(IEnumerable<string> parts) => string.Join(", ", parts);
}

using System.Text.RegularExpressions;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Gives a record the name of its table. Dots in the name separate database, schema and table.</summary>
/// <param name="format">The name, with <c>${topic}</c> and, for Debezium's class, <c>${source.FIELD}</c>.</param>
/// <param name="isDebezium">Whether the dots of a topic become underscores, and fields of <c>source</c> are filled in.</param>
internal sealed partial class TableFormat(string format, bool isDebezium)
{
    /// <summary>Gets whether records of one topic can go to different tables.</summary>
    public bool UsesSource { get; } = isDebezium && SourceField().IsMatch(format);

    /// <summary>Gets whether all records go to one table.</summary>
    public bool IsConstant => !UsesSource && !format.Contains("${topic}", StringComparison.Ordinal);

    /// <summary>Returns the name, or null if the record lacks a field that the format names.</summary>
    /// <param name="source">The field <c>source</c> of a change event.</param>
    public string? NameOf(string topic, Struct? source)
    {
        string name = format;
        if (UsesSource)
        {
            if (SourceField().Matches(format).Any(match => ValueOf(match) is null))
                return null;
            name = SourceField().Replace(format, match => WithoutDots(JavaText.Of(ValueOf(match))));
        }
        return name.Replace("${topic}", isDebezium ? WithoutDots(topic) : topic, StringComparison.Ordinal);

        object? ValueOf(Match match) => source?.Schema.Field(match.Groups[1].Value) is { } field ? source.Values[field.Index] : null;
    }

    private static string WithoutDots(string name) => name.Replace('.', '_');

    [GeneratedRegex(@"\$\{source\.([^}]*)\}")]
    private static partial Regex SourceField();
}

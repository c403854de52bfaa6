using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Converters;

/// <summary>Writes values as the text of Kafka's <c>SimpleHeaderConverter</c>, which resembles JSON. <see cref="HeaderTextParser"/> reads it.</summary>
internal static class HeaderText
{
    public static readonly JavaDatePattern Date = new("yyyy-MM-dd"),
        Time = new("HH:mm:ss.SSS'Z'"),
        Timestamp = new("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'");

    public static string Format(object? value) =>
        value switch
        {
            // As in Kafka, the value decides the form and not the schema, so a day before 1970 loses its date.
            Instant { UnixMs: < Instant.MsPerDay } time => Time.Format(time),
            Instant instant => (instant.UnixMs % Instant.MsPerDay == 0 ? Date : Timestamp).Format(instant),
            Struct content => Join('{', content.Schema.Fields.Select(field => $"{Embed(field.Name)}:{Embed(content.Get(field))}"), '}'),
            IReadOnlyList<object?> elements => Join('[', elements.Select(Embed), ']'),
            IReadOnlyDictionary<object, object?> map => Join(
                '{',
                map.Select(static entry => $"{Embed(entry.Key)}:{Embed(entry.Value)}"),
                '}'
            ),
            _ => JavaText.Of(value),
        };

    private static string Embed(object? value) =>
        value is string or byte[]
            ? $"\"{JavaText.Of(value).Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\""
            : Format(value);

    private static string Join(char opening, IEnumerable<string> parts, char closing) => $"{opening}{string.Join(',', parts)}{closing}";
}

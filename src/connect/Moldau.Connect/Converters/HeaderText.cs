using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Converters;

/// <summary>Writes values as the text of Kafka's <c>SimpleHeaderConverter</c>, which resembles JSON. <see cref="HeaderTextParser"/> reads it.</summary>
internal static class HeaderText
{
    public static readonly JavaDatePattern Date = new("yyyy-MM-dd"),
        Time = new("HH:mm:ss.SSS'Z'"),
        Timestamp = new("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'");

    /// <param name="value">The value.</param>
    /// <param name="replacesNull">Whether the null of a struct's field becomes its default, as in Kafka.</param>
    public static string Format(object? value, bool replacesNull = false) =>
        value switch
        {
            // As in Kafka, the value decides the form and not the schema, so a day before 1970 loses its date.
            Instant { UnixMs: < Instant.MsPerDay } time => Time.Format(time),
            Instant instant => (instant.UnixMs % Instant.MsPerDay == 0 ? Date : Timestamp).Format(instant),
            Struct content => Join('{', content.Schema.Fields.Select(field => Member(content, field, replacesNull)), '}'),
            IReadOnlyList<object?> elements => Join('[', elements.Select(element => Embed(element, replacesNull)), ']'),
            IReadOnlyDictionary<object, object?> map => Join(
                '{',
                map.Select(entry => $"{Embed(entry.Key, replacesNull)}:{Embed(entry.Value, replacesNull)}"),
                '}'
            ),
            _ => JavaText.Of(value),
        };

    private static string Member(Struct content, Field field, bool replacesNull)
    {
        object? value = replacesNull || !field.Schema.IsOptional ? content.Get(field) : content.Values[field.Index];
        return $"{Embed(field.Name, replacesNull)}:{Embed(value, replacesNull)}";
    }

    private static string Embed(object? value, bool replacesNull) =>
        value is string or byte[]
            ? $"\"{JavaText.Of(value).Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\""
            : Format(value, replacesNull);

    private static string Join(char opening, IEnumerable<string> parts, char closing) => $"{opening}{string.Join(',', parts)}{closing}";
}

using System.Globalization;
using Moldau.Connect.Data;
using Moldau.Encodings;

namespace Moldau.Connect.Java;

/// <summary>Gives values of the data model the text that <c>toString</c> gives them in Java.</summary>
public static class JavaText
{
    private static readonly JavaDatePattern DateText = new("EEE MMM dd HH:mm:ss zzz y");

    /// <summary>Returns the text of a value. Bytes become Base64, where Java prints the address of their array.</summary>
    public static string Of(object? value) =>
        value switch
        {
            null => "null",
            string text => text,
            bool flag => flag ? "true" : "false",
            double number => JavaNumber.Text(number),
            float number => JavaNumber.Text(number),
            byte[] bytes => Convert.ToBase64String(bytes),
            Instant instant => DateText.Format(instant),
            Struct content => $"Struct{{{string.Join(',', SetFields(content))}}}",
            IReadOnlyList<object?> elements => $"[{string.Join(", ", elements.Select(Of))}]",
            IReadOnlyDictionary<object, object?> map =>
                $"{{{string.Join(", ", map.Select(static entry => $"{Of(entry.Key)}={Of(entry.Value)}"))}}}",
            _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
        };

    private static IEnumerable<string> SetFields(Struct content) =>
        from field in content.Schema.Fields
        where content.Values[field.Index] is not null
        select $"{field.Name}={Of(content.Values[field.Index])}";
}

using System.Text;
using Moldau.Encodings;

namespace Moldau.Connect.Postgres;

/// <summary>Reads arrays and <c>hstore</c>.</summary>
internal static class CollectionTypes
{
    /// <summary>
    /// Returns the elements of an array. A schema has no place for dimensions, so those of a nested array come in one list.
    /// </summary>
    public static List<object?>? ParseArray(ReadOnlySpan<byte> text, byte separator, TextParser parse)
    {
        List<object?> elements = [];
        // Bounds other than the usual ones stand before the braces, as in [2:3]={1,2}.
        text = text[Math.Max(0, text.IndexOf((byte)'{'))..];
        while (text.IndexOfAnyExcept((byte)'{', (byte)'}', separator) is >= 0 and var start)
        {
            text = text[start..];
            bool isQuoted = text[0] == '"';
            ReadOnlySpan<byte> element = isQuoted ? ReadQuoted(ref text) : ReadUntil(ref text, text.IndexOfAny(separator, (byte)'}'));
            if (!isQuoted && element.SequenceEqual("NULL"u8))
                elements.Add(null);
            else if (parse(element) is { } value)
                elements.Add(value);
            else
                return null;
        }
        return elements;
    }

    /// <summary>Returns whether an array has more than one dimension.</summary>
    public static bool HasDimensions(ReadOnlySpan<byte> text) => text[Math.Max(0, text.IndexOf((byte)'{'))..].StartsWith("{{"u8);

    public static ColumnType Hstore(bool asMap, string placeholder)
    {
        Func<(string, string?)[], object> convert = asMap ? ToMap : ToJson;
        Schema schema = asMap ? Schema.Map(Schema.String, Schema.String.Optional()) : ColumnType.Named(Schema.String, "data.Json");
        return new(schema, text => convert(ParseHstore(text)), convert([])) { Unavailable = convert([(placeholder, placeholder)]) };
    }

    // The text is "a"=>"1", "b"=>NULL.
    private static (string Key, string? Value)[] ParseHstore(ReadOnlySpan<byte> text)
    {
        List<(string Key, string? Value)> entries = [];
        while (text.IndexOf((byte)'"') is >= 0 and var start)
        {
            text = text[start..];
            string key = Encoding.UTF8.GetString(ReadQuoted(ref text));
            text = text["=>".Length..];
            entries.Add((key, text[0] == '"' ? Encoding.UTF8.GetString(ReadQuoted(ref text)) : null));
        }
        return JavaMapOrder.Of(entries, static entry => entry.Key);
    }

    private static OrderedDictionary<object, object?> ToMap((string Key, string? Value)[] entries) =>
        new(entries.Select(static entry => KeyValuePair.Create<object, object?>(entry.Key, entry.Value)));

    private static string ToJson((string Key, string? Value)[] entries) =>
        $"{{{string.Join(',', entries.Select(static entry => $"{Quote(entry.Key)}:{Quote(entry.Value)}"))}}}";

    // Jackson escapes only what JSON requires.
    private static string Quote(string? text)
    {
        if (text is null)
            return "null";
        StringBuilder json = new("\"");
        foreach (char c in text)
        {
            if ("\"\\\b\f\n\r\t".IndexOf(c, StringComparison.Ordinal) is >= 0 and var known)
                json.Append('\\').Append("\"\\bfnrt"[known]);
            else if (c < ' ')
                json.Append(Invariant($"\\u{(int)c:X4}"));
            else
                json.Append(c);
        }
        return json.Append('"').ToString();
    }

    private static ReadOnlySpan<byte> ReadUntil(scoped ref ReadOnlySpan<byte> text, int end)
    {
        ReadOnlySpan<byte> element = end >= 0 ? text[..end] : throw new FormatException();
        text = text[end..];
        return element;
    }

    private static ReadOnlySpan<byte> ReadQuoted(scoped ref ReadOnlySpan<byte> text)
    {
        List<byte>? unescaped = null;
        for (text = text[1..]; ; text = text[2..])
        {
            ReadOnlySpan<byte> part = ReadUntil(ref text, text.IndexOfAny((byte)'"', (byte)'\\'));
            if (text[0] == '"')
            {
                text = text[1..];
                unescaped?.AddRange(part);
                return unescaped is null ? part : unescaped.ToArray();
            }
            unescaped ??= [];
            unescaped.AddRange(part);
            unescaped.Add(text[1]);
        }
    }
}

using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Schemas;

namespace Moldau.Operations.Records;

/// <summary>Looks at a field, and returns whether the search ends there. If it goes on, the reader must be at the field's last token.</summary>
/// <param name="reader">The reader, at the first token of the field's value.</param>
/// <param name="json">The whole JSON.</param>
internal delegate bool FieldVisitor(ref Utf8JsonReader reader, scoped ReadOnlySpan<byte> json);

/// <summary>Represents the way to a field in the JSON of a key or value, such as <c>value.items[*].price</c>.</summary>
/// <remarks>The JSON is read in place, and only as far as the field.</remarks>
internal sealed partial class FieldPath
{
    /// <summary>The length of the paths in a form's field. It bounds the depth of the recursion, too.</summary>
    public const int LengthMax = 1000;

    /// <summary>The pattern of a JSON string, for expressions that ignore white space.</summary>
    public const string Quoted = """ "(?:[^"\\]|\\.)*" """;

    /// <summary>The pattern of a path, which captures each <c>step</c>.</summary>
    public const string Pattern =
        $$""" (?: (?<step>[\w$@-]+) | (?=\[) ) (?: \.(?<step>[\w$@-]+) | (?<step>\[ (?: \* | [0-9]{1,9} | {{Quoted}} ) \]) )* """;

    private const int AnyIndex = -1;

    private static readonly JsonReaderOptions Deep = new() { MaxDepth = 1000 };

    // The name of a property, or else an index.
    private readonly (byte[]? Name, int Index)[] steps;

    /// <summary>Initializes the path that <see cref="Pattern"/> has matched.</summary>
    /// <exception cref="FormatException">A quoted name is no valid JSON string. The message is that name.</exception>
    public FieldPath(Match parsed)
    {
        string[] names = [.. parsed.Groups["step"].Captures.Select(static each => each.Value)];
        IsOfKey = names is ["key", ..];
        steps = [.. names.Skip(names is ["key" or "value" or "$", ..] ? 1 : 0).Select(StepOf)];
    }

    /// <summary>Gets whether the field is in the key, and not in the value.</summary>
    public bool IsOfKey { get; }

    /// <summary>Gets whether the path names the whole key or value.</summary>
    public bool IsWhole => steps.Length == 0;

    /// <summary>Returns whether data begins as an object or array does. That rules out most other data without the cost of an exception.</summary>
    public static bool MayHaveFields(ReadOnlySpan<byte> data) => data.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..];

    /// <summary>Returns a text as a JSON string.</summary>
    public static string Quote(string text) => $"\"{JsonEncodedText.Encode(text, ReadableJsonEncoder.Instance)}\"";

    /// <summary>Returns the text of a JSON string.</summary>
    /// <exception cref="FormatException">The string is invalid. The message is that string.</exception>
    public static string Unquote(string json)
    {
        try
        {
            return JsonElement.Parse(json).GetString()!;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new FormatException(json, e);
        }
    }

    /// <summary>Returns the path of a property as people type it.</summary>
    /// <param name="parent">The path of its object; empty for the value itself.</param>
    /// <param name="name">The name of the property.</param>
    public static string Join(string parent, string name) =>
        !PlainName().IsMatch(name) ? $"{parent}[{Quote(name)}]"
        : parent.Length > 0 ? $"{parent}.{name}"
        : name is "key" or "value" or "$" ? $"value.{name}"
        : name;

    /// <summary>Visits the fields at the path until the visitor returns true, and returns whether it has. Invalid JSON ends the search.</summary>
    public bool Visit(ReadOnlySpan<byte> json, FieldVisitor visitor)
    {
        try
        {
            var reader = new Utf8JsonReader(json, Deep);
            return reader.Read() && Visit(ref reader, json, 0, visitor);
        }
        // The latter for text that is no valid Unicode.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static (byte[]?, int) StepOf(string step) =>
        step switch
        {
            "[*]" => (null, AnyIndex),
            ['[', '"', ..] => (Encoding.UTF8.GetBytes(Unquote(step[1..^1])), 0),
            ['[', ..] => (null, int.Parse(step[1..^1], CultureInfo.InvariantCulture)),
            _ => (Encoding.UTF8.GetBytes(step), 0),
        };

    // The reader is at the first token of a value. Unless the search ends, it is left at the last one.
    private bool Visit(ref Utf8JsonReader reader, scoped ReadOnlySpan<byte> json, int depth, FieldVisitor visitor)
    {
        if (depth == steps.Length)
            return visitor(ref reader, json);
        (byte[]? name, int wanted) = steps[depth];
        if (reader.TokenType != (name is null ? JsonTokenType.StartArray : JsonTokenType.StartObject))
        {
            reader.Skip();
            return false;
        }

        for (int index = 0; reader.Read() && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            bool isWanted = name is null ? wanted == AnyIndex || wanted == index : reader.ValueTextEquals(name);
            if (name is not null)
                reader.Read();
            if (!isWanted)
                reader.Skip();
            else if (Visit(ref reader, json, depth + 1, visitor))
                return true;
        }

        return false;
    }

    [GeneratedRegex(@"\A[\w$@-]+\z")]
    private static partial Regex PlainName();
}

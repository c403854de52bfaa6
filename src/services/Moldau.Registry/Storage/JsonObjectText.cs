using System.Globalization;
using System.Text;
using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Storage;

/// <summary>
/// Writes a JSON object byte for byte as Confluent's registry does: compaction compares keys by their bytes. Properties without a value are
/// left out.
/// </summary>
internal sealed class JsonObjectText
{
    private readonly StringBuilder text = new("{");

    public JsonObjectText Add(string name, string? value)
    {
        if (!string.IsNullOrEmpty(value))
            JsonText.AppendString(Begin(name), value);
        return this;
    }

    public JsonObjectText Add(string name, int? value) => AddJson(name, value?.ToString(CultureInfo.InvariantCulture));

    public JsonObjectText Add(string name, bool? value) => value is { } flag ? AddJson(name, flag ? "true" : "false") : this;

    /// <summary>Adds a value that is JSON already.</summary>
    public JsonObjectText AddJson(string name, string? json)
    {
        if (!string.IsNullOrEmpty(json))
            Begin(name).Append(json);
        return this;
    }

    public override string ToString() => $"{text}}}";

    public byte[] ToBytes() => Encoding.UTF8.GetBytes(ToString());

    /// <summary>Parses the key or value of a record.</summary>
    /// <exception cref="JsonException">The data is no object.</exception>
    public static JsonElement Parse(byte[] data)
    {
        JsonElement value = JsonElement.Parse(data);
        return value.ValueKind == JsonValueKind.Object ? value : throw new JsonException("a record is no JSON object");
    }

    /// <summary>Returns a JSON array.</summary>
    public static string ArrayOf(IEnumerable<string> items) => $"[{string.Join(',', items)}]";

    /// <summary>Returns a JSON array of texts.</summary>
    public static string TextsOf(IEnumerable<string> items) => ArrayOf(items.Select(Quote));

    public static string Quote(string value)
    {
        StringBuilder quoted = new();
        JsonText.AppendString(quoted, value);
        return quoted.ToString();
    }

    private StringBuilder Begin(string name)
    {
        if (text.Length > 1)
            text.Append(',');
        return text.Append('"').Append(name).Append("\":");
    }
}

using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.Connect.Hosting;

/// <summary>Reads and writes the JSON of the internal topics and of the REST API.</summary>
internal static class JsonText
{
    /// <summary>Escapes only what JSON requires, as Java's worker does. No response is HTML.</summary>
    public static readonly JsonWriterOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns a value in UTF-8.</summary>
    public static byte[] ToBytes(JsonNode node)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, Compact))
            node.WriteTo(writer);
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Returns an object of strings, ordered by key.</summary>
    public static JsonObject ObjectOf(IEnumerable<KeyValuePair<string, string>> pairs) =>
        new(
            pairs
                .OrderBy(static pair => pair.Key, StringComparer.Ordinal)
                .Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value))
        );

    /// <summary>Returns an array.</summary>
    public static JsonArray ArrayOf(IEnumerable<JsonNode?> items) => new([.. items]);

    /// <summary>Returns an array of strings.</summary>
    public static JsonArray ArrayOf(IEnumerable<string> items) => ArrayOf(items.Select(static item => (JsonNode?)item));

    /// <summary>Parses a value. The result holds no pooled memory.</summary>
    /// <exception cref="JsonException">The bytes are not JSON.</exception>
    public static JsonElement Parse(ReadOnlySpan<byte> json) => JsonElement.Parse(json);

    /// <summary>Returns a field of an object; null if the field is missing or null, or the value is no object.</summary>
    public static JsonElement? Field(this JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object
        && value.TryGetProperty(name, out JsonElement field)
        && field.ValueKind != JsonValueKind.Null
            ? field
            : null;

    /// <summary>Returns a field that must be there.</summary>
    /// <exception cref="JsonException">It is missing.</exception>
    public static JsonElement Required(this JsonElement value, string name) =>
        value.Field(name) ?? throw new JsonException($"the field '{name}' is missing");

    /// <summary>Returns whether an exception says that JSON has another form than expected.</summary>
    public static bool IsMalformed(Exception failure) => failure is JsonException or InvalidOperationException or FormatException;
}

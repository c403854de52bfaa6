using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.DataFiles;

/// <summary>Reads and writes JSON that others may have written. A missing or mistyped member is an <see cref="InvalidDataException"/>.</summary>
internal static class JsonAccess
{
    // Each level of a nested column takes three levels in Iceberg's metadata.
    private const int DepthMax = 256;

    public static JsonObject ParseObject(ReadOnlySpan<byte> json)
    {
        try
        {
            CheckTexts(json);
            return JsonNode.Parse(json, null, new JsonDocumentOptions { MaxDepth = DepthMax, AllowDuplicateProperties = false })
                    as JsonObject
                ?? throw new InvalidDataException("expected a JSON object");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new InvalidDataException($"expected JSON: {e.Message}");
        }
    }

    public static byte[] ToUtf8(this JsonNode node)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
            node.WriteTo(writer);
        return buffer.WrittenSpan.ToArray();
    }

    public static JsonArray ToJsonArray(this IEnumerable<JsonNode?> items) => new([.. items]);

    public static string? FindText(this JsonNode? node, string name) =>
        Member(node, name) is JsonValue value && value.TryGetValue(out string? text) ? text : null;

    public static long? FindNumber(this JsonNode? node, string name) => Member(node, name).AsNumber();

    // A node that was made from an int does not convert to long, unlike one that was parsed.
    public static long? AsNumber(this JsonNode? node) =>
        node is not JsonValue value ? null
        : value.TryGetValue(out long number) ? number
        : value.TryGetValue(out int small) ? small
        : null;

    public static string Text(this JsonNode? node, string name) => node.FindText(name) ?? throw Missing(name);

    public static long Number(this JsonNode? node, string name) => node.FindNumber(name) ?? throw Missing(name);

    public static bool Flag(this JsonNode? node, string name) => Member(node, name)?.GetValueKind() == JsonValueKind.True;

    public static T Choice<T>(this JsonNode? node, string name)
        where T : struct, Enum => Enum.TryParse(node.Text(name), out T value) && Enum.IsDefined(value) ? value : throw Missing(name);

    public static DateTimeOffset? FindTime(this JsonNode? node, string name) =>
        node.FindNumber(name) is >= 0 and < 253_402_300_800_000 and long ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

    /// <summary>Returns the objects of an array; none if it is missing.</summary>
    public static IEnumerable<JsonObject> Objects(this JsonNode? node, string name) =>
        (Member(node, name) as JsonArray)?.OfType<JsonObject>() ?? [];

    public static JsonNode? Member(this JsonNode? node, string name) => (node as JsonObject)?[name];

    // A node decodes its text only when it is read, and would throw there.
    private static void CheckTexts(ReadOnlySpan<byte> json)
    {
        if (!System.Text.Unicode.Utf8.IsValid(json))
            throw new InvalidDataException("expected JSON in UTF-8");
        for (var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = DepthMax }); reader.Read(); )
        {
            if (reader.ValueIsEscaped)
                _ = reader.GetString();
        }
    }

    private static InvalidDataException Missing(string name) => new($"'{name}' is missing or invalid");
}

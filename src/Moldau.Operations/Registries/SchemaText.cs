using System.Text;
using System.Text.Json;
using Moldau.Schemas;

namespace Moldau.Operations.Registries;

/// <summary>Formats the text of schemas for people. Registries store it without blanks.</summary>
internal static class SchemaText
{
    private const int DepthMax = 1000;

    private static readonly JsonWriterOptions Indented = new()
    {
        Indented = true,
        Encoder = ReadableJsonEncoder.Instance,
        MaxDepth = DepthMax,
    };

    /// <summary>Returns the text with a line for each property. That of Protobuf has lines already.</summary>
    public static string Indent(SchemaType type, string text)
    {
        if (type == SchemaType.Protobuf)
            return text.TrimEnd();
        try
        {
            using JsonDocument document = JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = DepthMax });
            using var target = new MemoryStream();
            using (var writer = new Utf8JsonWriter(target, Indented))
                document.WriteTo(writer);
            return Encoding.UTF8.GetString(target.GetBuffer(), 0, (int)target.Length);
        }
        // The latter for text that is no valid Unicode.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return text;
        }
    }
}

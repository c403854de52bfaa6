using System.Globalization;
using System.Text;
using System.Text.Json;
using Moldau.Client.Schemas;
using Moldau.Schemas;

namespace Moldau.Operations.Registries;

/// <summary>Formats the text of schemas for people, which registries store without blanks, and reads the references that people type.</summary>
internal static class SchemaText
{
    private const int DepthMax = 1000;

    private static readonly JsonWriterOptions Indented = new()
    {
        Indented = true,
        Encoder = ReadableJsonEncoder.Instance,
        MaxDepth = DepthMax,
    };

    /// <summary>Parses <c>NAME=SUBJECT:VERSION</c>. Subjects can contain colons, and the URIs of JSON Schema equals signs.</summary>
    /// <exception cref="UsageException">The text has another form.</exception>
    public static SchemaReference ParseReference(string option, string text)
    {
        int colon = text.LastIndexOf(':'),
            equals = colon < 0 ? -1 : text.LastIndexOf('=', colon);
        return equals > 0 && int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int version)
            ? new SchemaReference(text[..equals], text[(equals + 1)..colon], version)
            : throw new UsageException($"{option} {text}: expected NAME=SUBJECT:VERSION");
    }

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

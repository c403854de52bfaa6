using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.Output;

/// <summary>Writes indented JSON to standard output.</summary>
internal static class JsonText
{
    // The output is not embedded in HTML, so non-ASCII characters need no escaping.
    private static readonly JsonWriterOptions Indented = new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static void Write(JsonNode node) => Write(writer => node.WriteTo(writer));

    public static void Write(Action<Utf8JsonWriter> write)
    {
        using Stream target = Console.OpenStandardOutput();
        using (var writer = new Utf8JsonWriter(target, Indented))
            write(writer);
        target.WriteByte((byte)'\n');
    }
}

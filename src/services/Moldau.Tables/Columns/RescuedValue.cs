using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Moldau.Schemas;

namespace Moldau.Tables.Columns;

/// <summary>Represents a value that no column holds exactly.</summary>
/// <param name="Pointer">Its place in the record as a JSON Pointer (RFC 6901), after <c>key</c> for a part of the key.</param>
/// <param name="Json">The value as JSON.</param>
internal readonly record struct RescuedValue(string Pointer, byte[] Json)
{
    /// <summary>Gets the name of the top-level field of the record's value that it belongs to; null for the key.</summary>
    public string? Field => Pointer.Split('/') is ["", var name, ..] ? name.Replace("~1", "/").Replace("~0", "~") : null;

    /// <summary>Gets the pointer with a star for each element of a list or map; null if a query of the columns misses nothing.</summary>
    public string? MissedPath { get; init; }

    /// <summary>Returns a value outside of lists and maps that no column has.</summary>
    public static RescuedValue Missed(string pointer, byte[] json) => new(pointer, json) { MissedPath = pointer };

    public static string Append(string pointer, string name) => $"{pointer}/{name.Replace("~", "~0").Replace("/", "~1")}";

    public static byte[] Quote(ReadOnlySpan<byte> text) =>
        [(byte)'"', .. JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes, (byte)'"'];

    public static byte[] Base64(ReadOnlySpan<byte> bytes) => Encoding.ASCII.GetBytes($"\"{Convert.ToBase64String(bytes)}\"");

    /// <summary>Returns the content of the rescue column: an object with a property for each value.</summary>
    public static ReadOnlySpan<byte> ToColumn(List<RescuedValue> values)
    {
        var json = new ArrayBufferWriter<byte>();
        foreach ((string pointer, byte[] value) in values)
        {
            json.Write(json.WrittenCount == 0 ? "{"u8 : ","u8);
            json.Write(Quote(Encoding.UTF8.GetBytes(pointer)));
            json.Write(":"u8);
            json.Write(value);
        }
        json.Write("}"u8);
        return json.WrittenSpan;
    }

    /// <exception cref="InvalidDataException">Another writer has changed the column.</exception>
    public static List<RescuedValue> FromColumn(ReadOnlySpan<byte> json)
    {
        try
        {
            var options = new JsonDocumentOptions { MaxDepth = SchemaLimits.DataDepthMax + 1 };
            return json.IsEmpty
                ? []
                :
                [
                    .. JsonElement
                        .Parse(json, options)
                        .EnumerateObject()
                        .Select(static p => new RescuedValue(p.Name, JsonMarshal.GetRawUtf8Value(p.Value).ToArray())),
                ];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new InvalidDataException($"the rescue column of a row is no JSON object: {e.Message}");
        }
    }
}

using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Moldau.Operations.Formats;
using Moldau.Protocol.Batches;
using Moldau.Schemas;

namespace Moldau.Web.Records;

/// <summary>Represents a key, value or header for people.</summary>
/// <param name="Kind">What the bytes are: <c>null</c>, <c>empty</c>, <c>JSON</c>, <c>text</c> or <c>bytes</c>.</param>
/// <param name="Text">The text, or the bytes in hexadecimal digits.</param>
/// <param name="Bytes">The size of the whole.</param>
/// <param name="IsWhole">Whether the text is complete.</param>
internal sealed record RecordText(string Kind, string Text, int Bytes, bool IsWhole)
{
    /// <summary>How much a list shows.</summary>
    public const int PreviewBytes = 400;

    /// <summary>How much the page of a record shows. The rest can be saved.</summary>
    public const int ShownBytes = 64 * 1024;

    private const int HexBytesMax = 1024;

    private static readonly JsonWriterOptions Indented = new() { Indented = true, Encoder = ReadableJsonEncoder.Instance };

    /// <summary>Gets whether the record lacks this part, which differs from an empty one and from the text <c>null</c>.</summary>
    public bool IsNull => Kind == "null";

    /// <summary>Gets whether the text begins as JSON does. After <see cref="Indent"/>, one that is whole is valid.</summary>
    public bool IsJson => Kind == "JSON";

    /// <summary>Gets the note behind a text that is not whole; empty otherwise.</summary>
    public string Rest => IsWhole ? "" : $" … {ByteSize.Text(Bytes)}";

    /// <summary>Returns the beginning of bytes.</summary>
    public static RecordText Of(NullableBytes bytes, int limit)
    {
        if (!bytes.HasValue)
            return new RecordText("null", "null", 0, IsWhole: true);
        if (bytes.Length == 0)
            return new RecordText("empty", "", 0, IsWhole: true);
        ReadOnlySpan<byte> shown = bytes.Span[..Math.Min(limit, bytes.Length)];
        bool isWhole = shown.Length == bytes.Length;
        // A letter may stand across the limit.
        for (int cut = 0; !isWhole && cut < 3 && !Utf8.IsValid(shown); cut++)
            shown = shown[..^1];
        if (Utf8.IsValid(shown) && !shown.Contains((byte)0))
            return new RecordText(LooksLikeJson(shown) ? "JSON" : "text", Encoding.UTF8.GetString(shown), bytes.Length, isWhole);
        shown = bytes.Span[..Math.Min(Math.Min(limit, HexBytesMax), bytes.Length)];
        return new RecordText("bytes", Hex(shown), bytes.Length, shown.Length == bytes.Length);
    }

    /// <summary>
    /// Returns bytes with one line for each field, if they are JSON of a size that is shown whole. Numbers keep their digits.
    /// </summary>
    public static RecordText Indent(NullableBytes bytes)
    {
        RecordText plain = Of(bytes, ShownBytes);
        if (plain is not { Kind: "JSON", IsWhole: true })
            return plain;
        try
        {
            using var document = JsonDocument.Parse(bytes.Memory);
            using var target = new MemoryStream();
            using (var writer = new Utf8JsonWriter(target, Indented))
                document.WriteTo(writer);
            return plain with { Text = Encoding.UTF8.GetString(target.GetBuffer(), 0, (int)target.Length) };
        }
        // The latter for text that is no valid Unicode.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return plain with { Kind = "text" };
        }
    }

    private static bool LooksLikeJson(ReadOnlySpan<byte> text) => text.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..];

    // In groups of four, so that long ones can be read and broken into lines.
    private static string Hex(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length * 9 / 4);
        for (int i = 0; i < bytes.Length; i += 4)
            text.Append(i > 0 ? " " : "").Append(Convert.ToHexStringLower(bytes[i..Math.Min(i + 4, bytes.Length)]));
        return text.ToString();
    }
}

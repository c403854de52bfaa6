using System.Buffers;
using System.Text;
using Moldau.Operations.Records;
using Moldau.Operations.Registries;
using Moldau.Protocol.Batches;

namespace Moldau.Web.Records;

/// <summary>
/// Selects records by a text in their key, value or headers, whose letters match in both cases; by their key; and by JSON fields.
/// </summary>
/// <exception cref="Operations.UsageException">The conditions on fields are invalid.</exception>
internal sealed class ContentFilter(string text, string key, string fields = "")
{
    private readonly byte[] wanted = Encoding.UTF8.GetBytes(text),
        wantedKey = Encoding.UTF8.GetBytes(key);

    // Null for an ASCII text, which is compared without decoding.
    private readonly Rune[]? upperCase = Ascii.IsValid(text) ? null : text.EnumerateRunes().Select(Rune.ToUpperInvariant).ToArray();

    /// <summary>Gets the conditions on JSON fields.</summary>
    public FieldFilter Fields { get; } = new(fields);

    /// <summary>Gets whether all records are selected.</summary>
    public bool TakesAll => wanted.Length + wantedKey.Length == 0 && Fields.TakesAll;

    /// <summary>Returns whether a record is selected.</summary>
    public bool Matches(in PrintedRecord record) =>
        (wantedKey.Length == 0 || record.Key.Span.SequenceEqual(wantedKey)) && HasContent(record.Key, record.Value, record.Headers);

    /// <summary>Returns whether no record of a batch can be selected, also after decoding. Reads the records in place.</summary>
    /// <exception cref="RecordFormatException">The batch is damaged.</exception>
    public bool RulesOut(ReadOnlyMemory<byte> batch)
    {
        if (TakesAll)
            return false;
        foreach (Record record in RecordReader.Open(batch))
        {
            if (MayMatch(record))
                return false;
        }

        return true;
    }

    // The text of a key or value with a schema is unknown until it is decoded.
    private bool MayMatch(in Record record)
    {
        if (NamesSchema(record.Key, record.Headers, isKey: true))
            return true;
        return (wantedKey.Length == 0 || record.Key.Span.SequenceEqual(wantedKey))
            && (NamesSchema(record.Value, record.Headers, isKey: false) || HasContent(record.Key, record.Value, record.Headers));
    }

    private static bool NamesSchema(NullableBytes data, RecordHeaders headers, bool isKey) =>
        SchemaIdReader.TryRead(data, headers, isKey, out _, out _, out _);

    private bool HasContent(NullableBytes keyBytes, NullableBytes value, RecordHeaders headers) =>
        HasText(keyBytes, value, headers) && Fields.Matches(keyBytes, value);

    private bool HasText(NullableBytes keyBytes, NullableBytes value, RecordHeaders headers) =>
        wanted.Length == 0 || Contains(value.Span) || Contains(keyBytes.Span) || Contains(headers);

    private bool Contains(RecordHeaders headers)
    {
        foreach (RecordHeader header in headers)
        {
            if (Contains(header.Value.Span) || Contains(header.Key.Span))
                return true;
        }

        return false;
    }

    private bool Contains(ReadOnlySpan<byte> bytes) => upperCase is null ? ContainsAscii(bytes) : ContainsRunes(bytes, upperCase);

    private bool ContainsAscii(ReadOnlySpan<byte> bytes)
    {
        byte lower = ToLower(wanted[0]),
            upper = lower is >= (byte)'a' and <= (byte)'z' ? (byte)(lower - 32) : lower;
        while (bytes.Length >= wanted.Length)
        {
            int at = bytes.IndexOfAny(lower, upper);
            if (at < 0 || bytes.Length - at < wanted.Length)
                return false;
            if (IsAt(bytes[at..]))
                return true;
            bytes = bytes[(at + 1)..];
        }

        return false;
    }

    private bool IsAt(ReadOnlySpan<byte> bytes)
    {
        for (int i = 1; i < wanted.Length; i++)
        {
            if (ToLower(bytes[i]) != ToLower(wanted[i]))
                return false;
        }

        return true;
    }

    // The two cases of a letter can differ in their first byte and in their length, so each leading byte of UTF-8 is a candidate.
    private static bool ContainsRunes(ReadOnlySpan<byte> bytes, Rune[] runes)
    {
        const byte FirstLeading = 0xC2,
            LastLeading = 0xF4;
        Rune first = runes[0];
        while (true)
        {
            int at = first.IsAscii
                ? bytes.IndexOfAny((byte)first.Value, ToLower((byte)first.Value))
                : bytes.IndexOfAnyInRange(FirstLeading, LastLeading);
            if (at < 0)
                return false;
            if (StartsWithRunes(bytes[at..], runes))
                return true;
            bytes = bytes[(at + 1)..];
        }
    }

    private static bool StartsWithRunes(ReadOnlySpan<byte> bytes, Rune[] runes)
    {
        foreach (Rune rune in runes)
        {
            if (Rune.DecodeFromUtf8(bytes, out Rune found, out int length) != OperationStatus.Done || Rune.ToUpperInvariant(found) != rune)
                return false;
            bytes = bytes[length..];
        }

        return true;
    }

    private static byte ToLower(byte letter) => letter is >= (byte)'A' and <= (byte)'Z' ? (byte)(letter + 32) : letter;
}

using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Moldau.Schemas.Avro;

/// <summary>
/// Computes fingerprints of schemas from their parsing canonical form, which has only what matters for reading data: neither documentation
/// nor defaults nor properties.
/// </summary>
public static class AvroFingerprint
{
    private const ulong Empty = 0xc15d213aa4d7a795;

    private static readonly ulong[] Table = [.. Enumerable.Range(0, 256).Select(static value => Shift((ulong)value))];

    /// <summary>Returns the parsing canonical form of a schema.</summary>
    public static string CanonicalForm(AvroSchema schema)
    {
        StringBuilder text = new();
        Append(text, schema, new HashSet<string>(StringComparer.Ordinal));
        return text.ToString();
    }

    /// <summary>Returns the 64-bit Rabin fingerprint (CRC-64-AVRO), which messages with a single object contain.</summary>
    public static ulong Rabin(AvroSchema schema)
    {
        ulong result = Empty;
        foreach (byte value in Encoding.UTF8.GetBytes(CanonicalForm(schema)))
            result = (result >> 8) ^ Table[(byte)(result ^ value)];
        return result;
    }

    /// <summary>Returns the SHA-256 fingerprint.</summary>
    public static byte[] Sha256(AvroSchema schema) => SHA256.HashData(Encoding.UTF8.GetBytes(CanonicalForm(schema)));

    private static ulong Shift(ulong value)
    {
        for (int bit = 0; bit < 8; bit++)
            value = (value >> 1) ^ ((value & 1) == 0 ? 0 : Empty);
        return value;
    }

    private static void Append(StringBuilder text, AvroSchema schema, HashSet<string> written)
    {
        SchemaLimits.CheckStack();
        switch (schema)
        {
            case AvroUnionSchema union:
                AppendList(text.Append('['), union.Branches, branch => Append(text, branch, written)).Append(']');
                break;
            case AvroArraySchema array:
                Append(text.Append("{\"type\":\"array\",\"items\":"), array.Items, written);
                text.Append('}');
                break;
            case AvroMapSchema map:
                Append(text.Append("{\"type\":\"map\",\"values\":"), map.Values, written);
                text.Append('}');
                break;
            case AvroNamedSchema named when written.Add(named.FullName):
                text.Append("{\"name\":\"").Append(named.FullName).Append("\",\"type\":\"").Append(AvroTypeNames.NameOf(named.Type));
                AppendContent(text.Append("\","), named, written);
                text.Append('}');
                break;
            default:
                text.Append('"').Append(schema.FullName).Append('"');
                break;
        }
    }

    private static void AppendContent(StringBuilder text, AvroNamedSchema schema, HashSet<string> written)
    {
        switch (schema)
        {
            case AvroFixedSchema bytes:
                text.Append(CultureInfo.InvariantCulture, $"\"size\":{bytes.Size}");
                break;
            case AvroEnumSchema choice:
                AppendList(text.Append("\"symbols\":["), choice.Symbols, symbol => text.Append('"').Append(symbol).Append('"')).Append(']');
                break;
            case AvroRecordSchema record:
                AppendList(text.Append("\"fields\":["), record.Fields, field =>
                    {
                        text.Append("{\"name\":\"").Append(field.Name).Append("\",\"type\":");
                        Append(text, field.Schema, written);
                        text.Append('}');
                    })
                    .Append(']');
                break;
        }
    }

    private static StringBuilder AppendList<T>(StringBuilder text, IReadOnlyList<T> items, Action<T> append)
    {
        for (int i = 0; i < items.Count; i++)
        {
            if (i > 0)
                text.Append(',');
            append(items[i]);
        }

        return text;
    }
}

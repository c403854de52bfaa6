using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Operations.Records;

/// <summary>Represents a format string in the syntax of kcat, such as <c>%t %p %o %k %s\n</c>.</summary>
internal sealed class RecordTemplate
{
    public const string Syntax =
        "%t topic, %p partition, %o offset, %T timestamp in ms, %d time, %k key, %s value, %h headers, %K and %S length of key and value, %R length of the value as 4 bytes, %% a percent sign; \\n, \\t, \\r, \\\\ and \\xHH";

    private const string Fields = "tpoTdkshKSR";
    private const char Literal = '\0';

    private readonly List<(char Field, byte[] Text)> parts = [];

    /// <exception cref="FormatException">The text does not match <see cref="Syntax"/>.</exception>
    public RecordTemplate(string text)
    {
        List<byte> literal = [];
        for (int i = 0; i < text.Length; i++)
        {
            switch (text[i])
            {
                case '%' when i + 1 < text.Length && text[i + 1] == '%':
                    literal.Add((byte)text[++i]);
                    break;
                case '%' when i + 1 < text.Length && Fields.Contains(text[i + 1], StringComparison.Ordinal):
                    parts.Add((Literal, [.. literal]));
                    parts.Add((text[++i], []));
                    literal.Clear();
                    break;
                case '%':
                    throw new FormatException($"'{text[i..Math.Min(i + 2, text.Length)]}' is no field. There are {Syntax}");
                case '\\':
                    literal.AddRange(Unescape(text, ref i));
                    break;
                default:
                    int length = char.IsHighSurrogate(text[i]) && i + 1 < text.Length ? 2 : 1;
                    literal.AddRange(Encoding.UTF8.GetBytes(text.Substring(i, length)));
                    i += length - 1;
                    break;
            }
        }

        parts.Add((Literal, [.. literal]));
    }

    /// <summary>Writes a record.</summary>
    /// <param name="record">The record.</param>
    /// <param name="nullMarker">The text for a null key or value.</param>
    /// <param name="target">The buffer.</param>
    public void Write(in PrintedRecord record, byte[] nullMarker, IBufferWriter<byte> target)
    {
        foreach ((char field, byte[] text) in parts)
        {
            switch (field)
            {
                case Literal:
                    target.Write(text);
                    break;
                case 'k':
                    target.Write(record.Key.HasValue ? record.Key.Span : nullMarker);
                    break;
                case 's':
                    target.Write(record.Value.HasValue ? record.Value.Span : nullMarker);
                    break;
                case 'h':
                    WriteHeaders(record.Headers, nullMarker, target);
                    break;
                case 'R':
                    BinaryPrimitives.WriteInt32BigEndian(target.GetSpan(sizeof(int)), LengthOf(record.Value));
                    target.Advance(sizeof(int));
                    break;
                default:
                    target.Write(Encoding.UTF8.GetBytes(TextOf(field, record)));
                    break;
            }
        }
    }

    private static string TextOf(char field, in PrintedRecord record) =>
        field switch
        {
            't' => record.Partition.Topic,
            'p' => record.Partition.Partition.ToString(CultureInfo.InvariantCulture),
            'o' => record.Offset.ToString(CultureInfo.InvariantCulture),
            'T' => record.TimestampMs.ToString(CultureInfo.InvariantCulture),
            'd' => TimeOf(record.TimestampMs),
            'K' => LengthOf(record.Key).ToString(CultureInfo.InvariantCulture),
            _ => LengthOf(record.Value).ToString(CultureInfo.InvariantCulture),
        };

    // Producers can set any number, also one that is no date.
    private static string TimeOf(long timestampMs) =>
        timestampMs >= 0 && timestampMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(timestampMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)
            : "-";

    private static int LengthOf(NullableBytes bytes) => bytes.HasValue ? bytes.Span.Length : -1;

    private static void WriteHeaders(RecordHeaders headers, byte[] nullMarker, IBufferWriter<byte> target)
    {
        bool isFirst = true;
        foreach (RecordHeader header in headers)
        {
            if (!isFirst)
                target.Write(","u8);
            isFirst = false;
            target.Write(header.Key.Span);
            target.Write("="u8);
            target.Write(header.Value.HasValue ? header.Value.Span : nullMarker);
        }
    }

    private static byte[] Unescape(string text, ref int i)
    {
        char escaped = i + 1 < text.Length ? text[++i] : '\0';
        switch (escaped)
        {
            case 'n':
                return "\n"u8.ToArray();
            case 't':
                return "\t"u8.ToArray();
            case 'r':
                return "\r"u8.ToArray();
            case '\\':
                return "\\"u8.ToArray();
            case 'x'
                when i + 2 < text.Length
                    && byte.TryParse(text.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte code):
                i += 2;
                return [code];
            default:
                throw new FormatException("after a backslash there must be n, t, r, a backslash, or x with two hexadecimal digits");
        }
    }
}

using System.Buffers;
using System.Text;
using Moldau.Encodings;

namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Converts the strings of .proto files, which are bytes and need not be UTF-8. In memory, a byte above 127 that is no part of a
/// character is a low surrogate without a high one, which valid text never has.
/// </summary>
internal static class ProtoStrings
{
    public const string EscapeNames = "abfnrtv\\'\"";
    public const string EscapeValues = "\a\b\f\n\r\t\v\\'\"";

    private const int ByteBase = 0xDC00;

    public static char FromByte(int value) => (char)(value < 0x80 ? value : ByteBase + (value & 0xFF));

    public static string FromBytes(ReadOnlySpan<byte> bytes)
    {
        StringBuilder text = new(bytes.Length);
        Span<char> buffer = stackalloc char[2];
        while (!bytes.IsEmpty)
        {
            bool isValid = Rune.DecodeFromUtf8(bytes, out Rune rune, out int length) == OperationStatus.Done;
            _ = isValid ? text.Append(buffer[..rune.EncodeToUtf16(buffer)]) : text.Append(FromByte(bytes[0]));
            bytes = bytes[(isValid ? length : 1)..];
        }

        return text.ToString();
    }

    /// <summary>Adds a field with the bytes of a string, unless it is null.</summary>
    public static ProtoOutput AddText(this ProtoOutput output, int number, string? text) =>
        text is null ? output : output.AddBytes(number, ToBytes(text));

    public static byte[] ToBytes(ReadOnlySpan<char> text)
    {
        List<byte> bytes = new(text.Length);
        Span<byte> buffer = stackalloc byte[4];
        while (!text.IsEmpty)
        {
            if (Rune.DecodeFromUtf16(text, out Rune rune, out int length) == OperationStatus.Done)
                bytes.AddRange(buffer[..rune.EncodeToUtf8(buffer)]);
            else
                bytes.Add((byte)text[0]);
            text = text[length..];
        }

        return [.. bytes];
    }

    /// <summary>Returns a string as it stands between quotes.</summary>
    /// <param name="isReduced">Whether to write single bytes as characters, see <see cref="ProtoReducedForm"/>.</param>
    public static string Escape(string text, bool isReduced)
    {
        StringBuilder escaped = new(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            bool isByte = text[i] == 0 || (char.IsLowSurrogate(text[i]) && (i == 0 || !char.IsHighSurrogate(text[i - 1])));
            if (isByte && !isReduced)
                AppendOctal(escaped, (byte)text[i]);
            else if (EscapeValues.IndexOf(text[i]) is >= 0 and var index)
                escaped.Append('\\').Append(EscapeNames[index]);
            else
                escaped.Append(isByte ? (char)(byte)text[i] : text[i]);
        }

        return escaped.ToString();
    }

    /// <summary>Returns bytes as a descriptor has them in a default: in ASCII, with the escapes of C.</summary>
    public static string EscapeBytes(byte[] bytes)
    {
        StringBuilder escaped = new(bytes.Length);
        foreach (byte value in bytes)
        {
            if (value is (>= 0x20 and < 0x7F) or (byte)'\n' or (byte)'\r' or (byte)'\t')
                escaped.Append(Escape(((char)value).ToString(), isReduced: false));
            else
                AppendOctal(escaped, value);
        }

        return escaped.ToString();
    }

    private static void AppendOctal(StringBuilder text, byte value) => text.Append('\\').Append(Convert.ToString(value, 8).PadLeft(3, '0'));
}

using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Numerics;
using System.Text;
using Moldau.Encodings;

namespace Moldau.Connect.Converters;

/// <summary>Writes the tokens of JSON with the bytes that Jackson writes. <c>Utf8JsonWriter</c> escapes other characters, and in lower case.</summary>
internal sealed class JsonOutput
{
    private const int RetainedBytesMax = 1 << 20;

    // Control characters, the quote, the backslash, and surrogates, which Jackson does not join.
    private static readonly SearchValues<char> Escaped = SearchValues.Create([
        .. Enumerable.Range(0, 0x20).Concat(Enumerable.Range(0xD800, 0x800)).Select(static unit => (char)unit),
        '"',
        '\\',
    ]);

    private static readonly SearchValues<char> PlainAscii = SearchValues.Create([
        .. Enumerable.Range(0, 0x80).Select(static unit => (char)unit).Where(static unit => !Escaped.Contains(unit)),
    ]);

    private byte[] buffer = new byte[256];
    private int length;

    public ReadOnlySpan<byte> Written => buffer.AsSpan(0, length);

    public void Clear()
    {
        length = 0;
        if (buffer.Length > RetainedBytesMax)
            buffer = new byte[256];
    }

    public void Raw(char sign)
    {
        Room(1)[0] = (byte)sign;
        length++;
    }

    public void Raw(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Room(bytes.Length));
        length += bytes.Length;
    }

    public void Raw(ReadOnlySpan<char> text) => length += Encoding.UTF8.GetBytes(text, Room(text.Length * 3));

    /// <summary>Writes a comma, unless an object or array has just begun.</summary>
    public void Separate()
    {
        if (buffer[length - 1] is not ((byte)'{' or (byte)'['))
            Raw(',');
    }

    public void Name(string name)
    {
        Separate();
        String(name);
        Raw(':');
    }

    public void Boolean(bool value) => Raw(value ? "true"u8 : "false"u8);

    public void Integer(long value)
    {
        Utf8Formatter.TryFormat(value, Room(20), out int written);
        length += written;
    }

    public void Float<T>(T value)
        where T : IFloatingPointIeee754<T>
    {
        if (T.IsFinite(value))
            Raw(JavaNumber.Text(value));
        else
            String(JavaNumber.Text(value));
    }

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Raw('"');
        Base64.EncodeToUtf8(value, Room(Base64.GetMaxEncodedToUtf8Length(value.Length)), out _, out int written);
        length += written;
        Raw('"');
    }

    public void String(ReadOnlySpan<char> text)
    {
        if (text.ContainsAnyExcept(PlainAscii))
        {
            EscapedString(text);
            return;
        }
        Span<byte> room = Room(text.Length + 2);
        Ascii.FromUtf16(text, room[1..], out int written);
        room[0] = (byte)'"';
        room[written + 1] = (byte)'"';
        length += written + 2;
    }

    private void EscapedString(ReadOnlySpan<char> text)
    {
        Raw('"');
        while (text.IndexOfAny(Escaped) is >= 0 and var next)
        {
            Raw(text[..next]);
            Raw(
                text[next] switch
                {
                    '"' => "\\\"",
                    '\\' => @"\\",
                    '\b' => @"\b",
                    '\t' => @"\t",
                    '\n' => @"\n",
                    '\f' => @"\f",
                    '\r' => @"\r",
                    var other => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)other:X4}"),
                }
            );
            text = text[(next + 1)..];
        }
        Raw(text);
        Raw('"');
    }

    private Span<byte> Room(int bytes)
    {
        if (buffer.Length - length < bytes)
            Array.Resize(ref buffer, Math.Max(checked(length + bytes), (int)Math.Min(2L * buffer.Length, Array.MaxLength)));
        return buffer.AsSpan(length);
    }
}

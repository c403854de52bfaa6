using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Moldau.ServiceSupport.Metrics;

/// <summary>Collects text as UTF-8 in memory that grows. Not thread-safe.</summary>
internal sealed class TextBuffer
{
    /// <summary>Initial size of the buffer in which metrics are written. It grows with the largest metric.</summary>
    private const int MetricsBufferBytes = 64 * 1024;

    private const int LongestNumber = 32,
        LongestCharacter = 3;

    private byte[] bytes = new byte[MetricsBufferBytes];

    /// <summary>Gets or sets the number of bytes. Setting it to less forgets the rest.</summary>
    public int Length { get; set; }

    /// <summary>Gets the bytes, which are valid until the next change.</summary>
    public ReadOnlyMemory<byte> Written => bytes.AsMemory(0, Length);

    public void Append(string text) => Length += Encoding.UTF8.GetBytes(text, Room(text.Length * LongestCharacter));

    public void Append(char ascii)
    {
        Room(1)[0] = (byte)ascii;
        Length++;
    }

    public void Append(ReadOnlySpan<byte> text)
    {
        text.CopyTo(Room(text.Length));
        Length += text.Length;
    }

    /// <summary>Appends a number as Prometheus reads it. Most are whole, which is the fast case.</summary>
    public void Append(double value)
    {
        long whole = (long)value;
        if (whole == value && Utf8Formatter.TryFormat(whole, Room(LongestNumber), out int written))
            Length += written;
        else if (double.IsFinite(value))
            Append(value.ToString("R", CultureInfo.InvariantCulture));
        else
            Append(
                double.IsNaN(value) ? "NaN"
                : value > 0 ? "+Inf"
                : "-Inf"
            );
    }

    private Span<byte> Room(int count)
    {
        if (bytes.Length - Length < count)
            Array.Resize(ref bytes, Math.Max(bytes.Length * 2, Length + count));
        return bytes.AsSpan(Length);
    }
}

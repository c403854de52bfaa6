using System.Text;
using System.Text.Unicode;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.Streams.Formats;

/// <summary>Finds records that a producer or a broker would refuse, while their operator and input record are still known.</summary>
internal static class RecordSize
{
    private const int KeyBytesShown = 100;

    /// <summary>Returns the size that the producer compares with <c>max.request.size</c>.</summary>
    public static long Of(in ProducerRecord record)
    {
        long bytes = 32L + record.Key.Length + record.Value.Length;
        foreach (RecordHeader header in record.Headers.Span)
            bytes += 10L + header.Key.Length + header.Value.Length;
        return bytes;
    }

    public static RecordTooLargeException TooLarge(string topic, NullableBytes key, long bytes, int bytesMax) =>
        new(
            $"the record with the key {Show(key)} has {bytes} bytes, and '{topic}' takes {bytesMax}: raise max.message.bytes of the topic and max.request.size of the producer"
        );

    /// <summary>Returns the start of a key for a message: as text, or else in hexadecimal.</summary>
    public static string Show(NullableBytes key)
    {
        ReadOnlySpan<byte> start = key.Span[..Math.Min(key.Length, KeyBytesShown)];
        return !key.HasValue ? "null"
            : Utf8.IsValid(key.Span) && !start.ContainsAnyInRange((byte)0, (byte)31) ? $"'{Encoding.UTF8.GetString(start)}'"
            : $"0x{Convert.ToHexStringLower(start)}";
    }
}

/// <summary>The failure of a record that is larger than its topic allows.</summary>
internal sealed class RecordTooLargeException(string message) : Exception(message);

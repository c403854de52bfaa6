using System.Buffers.Binary;
using System.Text;

namespace Moldau.Streams.Formats;

/// <summary>
/// The metadata of a committed offset in Kafka Streams: Base64 of a version, the time of the partition, and from version 2 on named numbers.
/// </summary>
internal sealed record OffsetMetadata(long PartitionTimeMs, IReadOnlyDictionary<string, long> Entries)
{
    public static readonly OffsetMetadata None = new(-1, new Dictionary<string, long>());

    /// <summary>Reads metadata. Tools that reset offsets and plain consumers leave none, or a text of their own, which counts as none.</summary>
    public static OffsetMetadata Parse(string? text)
    {
        byte[] buffer = new byte[text?.Length ?? 0];
        if (!Convert.TryFromBase64String(text ?? "", buffer, out int length) || length < 9 || buffer[0] is not (1 or 2))
            return None;
        long time = BinaryPrimitives.ReadInt64BigEndian(buffer.AsSpan(1));
        if (time is < -1 or > EpochTime.MaxMs)
            return None;
        Dictionary<string, long> entries = [];
        for (ReadOnlySpan<byte> rest = buffer.AsSpan(0, length)[Math.Min(length, 13)..]; !rest.IsEmpty; )
        {
            if (!BinaryPrimitives.TryReadInt32BigEndian(rest, out int nameBytes) || nameBytes < 0 || nameBytes > rest.Length - 12)
                return None;
            entries[Encoding.UTF8.GetString(rest.Slice(4, nameBytes))] = BinaryPrimitives.ReadInt64BigEndian(rest[(4 + nameBytes)..]);
            rest = rest[(12 + nameBytes)..];
        }

        return new OffsetMetadata(time, entries);
    }

    public override string ToString()
    {
        ByteWriter bytes = new ByteWriter().Byte(2).Int64(PartitionTimeMs);
        if (Entries.Count > 0)
            bytes.Int32(Entries.Count);
        foreach ((string name, long value) in Entries)
            bytes.Int32(Encoding.UTF8.GetByteCount(name)).Bytes(Encoding.UTF8.GetBytes(name)).Int64(value);
        return Convert.ToBase64String(bytes.Span);
    }
}

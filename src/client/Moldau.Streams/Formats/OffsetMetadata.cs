using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;
using Moldau.Protocol;

namespace Moldau.Streams.Formats;

/// <summary>
/// The metadata of a committed offset in Kafka Streams: Base64 of a version, the time of the partition, and from version 2 on named numbers.
/// Metadata that brokers would refuse by default is compressed: a version that Kafka Streams does not use, the length, and Brotli.
/// </summary>
internal sealed record OffsetMetadata(long PartitionTimeMs, IReadOnlyDictionary<string, long> Entries)
{
    // The default of offset.metadata.max.bytes.
    private const int TextCharsMax = 4096;

    private const byte CompressedVersion = 0x82;
    private const int CompressedHeadBytes = 1 + sizeof(int);
    private const int DecompressedBytesMax = 1 << 20;

    public static readonly OffsetMetadata None = new(-1, new Dictionary<string, long>());

    /// <summary>Reads metadata. Tools that reset offsets and plain consumers leave none, or a text of their own, which counts as none.</summary>
    public static OffsetMetadata Parse(string? text)
    {
        byte[] buffer = new byte[text?.Length ?? 0];
        if (!Convert.TryFromBase64String(text ?? "", buffer, out int length))
            return None;
        ReadOnlySpan<byte> bytes = buffer.AsSpan(0, length);
        if (bytes is [CompressedVersion, ..])
            bytes = Decompress(bytes);
        if (bytes.Length < 9 || bytes[0] is not (1 or 2))
            return None;
        long time = BinaryPrimitives.ReadInt64BigEndian(bytes[1..]);
        if (time is < -1 or > EpochTime.MaxMs)
            return None;
        Dictionary<string, long> entries = [];
        for (ReadOnlySpan<byte> rest = bytes[Math.Min(bytes.Length, 13)..]; !rest.IsEmpty; )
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
        string text = Convert.ToBase64String(bytes.Span);
        return text.Length <= TextCharsMax || bytes.Length > DecompressedBytesMax ? text : Convert.ToBase64String(Compress(bytes.Span));
    }

    private static ReadOnlySpan<byte> Compress(ReadOnlySpan<byte> plain)
    {
        ByteWriter target = new ByteWriter().Byte(CompressedVersion).Int32(plain.Length);
        Span<byte> room = target.GetSpan(BrotliEncoder.GetMaxCompressedLength(plain.Length));
        bool fits = BrotliEncoder.TryCompress(plain, room, out int written, quality: 5, window: 16);
        Invariant.That(fits);
        target.Advance(written);
        return target.Span;
    }

    /// <summary>Returns the plain metadata; no bytes if the input is not in the compressed format.</summary>
    private static byte[] Decompress(ReadOnlySpan<byte> compressed)
    {
        if (!BinaryPrimitives.TryReadInt32BigEndian(compressed[1..], out int length) || length is < 0 or > DecompressedBytesMax)
            return [];
        byte[] plain = new byte[length];
        return BrotliDecoder.TryDecompress(compressed[CompressedHeadBytes..], plain, out int written) && written == length ? plain : [];
    }
}

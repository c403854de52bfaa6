using System.Buffers.Binary;
using K4os.Compression.LZ4;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Compresses the entries of frames. They are cut into parts, so that batches which their producer has compressed cost no CPU time again:
/// <code>
/// part: size (4), stored size (4), bytes
/// </code>
/// The bytes are an LZ4 block if the stored size is the smaller one. Not thread-safe.
/// </summary>
internal sealed class FrameCompression
{
    private const int PartHeaderBytes = 2 * sizeof(int);

    // LZ4 finds little in fewer bytes, such as the fields of an entry between two compressed batches.
    private const int PartBytesMin = 256;

    // An attempt is worth its CPU time if it saves an eighth. After one that was not, 32 times as many bytes are left as they are, so
    // that encrypted or random records pay for few attempts.
    private const int WorthwhileShare = 8,
        PauseFactor = 32;

    // The ranges of the entries that are given to LZ4.
    private readonly List<Range> chosen = [];
    private long pausedBytes;

    /// <summary>Returns the most bytes that the parts of some entries take.</summary>
    public static int SizeMax(int bytes) => bytes + PartHeaderBytes * (2 * (bytes / PartBytesMin) + 1);

    /// <summary>Fills a buffer with the entries of some parts. Returns false if the parts are malformed, or have another size.</summary>
    public static bool TryDecompress(ReadOnlySpan<byte> parts, Span<byte> entries)
    {
        while (parts.Length >= PartHeaderBytes)
        {
            int size = BinaryPrimitives.ReadInt32BigEndian(parts),
                stored = BinaryPrimitives.ReadInt32BigEndian(parts[sizeof(int)..]);
            parts = parts[PartHeaderBytes..];
            if (stored <= 0 || stored > size || stored > parts.Length || size > entries.Length)
                return false;
            if (stored == size)
                parts[..stored].CopyTo(entries);
            else if (LZ4Codec.Decode(parts[..stored], entries[..size]) != size)
                return false;
            parts = parts[stored..];
            entries = entries[size..];
        }

        return parts.IsEmpty && entries.IsEmpty;
    }

    /// <summary>Chooses what to compress of some entries. Returns false if an attempt is not worth its CPU time.</summary>
    /// <param name="entries">The entries.</param>
    /// <param name="records">Their ranges that have batches, in order.</param>
    public bool TryChoose(ReadOnlySpan<byte> entries, List<Range> records)
    {
        if (pausedBytes > 0)
        {
            pausedBytes -= entries.Length;
            return false;
        }

        chosen.Clear();
        int from = 0,
            bytes = 0;
        foreach (Range range in records)
        {
            for (var batches = new RecordBatchEnumerator(entries[range]); batches.MoveNext(); )
            {
                if (batches.Current.Compression == CompressionType.None)
                    continue;
                int position = range.Start.Value + batches.Position;
                bytes += Choose(from, position);
                from = position + batches.CurrentBytes.Length;
            }
        }

        bytes += Choose(from, entries.Length);
        return bytes >= entries.Length / WorthwhileShare;
    }

    /// <summary>Writes the parts of the entries that were last given to <see cref="TryChoose"/>, and returns their size.</summary>
    /// <param name="entries">The entries.</param>
    /// <param name="parts">Has room for <see cref="SizeMax"/>.</param>
    public int Compress(ReadOnlySpan<byte> entries, Span<byte> parts)
    {
        int from = 0,
            written = 0,
            tried = 0;
        foreach (Range range in chosen)
        {
            written += WritePart(entries[from..range.Start], parts[written..], compresses: false);
            written += WritePart(entries[range], parts[written..], compresses: true);
            tried += range.End.Value - range.Start.Value;
            from = range.End.Value;
        }

        written += WritePart(entries[from..], parts[written..], compresses: false);
        if (entries.Length - written < tried / WorthwhileShare)
            pausedBytes = (long)PauseFactor * tried;
        return written;
    }

    private static int WritePart(ReadOnlySpan<byte> bytes, Span<byte> part, bool compresses)
    {
        if (bytes.IsEmpty)
            return 0;
        Span<byte> content = part.Slice(PartHeaderBytes, bytes.Length);
        // LZ4 fails if its block does not fit.
        int stored = compresses ? LZ4Codec.Encode(bytes, content[..^1]) : 0;
        if (stored <= 0)
        {
            bytes.CopyTo(content);
            stored = bytes.Length;
        }

        BinaryPrimitives.WriteInt32BigEndian(part, bytes.Length);
        BinaryPrimitives.WriteInt32BigEndian(part[sizeof(int)..], stored);
        return PartHeaderBytes + stored;
    }

    private int Choose(int from, int to)
    {
        if (to - from < PartBytesMin)
            return 0;
        chosen.Add(from..to);
        return to - from;
    }
}

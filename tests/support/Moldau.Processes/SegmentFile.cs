using System.Buffers.Binary;

namespace Moldau.Processes;

/// <summary>Represents the header of a batch in a segment.</summary>
public readonly record struct SegmentBatch(long BaseOffset, int LengthBytes, int Codec, bool IsControl, int RecordCount);

/// <summary>
/// Reads batch headers from a <c>.log</c> file. Does not use the code of Moldau, so that tests can check what that code wrote.
/// </summary>
public static class SegmentFile
{
    private const int HeaderBytes = 61;
    private const int BytesBeforeLength = 12;

    /// <summary>Returns the headers of all complete batches.</summary>
    public static IEnumerable<SegmentBatch> Batches(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        byte[] header = new byte[HeaderBytes];
        while (file.ReadAtLeast(header, HeaderBytes, throwOnEndOfStream: false) == HeaderBytes)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(8));
            // Preallocated space reads as zeros.
            if (length <= HeaderBytes - BytesBeforeLength || length > Limits.BatchBytesMax || header[16] != 2)
                yield break;
            short attributes = BinaryPrimitives.ReadInt16BigEndian(header.AsSpan(21));
            yield return new SegmentBatch(
                BinaryPrimitives.ReadInt64BigEndian(header),
                length + BytesBeforeLength,
                attributes & 7,
                (attributes & 0x20) != 0,
                BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(57))
            );
            file.Seek(length + BytesBeforeLength - HeaderBytes, SeekOrigin.Current);
        }
    }

    /// <summary>Returns the headers of all batches of a partition, oldest first.</summary>
    public static IEnumerable<SegmentBatch> OfPartition(string logDir, string topic, int partition) =>
        Directory.EnumerateFiles(Path.Combine(logDir, $"{topic}-{partition}"), "*.log").Order(StringComparer.Ordinal).SelectMany(Batches);
}

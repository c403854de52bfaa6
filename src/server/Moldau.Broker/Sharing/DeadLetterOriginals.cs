using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Sharing;

/// <summary>Represents the keys, values and headers of records that are copied to a dead letter topic.</summary>
internal sealed class DeadLetterOriginals
{
    /// <summary>
    /// The size of the batches from which on no further one is read, and of the records from which on no further one is kept.
    /// </summary>
    private const int ReadBytes = 1024 * 1024;

    private readonly Dictionary<long, OriginalRecord> records = [];

    private DeadLetterOriginals(long last, string absence) => (Last, Absence) = (last, absence);

    /// <summary>Gets the last offset that was looked for. Later ones need another read.</summary>
    public long Last { get; private set; }

    /// <summary>Gets why the records up to <see cref="Last"/> that were not found are missing.</summary>
    public string Absence { get; private set; }

    /// <summary>Returns the originals of a group that has only the positions of records copied.</summary>
    public static DeadLetterOriginals NotWanted(long last) => new(last, "errors.deadletterqueue.copy.record.enable is false");

    /// <summary>Returns what to read of a partition for the records from an offset on.</summary>
    /// <remarks>They were committed when they were delivered, but the high watermark of a new leader may still be below them.</remarks>
    public static ReadRange RangeOf(IPartition partition, long first) => new(first, partition.LogEndOffset, ReadBytes);

    /// <summary>Copies the records between two offsets from a read, at least the first one. Blocks on the disk.</summary>
    /// <exception cref="IOException">The records cannot be read now, but may be later.</exception>
    public static DeadLetterOriginals Copy(in PartitionRead read, long first, long last)
    {
        var originals = new DeadLetterOriginals(last, "deleted by retention or compaction");
        if (read.Error == ErrorCode.OffsetOutOfRange && first < read.LogStart)
            originals.Last = Math.Min(last, read.LogStart - 1);
        else if (read.Error is ErrorCode.OffsetOutOfRange or ErrorCode.CorruptMessage)
            originals.Absence = $"unreadable: {read.Error.KafkaName()}";
        else if (read.Error != ErrorCode.None)
            throw new IOException($"the record at offset {first} cannot be read for its copy: {read.Error.KafkaName()}");
        else if (read.Records.Length > 0)
            originals.Add(read.Records.ToMemory(), first);
        return originals;
    }

    /// <summary>Returns the record at an offset; null if it is missing.</summary>
    public OriginalRecord? Find(long offset) => records.GetValueOrDefault(offset);

    private void Add(ReadOnlyMemory<byte> batches, long first)
    {
        var walk = new RecordBatchEnumerator(batches.Span);
        long size = 0,
            next = first;
        while (next <= Last && walk.MoveNext())
        {
            next = Math.Max(next, walk.Current.LastOffset + 1);
            try
            {
                if (!walk.Current.IsControl)
                    AddBatch(batches.Slice(walk.Position, walk.Current.SizeInBytes), walk.Current.Compression, first, ref size);
            }
            catch (RecordFormatException e)
            {
                // The batches behind it get a read of their own.
                Absence = $"unreadable: {e.Message}";
                break;
            }
        }

        Last = Math.Min(Last, Math.Max(first, next - 1));
    }

    private void AddBatch(ReadOnlyMemory<byte> batch, CompressionType compression, long first, ref long size)
    {
        foreach (Record record in RecordReader.Open(batch))
        {
            if (record.Offset < first || record.Offset > Last)
                continue;
            if (size >= ReadBytes)
            {
                Last = record.Offset - 1;
                return;
            }

            records[record.Offset] = new OriginalRecord(record.Key.ToArray(), record.Value.ToArray(), OwnHeaders(record), compression);
            size += record.SizeInBytes;
        }
    }

    // A record that was a dead letter before would otherwise name two origins. The bytes are copied, because the reader reuses its buffer.
    private static RecordHeader[] OwnHeaders(in Record record) =>
        [
            .. record
                .Headers.ToArray()
                .Where(static header => !header.Key.Span.StartsWith("__dlq."u8))
                .Select(static header => new RecordHeader(header.Key.ToArray(), header.Value.ToArray())),
        ];
}

/// <summary>Represents a record that a share group could not process.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Headers">The headers, without those of an earlier failure.</param>
/// <param name="Compression">The compression of its batch.</param>
internal sealed record OriginalRecord(byte[]? Key, byte[]? Value, RecordHeader[] Headers, CompressionType Compression)
{
    public long HeaderBytes => Headers.Sum(static header => (long)header.Key.Length + header.Value.Length);
}

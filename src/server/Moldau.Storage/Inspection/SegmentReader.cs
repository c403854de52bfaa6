using System.Buffers;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Storage.Inspection;

/// <summary>
/// Reads a file of batches from its beginning: a segment or a metadata snapshot. Damaged batches are included, since their length still
/// gives the position of the next one. The reader ends where no complete batch starts. Not thread-safe.
/// </summary>
public sealed class SegmentReader : IDisposable
{
    private readonly string path;
    private readonly bool verify;
    private readonly IFile file;
    private readonly byte[] window = ArrayPool<byte>.Shared.Rent(Limits.ScanWindowBytes);
    private long windowStart;
    private int windowLength;
    private long position;
    private long lastOffset = -1;
    private int size;

    /// <summary>Opens a file. With <paramref name="verify"/> the checksum of each batch is verified.</summary>
    public SegmentReader(IFileSystem files, string path, bool verify)
    {
        this.path = path;
        this.verify = verify;
        file = files.Open(path, FileOpen.Read);
        Length = file.Length;
    }

    /// <summary>Gets the size of the file.</summary>
    public long Length { get; }

    /// <summary>Gets the current batch.</summary>
    public InspectedBatch? Current { get; private set; }

    /// <summary>Gets the damage of the current batch or, at the end, of the data after the last batch; null if there is none.</summary>
    public FileDamage? Damage { get; private set; }

    /// <summary>Moves to the next batch.</summary>
    public bool MoveNext()
    {
        position += size;
        size = 0;
        Damage = null;
        Current = null;
        long available = Length - position;
        ReadOnlySpan<byte> head = Window(position, (int)Math.Min(available, RecordBatchLayout.HeaderBytes));
        BatchScan found = RecordBatch.Probe(head, available, out int claimed);
        if (found != BatchScan.Batch)
        {
            Damage = found switch
            {
                BatchScan.End => null,
                BatchScan.TornTail when claimed > 0 => DamageHere($"an incomplete batch: {available} of its {claimed} bytes"),
                BatchScan.TornTail => DamageHere($"an incomplete batch header: {available} bytes"),
                _ => DamageHere($"no batch starts here: {available} bytes cannot be read"),
            };
            return false;
        }

        size = claimed;
        var header = new RecordBatchHeader(head);
        Current = new InspectedBatch(position, head.ToArray());
        if (header.LastOffset < header.BaseOffset)
            Damage = DamageHere($"the batch ends at offset {header.LastOffset.Value}, before it begins at {header.BaseOffset.Value}");
        else if (!header.IsLegacy && header.BaseOffset <= lastOffset)
            Damage = DamageHere($"the batch begins at offset {header.BaseOffset.Value}, the one before ends at {lastOffset}");
        lastOffset = Math.Max(lastOffset, header.LastOffset);
        if (verify)
            Verify(Current);
        return true;
    }

    /// <summary>
    /// Returns the records of the current batch that can be read. If there are others, <see cref="Damage"/> describes the error.
    /// </summary>
    public IReadOnlyList<InspectedRecord> ReadRecords()
    {
        var records = new List<InspectedRecord>();
        try
        {
            foreach (Record record in RecordReader.Open(ReadBatch()))
            {
                records.Add(
                    new InspectedRecord(
                        record.Offset,
                        record.TimestampMs,
                        record.Sequence,
                        record.SizeInBytes,
                        record.Key.ToArray(),
                        record.Value.ToArray(),
                        record.Headers.Count == 0 ? [] : record.Headers.ToArray()
                    )
                );
            }
        }
        catch (RecordFormatException broken)
        {
            Damage ??= DamageHere(
                $"the records of the batch at offset {Current!.Header.BaseOffset.Value} cannot be read "
                    + $"after the first {records.Count}: {broken.Message}"
            );
        }

        return records;
    }

    public void Dispose()
    {
        file.Dispose();
        ArrayPool<byte>.Shared.Return(window);
    }

    private void Verify(InspectedBatch batch)
    {
        batch.IsCrcRight = batch.Header.IsLegacy
            ? RecordBatch.IsValid(ReadBatch().Span)
            : batch.Header.Crc == Checksum(position + RecordBatchLayout.Attributes, position + size);
        if (batch.IsCrcRight == false)
            Damage ??= DamageHere($"the checksum of the batch at offset {batch.Header.BaseOffset.Value} is wrong");
    }

    private uint Checksum(long from, long to)
    {
        uint crc = 0;
        while (from < to)
        {
            int bytes = (int)Math.Min(to - from, Limits.ScanWindowBytes);
            crc = Crc32C.Append(crc, Window(from, bytes));
            from += bytes;
        }

        return crc;
    }

    private ReadOnlyMemory<byte> ReadBatch()
    {
        byte[] bytes = new byte[size];
        return file.ReadFully(position, bytes) == size ? bytes : throw Shortened();
    }

    private ReadOnlySpan<byte> Window(long at, int bytes)
    {
        if (at < windowStart || at + bytes > windowStart + windowLength)
        {
            (windowStart, windowLength) = (at, file.ReadFully(at, window.AsSpan(0, (int)Math.Min(Limits.ScanWindowBytes, Length - at))));
            if (windowLength < bytes)
                throw Shortened();
        }

        return window.AsSpan((int)(at - windowStart), bytes);
    }

    private FileDamage DamageHere(string problem) => new(path, position, problem);

    private EndOfStreamException Shortened() => new($"{path}: the file became shorter while it was read");
}

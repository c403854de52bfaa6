using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>Enumerates the records of a batch with magic 2.</summary>
internal struct RecordCursor
{
    /// <summary>
    /// The size of the arrays for copied records. Larger ones would belong to the large object heap, where each collection is a full one.
    /// </summary>
    private const int CopyBytes = 32 * 1024;

    private readonly ReadOnlyMemory<byte> body;
    private readonly long baseOffset;
    private readonly long baseTimestamp;
    private readonly long? appendTimestamp;
    private readonly int baseSequence;
    private readonly int count;
    private int read;
    private int position;

    // What the slices of the records refer to: a range of the body, or a copy of it.
    private ReadOnlyMemory<byte> held;
    private int heldStart;
    private int heldEnd;

    private RecordCursor(RecordBatchHeader header, ReadOnlyMemory<byte> body, int count, bool copies)
    {
        this.body = body;
        this.count = count;
        if (!copies)
            (held, heldEnd) = (body, body.Length);
        baseOffset = header.BaseOffset.Value;
        baseTimestamp = header.BaseTimestamp;
        baseSequence = header.BaseSequence;
        appendTimestamp = header.TimestampType == TimestampType.LogAppendTime ? header.MaxTimestamp : null;
    }

    public Record Current { get; private set; }

    public static RecordCursor Open(ReadOnlyMemory<byte> batch, PooledBuffer? buffer, int decompressedBytesMax, bool copies)
    {
        RecordBatchHeader header = new(batch.Span);
        int count = header.Count!.Value;
        if (count < 0)
            throw Corrupt($"invalid record count {count}");
        // As in Kafka, the content of a batch with a count of 0 is ignored.
        ReadOnlyMemory<byte> body = count == 0 ? default : batch[RecordBatchLayout.HeaderBytes..];
        if (count != 0 && header.Compression != CompressionType.None)
        {
            Invariant.That(buffer is not null);
            int start = buffer.Length;
            RecordCompression.Decompress(header.Compression, body.Span, decompressedBytesMax, buffer);
            body = buffer.Memory[start..];
        }

        return new(header, body, count, copies);
    }

    public bool MoveNext()
    {
        if (read == count)
        {
            if (position != body.Length)
                throw Corrupt($"{body.Length - position} bytes follow the last record of the batch (records: {count})");
            return false;
        }

        string? error = RecordLayout.Read(body.Span, position, out RecordLayout layout);
        if (error is not null)
            throw Corrupt($"record {read} of the batch at offset {baseOffset}: {error}");
        if (layout.End > heldEnd)
            Copy(layout);
        position = layout.End;
        read++;
        Current = View(layout);
        return true;
    }

    private readonly Record View(in RecordLayout layout) =>
        new()
        {
            Offset = new(unchecked(baseOffset + layout.OffsetDelta)),
            TimestampMs = appendTimestamp ?? unchecked(baseTimestamp + layout.TimestampDelta),
            Sequence = RecordBatch.Sequence(baseSequence, layout.OffsetDelta),
            SizeInBytes = layout.End - layout.Start,
            Attributes = layout.Attributes,
            Key = Slice(layout.KeyStart, layout.KeyLength),
            Value = Slice(layout.ValueStart, layout.ValueLength),
            Headers = new(held[(layout.HeadersStart - heldStart)..(layout.End - heldStart)], layout.HeaderCount),
        };

    private readonly NullableBytes Slice(int start, int length) => length < 0 ? default : new(held.Slice(start - heldStart, length));

    // Copies a record together with the next ones that fit. Their lengths are checked when they are read.
    private void Copy(in RecordLayout first)
    {
        ReadOnlySpan<byte> source = body.Span;
        int end = first.End;
        for (int next = end; RecordVarint.TryRead32(source, ref next, out int size) && size >= 0 && size <= source.Length - next; )
        {
            next += size;
            if (next - first.Start > CopyBytes)
                break;
            end = next;
        }

        byte[] copy = GC.AllocateUninitializedArray<byte>(end - first.Start);
        source[first.Start..end].CopyTo(copy);
        (held, heldStart, heldEnd) = (copy, first.Start, end);
    }

    private static RecordFormatException Corrupt(string reason) => new(RecordFormatError.Record, reason);
}

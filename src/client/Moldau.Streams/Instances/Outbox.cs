using System.Runtime.InteropServices;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.Streams.Instances;

/// <summary>Keeps copies of the records that tasks send, which cannot wait for the producer. Used by one thread.</summary>
internal sealed class Outbox
{
    private const int ChunkBytes = 64 * 1024,
        ChunksKept = 16,
        EntryBytes = 128;

    private readonly List<(ProducerRecord Record, TaskStore? Store)> entries = [];
    private readonly List<byte[]> chunks = [];
    private int chunksUsed;
    private Memory<byte> free;

    public int Count => entries.Count;

    public long Bytes { get; private set; }

    public ref readonly (ProducerRecord Record, TaskStore? Store) this[int index] => ref CollectionsMarshal.AsSpan(entries)[index];

    /// <summary>Adds a record.</summary>
    /// <param name="record">The record.</param>
    /// <param name="store">The store, if it is a record of its changelog.</param>
    public void Add(in ProducerRecord record, TaskStore? store)
    {
        RecordHeader[] headers = record.Headers.IsEmpty ? [] : new RecordHeader[record.Headers.Length];
        for (int i = 0; i < headers.Length; i++)
            headers[i] = new RecordHeader(Copy(record.Headers.Span[i].Key).Memory, Copy(record.Headers.Span[i].Value));
        entries.Add((record with { Key = Copy(record.Key), Value = Copy(record.Value), Headers = headers }, store));
        Bytes += EntryBytes;
    }

    /// <summary>Forgets the records, and uses their memory again.</summary>
    public void Clear()
    {
        entries.Clear();
        if (chunks.Count > ChunksKept)
            chunks.RemoveRange(ChunksKept, chunks.Count - ChunksKept);
        (chunksUsed, free, Bytes) = (0, default, 0);
    }

    private NullableBytes Copy(NullableBytes bytes)
    {
        if (!bytes.HasValue)
            return bytes;
        Bytes += bytes.Length;
        if (bytes.Length > ChunkBytes / 4)
            return bytes.ToArray();
        if (bytes.Length > free.Length)
        {
            if (chunksUsed == chunks.Count)
                chunks.Add(new byte[ChunkBytes]);
            free = chunks[chunksUsed++];
        }

        Memory<byte> copy = free[..bytes.Length];
        free = free[bytes.Length..];
        bytes.Span.CopyTo(copy.Span);
        return copy;
    }
}

using Moldau.Client.Consuming;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Stores;

/// <summary>
/// Applies the records of a global table. After its topic has gained partitions, a key has records in two of them, which are read in any order. So
/// each key, also a deleted one, has a note of the partition and the timestamp of its last record, and an older record of another one is left out.
/// </summary>
internal static class GlobalRows
{
    // The rows begin with a lower byte.
    private const byte NoteTag = 2;

    [ThreadStatic]
    private static ByteWriter? scratch;

    /// <summary>Removes the notes. Once all partitions are read to their ends, no older record can follow.</summary>
    public static void DropNotes(IOrderedStore store) => store.DeleteRange([NoteTag], [NoteTag + 1]);

    public static void Apply(IOrderedStore store, ReadOnlySpan<byte> key, in ConsumedRecord record)
    {
        ByteWriter note = (scratch ??= new ByteWriter()).Reset().Byte(NoteTag).Bytes(key);
        if (store.TryGet(note.Span, out ReadOnlyMemory<byte> found))
        {
            var last = new ByteReader(found);
            if (last.Int32() != record.Partition.Partition && last.Int64() > record.TimestampMs)
                return;
        }

        note.Int32(record.Partition.Partition).Int64(record.TimestampMs);
        store.Put(note.Span[..(1 + key.Length)], note.Span[(1 + key.Length)..]);
        KeyValueLayout.Instance.Apply(store, key, record.Value, record.TimestampMs);
    }
}

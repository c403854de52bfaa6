using Moldau.Protocol.Batches;
using Record = Moldau.Protocol.Batches.Record;

namespace Moldau.Storage.Cleaning;

/// <summary>Represents what the cleaner needs to know of a record to decide whether it stays.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="Hash">The hash of the key; null if the record has none.</param>
/// <param name="HasValue">Whether the record is no tombstone.</param>
internal readonly record struct RecordKey(long Offset, UInt128? Hash, bool HasValue)
{
    /// <summary>How many records are looked up together: enough to keep the processor's loads busy, and few enough for the stack.</summary>
    public const int GroupSize = 32;

    /// <summary>Reads the next records of a batch, and prepares their look-up. Only the last group is short.</summary>
    public static Span<RecordKey> ReadGroup(ref RecordReader records, KeyOffsets map, Span<RecordKey> room)
    {
        int count = 0;
        while (count < room.Length && records.MoveNext())
        {
            Record record = records.Current;
            room[count++] = new RecordKey(record.Offset, record.Key.HasValue ? map.HashOf(record.Key.Span) : null, record.Value.HasValue);
        }

        // A loop of its own, so that the cache misses of the whole group overlap.
        foreach (ref readonly RecordKey key in room[..count])
        {
            if (key.Hash is { } hash)
                map.Preload(hash);
        }

        return room[..count];
    }
}

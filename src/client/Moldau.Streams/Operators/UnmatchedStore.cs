using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;

namespace Moldau.Streams.Operators;

internal readonly record struct UnmatchedRecord(bool IsLeft, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, long TimeMs);

/// <summary>
/// Keeps the records of a left or outer join that have no partner yet, in the format of Kafka Streams. The key is time, side and key. The
/// value is a list: a 1, the number of records, and for each its length, its side and its value.
/// </summary>
internal sealed class UnmatchedStore(LoggedStore store, JoinWindow window)
{
    private const int ListHeadBytes = 1 + sizeof(int);

    private readonly ByteWriter keyBuffer = new();
    private readonly ByteWriter list = new();

    // For the right and the left side, a time that no record is before; null if it has none. The first scan finds those that were restored.
    private readonly long?[] earliest = [0, 0];

    // The time of the first record; null until it is needed.
    private long? firstMs;

    /// <summary>Gets the time of the clock at which a window may close; <see cref="long.MaxValue"/> if nothing waits.</summary>
    public long DueMs => Math.Min(DueOf(0, earliest[0]), DueOf(1, earliest[1]));

    /// <summary>Returns the time of the first record; <see cref="long.MaxValue"/> if there is none.</summary>
    public long EarliestMs() =>
        firstMs ??= KeyValueLayout.ReadPage(store.Reader, [], new ByteWriter().Int64(earliest.Min() ?? 0).Span, 1) is [var first]
            ? BinaryPrimitives.ReadInt64BigEndian(first.Key.Span)
            : long.MaxValue;

    public void Add(bool isLeft, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timeMs)
    {
        byte side = isLeft ? (byte)1 : (byte)0;
        ByteWriter entry = Key(isLeft, key, timeMs);
        list.Reset().Byte(1);
        if (store.TryGet(entry.Span, out StoredValue stored))
            list.Int32(BinaryPrimitives.ReadInt32BigEndian(stored.Value.Span[1..]) + 1).Bytes(stored.Value.Span[ListHeadBytes..]);
        else
            list.Int32(1);
        store.Write(entry.Memory, list.Int32(1 + value.Length).Byte(side).Bytes(value).Memory, timeMs);
        earliest[side] = Math.Min(earliest[side] ?? timeMs, timeMs);
        firstMs = firstMs > timeMs ? timeMs : firstMs;
    }

    public void Remove(bool isLeft, ReadOnlySpan<byte> key, long timeMs, long nowMs)
    {
        ByteWriter entry = Key(isLeft, key, timeMs);
        if (store.TryGet(entry.Span, out _))
            store.Write(entry.Memory, NullableBytes.Null, nowMs);
        firstMs = firstMs == timeMs ? null : firstMs;
    }

    /// <summary>Removes and returns the records whose windows have closed, by time. The two sides can have different lengths (KAFKA-15417).</summary>
    /// <param name="clockMs">The clock of the join.</param>
    /// <param name="mayTake">Asked before each entry. After a refusal the rest stays due.</param>
    public IEnumerable<UnmatchedRecord> TakeClosed(long clockMs, Func<bool> mayTake)
    {
        // Until the last record has left, because the search changes the times from which EarliestMs would look.
        firstMs = earliest.Min();
        foreach (UnmatchedRecord record in Search(clockMs, mayTake))
            yield return record;
        firstMs = null;
    }

    private IEnumerable<UnmatchedRecord> Search(long clockMs, Func<bool> mayTake)
    {
        bool[] searching = [DueOf(0, earliest[0]) <= clockMs, DueOf(1, earliest[1]) <= clockMs];
        long fromMs = long.MaxValue;
        for (int side = 0; side < 2; side++)
        {
            if (searching[side])
                (fromMs, earliest[side]) = (Math.Min(fromMs, earliest[side]!.Value), null);
        }

        foreach (StoredEntry entry in KeyValueLayout.ReadAll(store.Reader, [], keyBuffer.Reset().Int64(fromMs).Span.ToArray()))
        {
            (long timeMs, byte side) = (BinaryPrimitives.ReadInt64BigEndian(entry.Key.Span), entry.Key.Span[sizeof(long)]);
            if (searching[side] && DueOf(side, timeMs) > clockMs)
                (searching[side], earliest[side]) = (false, timeMs);
            if (!searching[0] && !searching[1])
                yield break;
            if (!searching[side])
                continue;
            if (!mayTake())
            {
                (earliest[0], earliest[1]) = (searching[0] ? timeMs : earliest[0], searching[1] ? timeMs : earliest[1]);
                yield break;
            }

            store.Write(entry.Key, NullableBytes.Null, clockMs);

            for (ReadOnlyMemory<byte> rest = entry.Stored.Value[ListHeadBytes..]; !rest.IsEmpty; )
            {
                int end = sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(rest.Span);
                yield return new UnmatchedRecord(side == 1, entry.Key[(sizeof(long) + 1)..], rest[(sizeof(int) + 1)..end], timeMs);
                rest = rest[end..];
            }
        }
    }

    private long DueOf(int side, long? timeMs) =>
        timeMs + (side == 1 ? window.AfterMs : window.BeforeMs) + window.GraceMs + 1 ?? long.MaxValue;

    private ByteWriter Key(bool isLeft, ReadOnlySpan<byte> key, long timeMs) =>
        keyBuffer.Reset().Int64(timeMs).Byte(isLeft ? (byte)1 : (byte)0).Bytes(key);
}

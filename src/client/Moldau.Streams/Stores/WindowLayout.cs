using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Stores;

[Flags]
internal enum WindowOrder
{
    /// <summary>For closing windows: time, key, suffix.</summary>
    ByTime = 1,

    /// <summary>For the windows of one key: segment of time, length of the key, key, time, suffix.</summary>
    ByKey = 2,
}

/// <summary>
/// Keeps windows and sessions. Their key in the changelog is key, time and suffix: the start and a sequence number of 4 bytes for a window,
/// the end and the start for a session. Both orders begin with time, so that what has expired is one range. With both, the entries by time
/// are an index without values.
/// </summary>
internal sealed class WindowLayout(WindowOrder order, bool isSession, long retentionMs) : StoreLayout
{
    private const byte TimeTag = 1;
    private const byte KeyTag = 2;
    private const int SegmentsScannedMax = 4;

    // The time, or the segment, follows the tag.
    private const int HeadBytes = 1 + sizeof(long);

    private readonly int suffixBytes = isSession ? sizeof(long) : sizeof(int);

    public bool IsSession => isSession;

    public bool IsByKey => order.HasFlag(WindowOrder.ByKey);

    public long RetentionMs => retentionMs;

    public long SegmentMs { get; } = Math.Max(retentionMs / 2, 60_000);

    /// <summary>Gets the number of bytes behind the key in the changelog.</summary>
    public int TailBytes => sizeof(long) + suffixBytes;

    /// <summary>Returns the time from a key of the changelog, or from one of the store in the order by key.</summary>
    public long TimeOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[^TailBytes..]);

    public long StartOf(ReadOnlySpan<byte> key) => isSession ? BinaryPrimitives.ReadInt64BigEndian(key[^sizeof(long)..]) : TimeOf(key);

    /// <summary>Appends the window of an aggregate to its key.</summary>
    public ByteWriter AppendWindow(ByteWriter key, long startMs, long endMs) =>
        isSession ? key.Int64(endMs).Int64(startMs) : key.Int64(startMs).Int32(0);

    public override void Apply(IOrderedStore store, ReadOnlySpan<byte> key, NullableBytes value, long timeMs)
    {
        if (key.Length < TailBytes || TimeOf(key) is < 0 or > EpochTime.MaxMs + 1)
            throw new InvalidDataException($"a key of {key.Length} bytes is not that of a {(isSession ? "session" : "window")}");
        base.Apply(store, key, value, timeMs);
        if (order != (WindowOrder.ByTime | WindowOrder.ByKey))
            return;
        if (value.HasValue)
            store.Put(WriteByTime(Scratch, key).Span, []);
        else
            store.Delete(WriteByTime(Scratch, key).Span);
    }

    /// <summary>Deletes the segments that end before a time.</summary>
    public void Expire(IOrderedStore store, long beforeMs)
    {
        long segment = beforeMs / SegmentMs;
        if (order.HasFlag(WindowOrder.ByTime))
            store.DeleteRange([TimeTag], Scratch.Byte(TimeTag).Int64(segment * SegmentMs).Span);
        if (IsByKey)
            store.DeleteRange([KeyTag], Scratch.Byte(KeyTag).Int64(segment).Span);
    }

    /// <summary>Passes the entries of a key between two times, both inclusive, to a reader that must not call the store.</summary>
    /// <param name="store">The store.</param>
    /// <param name="key">The key.</param>
    /// <param name="range">The times.</param>
    /// <param name="state">What the reader needs.</param>
    /// <param name="read">The reader.</param>
    /// <param name="fromNumber">The lowest sequence number at the first time.</param>
    /// <param name="entriesMax">The number of entries after which it stops.</param>
    public void ReadKey<TState>(
        IOrderedReader store,
        ReadOnlySpan<byte> key,
        (long FromMs, long ToMs) range,
        TState state,
        Action<TState, ReadOnlyMemory<byte>, StoredValue> read,
        int fromNumber = 0,
        int entriesMax = int.MaxValue
    )
    {
        long fromMs = Math.Max(range.FromMs, 0);
        for (long segment = fromMs / SegmentMs; entriesMax > 0 && fromMs <= range.ToMs && segment <= range.ToMs / SegmentMs; segment++)
        {
            // A clock that its watermark holds back can be years before the records.
            if (order.HasFlag(WindowOrder.ByTime) && (range.ToMs / SegmentMs) - segment > SegmentsScannedMax)
                segment = Math.Min(FindTime(store, segment * SegmentMs) ?? range.ToMs, range.ToMs) / SegmentMs;
            ByteWriter bounds = WriteByKey(Scratch, segment, key).Int64(fromMs).Int32(fromNumber);
            int split = bounds.Length;
            WriteByKey(bounds, segment, key).Int64(range.ToMs + 1);
            using IStoreCursor cursor = store.Scan(bounds.Span[..split], bounds.Span[split..]);
            for (; entriesMax > 0 && cursor.MoveNext(); entriesMax--)
                read(state, cursor.Key, new StoredValue(cursor.Value));
        }
    }

    /// <summary>Enumerates the keys in the changelog between two times, both inclusive, page by page.</summary>
    public IEnumerable<byte[]> ReadTimes(IOrderedReader store, long fromMs, long toMs)
    {
        byte[] from = Scratch.Byte(TimeTag).Int64(Math.Max(fromMs, 0)).Span.ToArray();
        byte[] to = Scratch.Byte(TimeTag).Int64(Math.Max(toMs + 1, 0)).Span.ToArray();
        List<byte[]> page = [];
        do
        {
            page.Clear();
            using (IStoreCursor cursor = store.Scan(from, to))
            {
                while (page.Count < KeyValueLayout.PageEntries && cursor.MoveNext())
                    page.Add(cursor.Key.ToArray());
            }

            foreach (byte[] entry in page)
                yield return
                [
                    .. entry.AsSpan()[HeadBytes..^suffixBytes],
                    .. entry.AsSpan()[1..HeadBytes],
                    .. entry.AsSpan()[^suffixBytes..],
                ];
            if (page.Count > 0)
                from = KeyValueLayout.After(page[^1]);
        } while (page.Count == KeyValueLayout.PageEntries);
    }

    /// <summary>Returns the first or last time from a time on that has an entry.</summary>
    public static long? FindTime(IOrderedReader store, long fromMs, bool last = false)
    {
        using IStoreCursor cursor = store.Scan(Scratch.Byte(TimeTag).Int64(Math.Max(fromMs, 0)).Span, [TimeTag + 1], last);
        return cursor.MoveNext() ? BinaryPrimitives.ReadInt64BigEndian(cursor.Key.Span[1..]) : null;
    }

    public override StoredEntry? First(IOrderedReader store)
    {
        byte tag = IsByKey ? KeyTag : TimeTag;
        using IStoreCursor cursor = store.Scan([tag], [(byte)(tag + 1)]);
        while (cursor.MoveNext())
        {
            // A join saves its backlog under the empty key.
            ReadOnlyMemory<byte> key = IsByKey ? cursor.Key[(HeadBytes + sizeof(int))..^TailBytes] : cursor.Key[HeadBytes..^suffixBytes];
            if (!key.IsEmpty)
                return new StoredEntry(key.ToArray(), new StoredValue(cursor.Value.ToArray()));
        }

        return null;
    }

    public override string ToString() =>
        $"{(isSession ? "sessions" : "windows")}/1/{(int)order}/{(order == WindowOrder.ByTime ? 0 : SegmentMs)}";

    protected override ByteWriter WriteKey(ByteWriter target, ReadOnlySpan<byte> key) =>
        order == WindowOrder.ByTime
            ? WriteByTime(target, key)
            : WriteByKey(target, TimeOf(key) / SegmentMs, key[..^TailBytes]).Bytes(key[^TailBytes..]);

    private static ByteWriter WriteByKey(ByteWriter target, long segment, ReadOnlySpan<byte> key) =>
        target.Byte(KeyTag).Int64(segment).Int32(key.Length).Bytes(key);

    private ByteWriter WriteByTime(ByteWriter target, ReadOnlySpan<byte> key) =>
        target.Byte(TimeTag).Int64(TimeOf(key)).Bytes(key[..^TailBytes]).Bytes(key[^suffixBytes..]);
}

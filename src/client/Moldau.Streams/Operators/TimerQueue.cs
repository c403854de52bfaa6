using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>Keeps the timers of one kind in a store, under kind, time and key, so that they are committed and restored like all state.</summary>
internal sealed class TimerQueue
{
    private readonly LoggedStore store;
    private readonly TimerKind kind;
    private readonly ByteWriter buffer = new();
    private bool isExact;

    public TimerQueue(LoggedStore store, TimerKind kind)
    {
        (this.store, this.kind) = (store, kind);
        First();
    }

    /// <summary>Gets a time that no timer is before; <see cref="long.MaxValue"/> if there is none.</summary>
    public long DueMs { get; private set; }

    /// <summary>Returns the time of the first timer; <see cref="long.MaxValue"/> if there is none.</summary>
    public long EarliestMs()
    {
        if (!isExact)
            First();
        return DueMs;
    }

    public bool Has(ReadOnlySpan<byte> key, long dueMs) => store.TryGet(Key(dueMs).Bytes(key).Span, out _);

    public void Set(ReadOnlySpan<byte> key, long dueMs, long nowMs)
    {
        store.Write(Key(dueMs).Bytes(key).Memory, ReadOnlyMemory<byte>.Empty, nowMs);
        DueMs = Math.Min(DueMs, dueMs);
    }

    public void Cancel(ReadOnlySpan<byte> key, long dueMs, long nowMs)
    {
        if (Has(key, dueMs))
            store.Write(buffer.Memory, NullableBytes.Null, nowMs);
        isExact &= dueMs != DueMs;
    }

    /// <summary>Removes the first timer up to a time, if the task has room for it. One at a time, because its callback may set and cancel others.</summary>
    public (ReadOnlyMemory<byte> Key, long DueMs)? Take(long untilMs, long nowMs, TaskContext task)
    {
        if (DueMs > untilMs || First() is not { } entry || DueMs > untilMs || !task.TrySpend())
            return null;
        store.Write(entry.Key, NullableBytes.Null, nowMs);
        isExact = false;
        return (entry.Key[(1 + sizeof(long))..], DueMs);
    }

    private StoredEntry? First()
    {
        List<StoredEntry> page = KeyValueLayout.ReadPage(store.Reader, [(byte)kind], Key(DueMs).Span, 1);
        DueMs = page.Count == 0 ? long.MaxValue : BinaryPrimitives.ReadInt64BigEndian(page[0].Key.Span[1..]);
        isExact = true;
        return page.Count == 0 ? null : page[0];
    }

    private ByteWriter Key(long dueMs) => buffer.Reset().Byte((byte)kind).Int64(dueMs);
}

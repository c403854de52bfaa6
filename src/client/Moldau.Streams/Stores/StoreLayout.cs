using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Stores;

/// <summary>
/// Maps the records of a changelog to entries of an ordered store. Tasks and restoration both write through <see cref="Apply"/>, so they
/// cannot differ. Operators name an entry by its key in the changelog. A stored value is the time of the record, and its value. Thread-safe.
/// </summary>
internal abstract class StoreLayout
{
    [ThreadStatic]
    private static ByteWriter? scratch;

    /// <summary>Gets an empty buffer, which is valid until the next call on this thread.</summary>
    protected static ByteWriter Scratch => (scratch ??= new ByteWriter()).Reset();

    public virtual void Apply(IOrderedStore store, ReadOnlySpan<byte> key, NullableBytes value, long timeMs)
    {
        ByteWriter entry = WriteKey(Scratch, key);
        int keyBytes = entry.Length;
        if (!value.HasValue)
        {
            store.Delete(entry.Span);
            return;
        }

        entry.Int64(timeMs).Bytes(value.Span);
        store.Put(entry.Span[..keyBytes], entry.Span[keyBytes..]);
    }

    /// <summary>Gets an entry, which is valid until the next call of the store.</summary>
    public bool TryGet(IOrderedReader store, ReadOnlySpan<byte> key, out StoredValue value)
    {
        bool found = store.TryGet(WriteKey(Scratch, key).Span, out ReadOnlyMemory<byte> bytes);
        value = new StoredValue(bytes);
        return found;
    }

    /// <summary>Returns a copy of the first entry, whose key has no window; null if there is none.</summary>
    public abstract StoredEntry? First(IOrderedReader store);

    /// <summary>Returns a text that differs between layouts which cannot read each other's entries.</summary>
    public abstract override string ToString();

    protected abstract ByteWriter WriteKey(ByteWriter target, ReadOnlySpan<byte> key);
}

internal readonly struct StoredValue(ReadOnlyMemory<byte> bytes)
{
    public long TimeMs => BinaryPrimitives.ReadInt64BigEndian(bytes.Span);

    public ReadOnlyMemory<byte> Value => bytes[sizeof(long)..];
}

/// <summary>A copy of an entry, with its key in the changelog.</summary>
internal readonly record struct StoredEntry(ReadOnlyMemory<byte> Key, StoredValue Stored);

using System.IO.Hashing;

namespace Moldau.Streams.Disk;

/// <summary>Represents sorted entries and tombstones in memory or in a file. A store is a stack of layers, of which the newest one wins.</summary>
internal interface ILayer
{
    /// <summary>Gets the ranges that are deleted in all older layers. The entries of this layer were written later.</summary>
    KeyRangeSet Deleted { get; }

    Presence Find(ref SoughtKey key, out ReadOnlyMemory<byte> value);

    /// <summary>Returns false if the layer certainly has no value for a key. Reads no entries from the disk.</summary>
    bool MayContain(ref SoughtKey key);

    /// <summary>Returns false if the layer certainly has no entry in a range.</summary>
    bool Overlaps(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to);

    /// <summary>Returns a cursor without a position.</summary>
    /// <param name="caches">Whether the blocks that it reads are worth keeping.</param>
    LayerCursor OpenCursor(bool caches);
}

internal enum Presence
{
    /// <summary>The layer knows nothing of the key.</summary>
    Unknown,
    Value,
    Tombstone,
}

/// <summary>Holds a key, and its hash once a filter has needed it.</summary>
internal ref struct SoughtKey(ReadOnlySpan<byte> bytes)
{
    private ulong hash;

    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public ulong Hash => hash != 0 ? hash : hash = XxHash3.HashToUInt64(Bytes);
}

/// <summary>Moves through a layer that does not change meanwhile. Keys and values stay valid for ever.</summary>
internal abstract class LayerCursor
{
    public bool IsValid { get; protected set; }

    public ReadOnlyMemory<byte> Key { get; protected set; }

    public ReadOnlyMemory<byte> Value { get; protected set; }

    public bool IsTombstone { get; protected set; }

    /// <summary>Moves to the first entry that is not below a key, or backward to the last one that is.</summary>
    public abstract void Seek(ReadOnlySpan<byte> key, bool backward);

    /// <summary>Moves from a valid position to the next or previous entry.</summary>
    public abstract void Move(bool backward);
}

/// <summary>Reads single keys from layers, the newest of which comes first.</summary>
internal static class LayerStack
{
    public static bool TryGet(ReadOnlySpan<ILayer> layers, ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var sought = new SoughtKey(key);
        foreach (ILayer layer in layers)
        {
            Presence found = layer.Find(ref sought, out value);
            if (found != Presence.Unknown)
                return found == Presence.Value;
            if (layer.Deleted.Find(key) is not null)
                break;
        }

        value = default;
        return false;
    }

    /// <summary>
    /// Returns whether the deletion of a key needs a tombstone above the layers. Short-lived keys, such as those of timers, need none, which
    /// each later scan would have to skip.
    /// </summary>
    public static bool MayContain(ReadOnlySpan<ILayer> layers, ReadOnlySpan<byte> key)
    {
        var sought = new SoughtKey(key);
        foreach (ILayer layer in layers)
        {
            if (layer.MayContain(ref sought))
                return true;
        }

        return false;
    }
}

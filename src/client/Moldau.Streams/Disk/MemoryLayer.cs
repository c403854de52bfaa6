using System.Runtime.InteropServices;

namespace Moldau.Streams.Disk;

/// <summary>Holds the latest writes of a store, as a sorted list of short sorted lists. Reads change nothing, and may run concurrently.</summary>
internal sealed class MemoryLayer : ILayer
{
    private const int LeafMax = 64;

    // None is empty.
    private readonly List<List<Entry>> leaves = [];

    public KeyRangeSet Deleted { get; private set; } = KeyRangeSet.Empty;

    /// <summary>Gets an estimate of the memory.</summary>
    public long Bytes { get; private set; }

    public bool IsEmpty => leaves.Count == 0 && Deleted.IsEmpty;

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Set(new Entry([.. key, .. value], key.Length, IsTombstone: false));

    /// <summary>Deletes a key here and in the older layers.</summary>
    public void Delete(ReadOnlySpan<byte> key, ReadOnlySpan<ILayer> older)
    {
        if (LayerStack.MayContain(older, key))
            Set(new Entry(key.ToArray(), key.Length, IsTombstone: true));
        else if (Locate(key, out int leaf, out int index))
            Remove(leaf, index, 1);
    }

    /// <summary>Deletes a range here and in the older layers.</summary>
    public void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        if (from.SequenceCompareTo(to) >= 0)
            return;
        Deleted = Deleted.With([new KeyRange(from.ToArray(), to.ToArray())]);
        Locate(from, out int first, out int start);
        Locate(to, out int last, out int end);
        for (int leaf = Math.Min(last, leaves.Count - 1); leaf >= first; leaf--)
        {
            int low = leaf == first ? start : 0;
            Remove(leaf, low, (leaf == last ? end : leaves[leaf].Count) - low);
        }
    }

    /// <summary>Applies the writes of a newer layer, without copying their bytes, and empties that.</summary>
    public void Absorb(MemoryLayer newer, ReadOnlySpan<ILayer> older)
    {
        foreach (KeyRange range in newer.Deleted.All)
            DeleteRange(range.From, range.To);
        foreach (List<Entry> leaf in newer.leaves)
        {
            foreach (Entry entry in leaf)
            {
                if (entry.IsTombstone)
                    Delete(entry.Key, older);
                else
                    Set(entry);
            }
        }

        newer.leaves.Clear();
        (newer.Deleted, newer.Bytes) = (KeyRangeSet.Empty, 0);
    }

    public Presence Find(ref SoughtKey key, out ReadOnlyMemory<byte> value)
    {
        value = default;
        if (!Locate(key.Bytes, out int leaf, out int index))
            return Presence.Unknown;
        Entry entry = leaves[leaf][index];
        value = entry.Bytes.AsMemory(entry.KeyLength);
        return entry.IsTombstone ? Presence.Tombstone : Presence.Value;
    }

    public bool MayContain(ref SoughtKey key) => Find(ref key, out _) == Presence.Value;

    public bool Overlaps(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => leaves.Count > 0;

    public LayerCursor OpenCursor(bool caches) => new Cursor(this);

    private void Set(Entry entry)
    {
        Bytes += entry.Size;
        if (Locate(entry.Key, out int leaf, out int index))
        {
            Bytes -= leaves[leaf][index].Size;
            leaves[leaf][index] = entry;
            return;
        }

        if (leaves.Count == 0)
            leaves.Add([]);
        List<Entry> target = leaves[leaf];
        target.Insert(index, entry);
        if (target.Count < LeafMax)
            return;
        leaves.Insert(leaf + 1, target.GetRange(LeafMax / 2, LeafMax / 2));
        target.RemoveRange(LeafMax / 2, LeafMax / 2);
    }

    private void Remove(int leaf, int index, int count)
    {
        foreach (Entry entry in CollectionsMarshal.AsSpan(leaves[leaf]).Slice(index, count))
            Bytes -= entry.Size;
        leaves[leaf].RemoveRange(index, count);
        if (leaves[leaf].Count == 0)
            leaves.RemoveAt(leaf);
    }

    // Finds the first entry that is not below a key. Without one, the index is behind the last leaf. Returns whether it has the key.
    private bool Locate(ReadOnlySpan<byte> key, out int leaf, out int index)
    {
        (leaf, index) = (0, 0);
        if (leaves.Count == 0)
            return false;
        for (int high = leaves.Count - 1; leaf < high; )
        {
            int middle = (leaf + high) >>> 1;
            if (leaves[middle][^1].Key.SequenceCompareTo(key) < 0)
                leaf = middle + 1;
            else
                high = middle;
        }

        ReadOnlySpan<Entry> entries = CollectionsMarshal.AsSpan(leaves[leaf]);
        for (int high = entries.Length; index < high; )
        {
            int middle = (index + high) >>> 1;
            if (entries[middle].Key.SequenceCompareTo(key) < 0)
                index = middle + 1;
            else
                high = middle;
        }

        return index < entries.Length && entries[index].Key.SequenceEqual(key);
    }

    private readonly record struct Entry(byte[] Bytes, int KeyLength, bool IsTombstone)
    {
        // The header of the array, and the entry in a leaf that is half full.
        private const int Overhead = 60;

        public ReadOnlySpan<byte> Key => Bytes.AsSpan(0, KeyLength);

        public int Size => Bytes.Length + Overhead;
    }

    private sealed class Cursor(MemoryLayer layer) : LayerCursor
    {
        private int leaf,
            index;

        public override void Seek(ReadOnlySpan<byte> key, bool backward)
        {
            layer.Locate(key, out leaf, out index);
            Step(backward ? -1 : 0);
        }

        public override void Move(bool backward) => Step(backward ? -1 : 1);

        private void Step(int by)
        {
            List<List<Entry>> leaves = layer.leaves;
            index += by;
            if (index < 0 && --leaf >= 0)
                index = leaves[leaf].Count - 1;
            else if (leaf >= 0 && leaf < leaves.Count && index == leaves[leaf].Count)
                (leaf, index) = (leaf + 1, 0);
            IsValid = leaf >= 0 && leaf < leaves.Count;
            if (!IsValid)
                return;
            Entry entry = leaves[leaf][index];
            Key = entry.Bytes.AsMemory(0, entry.KeyLength);
            Value = entry.Bytes.AsMemory(entry.KeyLength);
            IsTombstone = entry.IsTombstone;
        }
    }
}

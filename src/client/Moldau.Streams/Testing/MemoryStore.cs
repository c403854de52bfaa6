using Moldau.Protocol;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Testing;

/// <summary>A store in a sorted list, for the small state of tests. It checks that no call comes while a cursor is open.</summary>
internal sealed class MemoryStore : IOrderedStore
{
    private readonly List<(byte[] Key, byte[] Value)> entries = [];
    private bool isScanning;

    public IReadOnlyList<(byte[] Key, byte[] Value)> Entries => entries;

    /// <summary>Gets the number of calls of <see cref="Scan"/>.</summary>
    public long Scans { get; private set; }

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        bool found = Find(key, out int index);
        value = found ? entries[index].Value : default;
        return found;
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (Find(key, out int index))
            entries[index] = (entries[index].Key, value.ToArray());
        else
            entries.Insert(index, (key.ToArray(), value.ToArray()));
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        if (Find(key, out int index))
            entries.RemoveAt(index);
    }

    public void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        (int start, int count) = Range(from, to);
        entries.RemoveRange(start, count);
    }

    public IStoreCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool backward = false)
    {
        (int start, int count) = Range(from, to);
        isScanning = true;
        Scans++;
        return backward ? new Cursor(this, start + count, -1, count) : new Cursor(this, start - 1, 1, count);
    }

    private (int Start, int Count) Range(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        Find(from, out int start);
        Find(to, out int end);
        return (start, Math.Max(end - start, 0));
    }

    /// <summary>Returns whether a key exists, and the index of the first key that is not below it.</summary>
    private bool Find(ReadOnlySpan<byte> key, out int index)
    {
        Invariant.That(!isScanning && !key.IsEmpty);
        index = 0;
        for (int end = entries.Count; index < end; )
        {
            int middle = (index + end) / 2;
            if (key.SequenceCompareTo(entries[middle].Key) > 0)
                index = middle + 1;
            else
                end = middle;
        }

        return index < entries.Count && key.SequenceEqual(entries[index].Key);
    }

    private sealed class Cursor(MemoryStore store, int index, int step, int left) : IStoreCursor
    {
        public ReadOnlyMemory<byte> Key => store.entries[index].Key;

        public ReadOnlyMemory<byte> Value => store.entries[index].Value;

        public bool MoveNext()
        {
            index += step;
            return left-- > 0;
        }

        public void Dispose() => store.isScanning = false;
    }
}

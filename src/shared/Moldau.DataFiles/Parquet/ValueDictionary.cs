using System.IO.Hashing;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Moldau.DataFiles.Parquet;

/// <summary>Finds the distinct values of a leaf, unless there are so many that a dictionary would not make it smaller.</summary>
internal sealed class ValueDictionary
{
    private const int EntriesMax = 1 << 17,
        BytesMax = 2 * 1024 * 1024,
        SampleSize = 16_384;

    // HashCode has a random seed, so that records cannot be made to collide.
    private static readonly long Seed = HashCode.Combine(0);

    // Open addressing: the index of an entry plus one.
    private readonly List<int> buckets = [];

    public List<long> Entries { get; } = [];

    /// <summary>Gets the entry of each value.</summary>
    public List<int> Indexes { get; } = [];

    /// <summary>Returns whether to write the leaf with the dictionary.</summary>
    public bool TryBuild(Leaf leaf, LeafValues source)
    {
        ReadOnlySpan<long> values = CollectionsMarshal.AsSpan(source.Values);
        Entries.Clear();
        Indexes.Clear();
        buckets.Clear();
        if (leaf.Physical is PhysicalType.Boolean or PhysicalType.FixedBytes || values.IsEmpty)
            return false;
        Span<int> table = LeafValues.Extend(buckets, 2 * (int)BitOperations.RoundUpToPowerOf2((uint)Math.Min(values.Length, EntriesMax)));
        table.Clear();
        Span<int> indexes = LeafValues.Extend(Indexes, values.Length);
        (long entryBytes, long plainBytes, bool hasBytes, int leastSize) = (0, 0, leaf.HasBytes, ChunkWriter.SizeOf(leaf, 0));
        for (int i = 0; i < values.Length; i++)
        {
            int size = leastSize + (hasBytes ? (int)values[i] : 0);
            ref int bucket = ref hasBytes ? ref Find(table, source, values[i]) : ref Find(table, values[i]);
            if (bucket == 0)
            {
                if (Entries.Count == EntriesMax || (entryBytes += size) > BytesMax || (i >= SampleSize && Entries.Count > i - (i / 32)))
                    return false;
                Entries.Add(values[i]);
                bucket = Entries.Count;
            }
            indexes[i] = bucket - 1;
            plainBytes += size;
        }
        return entryBytes + ((long)values.Length * HybridRle.WidthOf(Entries.Count) / 8) < plainBytes;
    }

    private ref int Find(Span<int> table, long value)
    {
        int at = HashCode.Combine((int)value, (int)(value >> 32)) & (table.Length - 1);
        while (table[at] != 0 && Entries[table[at] - 1] != value)
            at = (at + 1) & (table.Length - 1);
        return ref table[at];
    }

    private ref int Find(Span<int> table, LeafValues source, long value)
    {
        ReadOnlySpan<byte> bytes = source.BytesOf(value);
        int at = (int)XxHash128.HashToUInt128(bytes, Seed) & (table.Length - 1);
        while (table[at] != 0 && !source.BytesOf(Entries[table[at] - 1]).SequenceEqual(bytes))
            at = (at + 1) & (table.Length - 1);
        return ref table[at];
    }
}

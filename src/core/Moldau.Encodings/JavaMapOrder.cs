using System.Numerics;

namespace Moldau.Encodings;

/// <summary>Orders items as Java's <c>HashMap</c> iterates over them, for results of Kafka that depend on that order.</summary>
/// <remarks>
/// Buckets come in the order of their indexes, and the entries of one in the order of their insertion, which resizing keeps. Java reorders a
/// bucket of more than eight entries in a large table; that is left out, because ordinary keys do not collide so often.
/// </remarks>
internal static class JavaMapOrder
{
    public const int DefaultCapacity = 16;

    private const int CrowdedBucket = 8,
        CapacityForTrees = 64;

    /// <summary>Returns items in the order of a map into which they were put one after another.</summary>
    public static T[] Of<T>(IEnumerable<T> items, Func<T, string> key) => Of(items, item => HashOf(key(item)), DefaultCapacity);

    /// <summary>Returns items in the order of a map that was created with a capacity, given the <c>hashCode</c> of their keys.</summary>
    public static T[] Of<T>(IEnumerable<T> items, Func<T, int> hashCode, int capacity)
    {
        T[] ordered = [.. items];
        int[] hashes = Array.ConvertAll(ordered, item => hashCode(item) is var hash ? hash ^ (hash >>> 16) : 0);
        capacity = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Max(1, capacity));
        for (int i = 0; i < hashes.Length; i++)
        {
            if (capacity < CapacityForTrees && Collisions(hashes.AsSpan(0, i), hashes[i], capacity - 1) >= CrowdedBucket)
                capacity *= 2;
            if (i + 1 > capacity * 3L / 4)
                capacity *= 2;
        }

        long[] places = new long[ordered.Length];
        for (int i = 0; i < places.Length; i++)
            places[i] = ((long)(hashes[i] & (capacity - 1)) << 32) | (uint)i;
        Array.Sort(places, ordered);
        return ordered;
    }

    /// <summary>Returns Java's <c>String.hashCode</c>.</summary>
    public static int HashOf(string key)
    {
        int hash = 0;
        foreach (char unit in key)
            hash = unchecked(31 * hash + unit);
        return hash;
    }

    private static int Collisions(ReadOnlySpan<int> earlier, int hash, int mask)
    {
        int count = 0;
        foreach (int other in earlier)
            count += ((other ^ hash) & mask) == 0 ? 1 : 0;
        return count;
    }
}

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Orders items as Java's <c>HashMap</c> iterates over them, for results of Kafka that depend on that order.</summary>
/// <remarks>
/// Buckets come in the order of their indexes, and the entries of one in the order of their insertion, which resizing keeps. Java reorders a
/// bucket of more than eight entries in a large table; that is left out, because numbers as keys do not collide so often.
/// </remarks>
internal static class JavaMapOrder
{
    private const int FirstCapacity = 16,
        CrowdedBucket = 8,
        CapacityForTrees = 64;

    /// <summary>Returns items in the order of a map into which they were put one after another.</summary>
    public static T[] Of<T>(IEnumerable<T> items, Func<T, string> key)
    {
        (T Item, int Hash)[] entries = [.. items.Select(item => (item, HashOf(key(item))))];
        int capacity = FirstCapacity;
        for (int i = 0; i < entries.Length; i++)
        {
            int mask = capacity - 1,
                bucket = entries[i].Hash & mask;
            if (capacity < CapacityForTrees && entries.Take(i).Count(entry => (entry.Hash & mask) == bucket) >= CrowdedBucket)
                capacity *= 2;
            if (i + 1 > capacity / 4 * 3)
                capacity *= 2;
        }

        return [.. entries.OrderBy(entry => entry.Hash & (capacity - 1)).Select(static entry => entry.Item)];
    }

    private static int HashOf(string key)
    {
        int hash = 0;
        foreach (char unit in key)
            hash = unchecked(31 * hash + unit);
        return hash ^ (hash >>> 16);
    }
}

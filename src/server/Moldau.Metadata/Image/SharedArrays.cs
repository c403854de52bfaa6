using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Moldau.Metadata.Image;

/// <summary>
/// Returns one array for equal lists of replicas or directories. A cluster has few different ones, and own arrays would be half of the
/// memory of a partition. Each list has one slot, which it shares with others. Thread-safe without locks.
/// </summary>
/// <typeparam name="T">The type of the elements.</typeparam>
internal static class SharedArrays<T>
    where T : struct, IEquatable<T>
{
    private const int SlotCount = 4096;

    private static readonly T[]?[] Slots = new T[SlotCount][];

    /// <summary>Returns an array with the given elements.</summary>
    public static ImmutableArray<T> Of(ReadOnlySpan<T> items)
    {
        if (items.IsEmpty)
            return [];
        uint hash = 0;
        foreach (T item in items)
            hash = (hash * 31) + (uint)item.GetHashCode() + 1;
        ref T[]? slot = ref Slots[hash % SlotCount];
        T[]? array = Volatile.Read(ref slot);
        if (!items.SequenceEqual(array))
            Volatile.Write(ref slot, array = items.ToArray());
        return ImmutableCollectionsMarshal.AsImmutableArray(array);
    }
}

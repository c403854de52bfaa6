using Moldau.Protocol;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Maps each key in the dirty part of a log to its last offset, as hash and offset in 24 bytes, in one table with open addressing. It grows
/// as needed up to a limit. When it is full the cleaning ends early, and the next one continues. Not thread-safe.
/// </summary>
internal sealed class KeyOffsets
{
    private const int EntryBytes = 24,
        FirstSlots = 1021;
    private readonly int slotsMax;
    private readonly KeyHash hash;
    private Entry[] entries = [];

    /// <summary>Initializes a map with a memory limit and a maximum load.</summary>
    public KeyOffsets(long bytesMax, double loadFactor, KeyHash hash)
    {
        this.hash = hash;
        slotsMax = (int)Math.Clamp(bytesMax / EntryBytes, 2, Limits.CleanerMapSlotsMax);
        CountMax = (int)Math.Clamp(slotsMax * loadFactor, 1, LargestPrime(slotsMax) - 1);
    }

    /// <summary>Gets the maximum number of keys.</summary>
    public int CountMax { get; }

    /// <summary>Gets the number of keys.</summary>
    public int Count { get; private set; }

    /// <summary>Gets the offset up to which the map is complete; -1 if it is empty.</summary>
    public long LatestOffset { get; private set; } = -1;

    /// <summary>Clears the map, and releases the memory that only a large log needs.</summary>
    public void Clear()
    {
        if (entries.Length > Limits.CleanerMapSlotsKept)
            entries = [];
        else
            Array.Clear(entries);
        Count = 0;
        LatestOffset = -1;
    }

    /// <summary>Sets the offset up to which the map is complete.</summary>
    public void ExtendTo(long offset) => LatestOffset = offset;

    /// <summary>Sets the offset of a key. Offsets are passed in ascending order. Returns false if the map is full.</summary>
    public bool TryPut(ReadOnlySpan<byte> key, long offset)
    {
        if (Count == CountMax)
            return false;
        if (Count >= entries.Length / 4 * 3 && entries.Length < LargestPrime(slotsMax))
            Grow();
        UInt128 bits = hash.Of(key);
        ref Entry entry = ref Slot(entries, bits);
        if (entry.OffsetPlusOne == 0)
        {
            entry.Bits = bits;
            Count++;
        }

        entry.OffsetPlusOne = offset + 1;
        LatestOffset = offset;
        return true;
    }

    /// <summary>Returns the last offset of a key, or -1.</summary>
    public long Find(ReadOnlySpan<byte> key) => Count == 0 ? -1 : Slot(entries, hash.Of(key)).OffsetPlusOne - 1;

    // Returns the entry of a hash, or the free entry for it. There is always a free one. The number of slots is prime, so any step visits
    // all of them.
    private static ref Entry Slot(Entry[] table, UInt128 bits)
    {
        uint slots = (uint)table.Length;
        uint at = (uint)((ulong)bits % slots);
        uint step = 1 + (uint)((ulong)(bits >> 64) % (slots - 1));
        while (true)
        {
            ref Entry entry = ref table[at];
            if (entry.OffsetPlusOne == 0 || entry.Bits == bits)
                return ref entry;
            at = (uint)(((ulong)at + step) % slots);
        }
    }

    private void Grow()
    {
        Entry[] larger = new Entry[LargestPrime((int)Math.Clamp(entries.Length * 2L, Math.Min(FirstSlots, slotsMax), slotsMax))];
        foreach (Entry entry in entries)
        {
            if (entry.OffsetPlusOne != 0)
                Slot(larger, entry.Bits) = entry;
        }

        entries = larger;
    }

    private static int LargestPrime(int atMost)
    {
        for (int candidate = atMost; ; candidate--)
        {
            if (IsPrime(candidate))
                return candidate;
        }
    }

    private static bool IsPrime(int number)
    {
        Invariant.That(number >= 2);
        for (int divisor = 2; (long)divisor * divisor <= number; divisor++)
        {
            if (number % divisor == 0)
                return false;
        }

        return true;
    }

    private struct Entry
    {
        public UInt128 Bits;
        public long OffsetPlusOne;
    }
}

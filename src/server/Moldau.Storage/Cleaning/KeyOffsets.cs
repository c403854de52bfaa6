using Moldau.Protocol;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Maps each key in the dirty part of a log to its last offset, as hash and offset in 24 bytes, with open addressing. It grows as needed,
/// and stays within its limit also while it grows. When it is full the cleaning ends early, and the next one continues. Not thread-safe.
/// </summary>
/// <remarks>
/// A table that grows exists twice for a moment. The keys are therefore spread over several tables, and the limit has room for one more.
/// </remarks>
internal sealed class KeyOffsets
{
    private const int EntryBytes = 24,
        FirstSlots = 61,
        Tables = 16;

    // A smaller map is one table of its final size: few keys would not spread evenly.
    private const int SplitSlotsMin = 16 * 1024;

    private readonly KeyHash hash;
    private readonly Table[] tables;
    private readonly int tableSlotsMax;
    private long bytes;

    // Only written: the compiler removes a load whose value goes nowhere.
    private ulong preloaded;

    /// <summary>Initializes a map with a memory limit and a maximum load.</summary>
    public KeyOffsets(long bytesMax, double loadFactor, KeyHash hash)
    {
        this.hash = hash;
        int slots = (int)Math.Clamp(bytesMax / EntryBytes, 2, Limits.CleanerMapSlotsMax);
        tables = new Table[slots < SplitSlotsMin ? 1 : Tables];
        int slotsOfTable = tables.Length == 1 ? slots : slots / (Tables + 1);
        tableSlotsMax = LargestPrime(slotsOfTable);
        CountMax = tables.Length * (int)Math.Clamp(slotsOfTable * loadFactor, 1, tableSlotsMax - 1);
    }

    /// <summary>Gets the maximum number of keys.</summary>
    public int CountMax { get; }

    public int Count { get; private set; }

    /// <summary>Gets the memory of the tables. May be read by any thread.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>Gets the offset up to which the map is complete; -1 if it is empty.</summary>
    public long LatestOffset { get; private set; } = -1;

    /// <summary>Clears the map, and releases its memory.</summary>
    public void Clear()
    {
        Array.Clear(tables);
        Volatile.Write(ref bytes, 0);
        Count = 0;
        LatestOffset = -1;
    }

    /// <summary>Sets the offset up to which the map is complete.</summary>
    public void ExtendTo(long offset) => LatestOffset = offset;

    /// <summary>Returns the hash that represents a key.</summary>
    public UInt128 HashOf(ReadOnlySpan<byte> key) => hash.Of(key);

    /// <summary>Loads the first two slots of a key into the processor's cache. That takes most of the time of a look-up.</summary>
    public void Preload(UInt128 key)
    {
        (ulong low, ulong high) = Halves(key);
        if (TableOf(high).Entries is not { } entries)
            return;
        uint slots = (uint)entries.Length;
        uint first = FirstSlot(low, slots);
        Volatile.Write(ref preloaded, Ends(entries[first]) ^ Ends(entries[NextSlot(first, high, slots)]));

        // An entry may lie in two cache lines.
        static ulong Ends(in Entry entry) => entry.Low ^ (ulong)entry.OffsetPlusOne;
    }

    /// <summary>Sets the offset of a key. Offsets are passed in ascending order. Returns false if the map is full.</summary>
    public bool TryPut(UInt128 key, long offset)
    {
        (ulong low, ulong high) = Halves(key);
        ref Table table = ref TableOf(high);
        if (Count == CountMax || table.Count == tableSlotsMax - 1)
            return false;
        if (table.Count >= table.Slots / 4 * 3 && table.Slots < tableSlotsMax)
            Grow(ref table);
        ref Entry entry = ref Slot(table.Entries!, low, high);
        if (entry.OffsetPlusOne == 0)
        {
            table.Count++;
            Count++;
        }

        entry = new Entry(low, high, offset + 1);
        LatestOffset = offset;
        return true;
    }

    /// <summary>Returns the last offset of a key, or -1.</summary>
    public long Find(UInt128 key)
    {
        (ulong low, ulong high) = Halves(key);
        return TableOf(high).Entries is { } entries ? Slot(entries, low, high).OffsetPlusOne - 1 : -1;
    }

    // Returns the entry of a hash, or the free entry for it. There is always a free one. The number of slots is prime, so any step visits
    // all of them.
    private static ref Entry Slot(Entry[] entries, ulong low, ulong high)
    {
        uint slots = (uint)entries.Length;
        for (uint at = FirstSlot(low, slots); ; at = NextSlot(at, high, slots))
        {
            ref Entry entry = ref entries[at];
            if (entry.OffsetPlusOne == 0 || (entry.Low == low && entry.High == high))
                return ref entry;
        }
    }

    private static uint FirstSlot(ulong low, uint slots) => Below(slots, (uint)low);

    private static uint NextSlot(uint at, ulong high, uint slots)
    {
        uint next = at + 1 + Below(slots - 1, (uint)high);
        return next < slots ? next : next - slots;
    }

    // Scales random bits to a range, which takes no division.
    private static uint Below(uint limit, uint bits) => (uint)(((ulong)bits * limit) >> 32);

    private static (ulong Low, ulong High) Halves(UInt128 key) => ((ulong)key, (ulong)(key >> 64));

    // The number of tables is a power of two.
    private ref Table TableOf(ulong high) => ref tables[(int)(high >> 56) & (tables.Length - 1)];

    private void Grow(ref Table table)
    {
        int slots = tables.Length == 1 ? tableSlotsMax : LargestPrime((int)Math.Clamp(2L * table.Slots, FirstSlots, tableSlotsMax));
        Entry[] larger = new Entry[slots];
        foreach (Entry entry in table.Entries ?? [])
        {
            if (entry.OffsetPlusOne != 0)
                Slot(larger, entry.Low, entry.High) = entry;
        }

        Volatile.Write(ref bytes, bytes + ((long)(slots - table.Slots) * EntryBytes));
        table.Entries = larger;
    }

    private static int LargestPrime(int atMost)
    {
        int candidate = atMost;
        while (!IsPrime(candidate))
            candidate--;
        return candidate;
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

    // Two halves instead of a UInt128, whose alignment would make an entry 32 bytes.
    private readonly struct Entry(ulong low, ulong high, long offsetPlusOne)
    {
        public readonly ulong Low = low;
        public readonly ulong High = high;
        public readonly long OffsetPlusOne = offsetPlusOne;
    }

    private struct Table
    {
        public Entry[]? Entries;
        public int Count;

        public readonly int Slots => Entries?.Length ?? 0;
    }
}

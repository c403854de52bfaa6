using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Moldau.Connect.Scheduling;

/// <summary>Identifies the schedules that replace each other, by a hash of 96 bits: ids may be long, and millions are in memory.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct ScheduleId(ulong High, uint Low)
{
    public static ScheduleId Of(ReadOnlySpan<byte> id)
    {
        UInt128 hash = XxHash128.HashToUInt128(id);
        return new ScheduleId((ulong)(hash >> 64), (uint)hash);
    }
}

/// <summary>Maps the ids of schedules to their offsets, in about 26 bytes each. Not thread-safe.</summary>
/// <remarks>
/// A hash table with chains, whose slots lie in pages. A dictionary needs 36 bytes, and leaves as much garbage when it grows: in the large
/// object heap, which a quiet worker does not collect.
/// </remarks>
internal sealed class ScheduleIdMap
{
    private const int PageSlots = 256;
    private const int ChainLengthMax = 3;

    // Slots have numbers from 1, so that 0 ends a chain.
    private readonly List<Slot[]> pages = [];
    private int[] chains = new int[64];
    private int used;
    private int firstFree;

    public int Count { get; private set; }

    /// <summary>Adds an id that is not in the map.</summary>
    public void Add(ScheduleId id, long offset)
    {
        if (++Count > ChainLengthMax * chains.Length)
            DoubleChains();
        int number = TakeFreeSlot();
        SlotAt(number) = new Slot { Id = id, Offset = offset };
        Link(number);
    }

    /// <summary>Removes an id, and returns its offset; null if it is not in the map.</summary>
    public long? Remove(ScheduleId id)
    {
        ref int link = ref ChainOf(id);
        while (link != 0 && SlotAt(link).Id != id)
            link = ref SlotAt(link).Next;
        if (link == 0)
            return null;
        long offset = SlotAt(link).Offset;
        Free(ref link);
        return offset;
    }

    /// <summary>Removes the ids whose offsets do not meet a condition.</summary>
    public void Retain(Predicate<long> isKept)
    {
        foreach (ref int first in chains.AsSpan())
        {
            ref int link = ref first;
            while (link != 0)
            {
                if (isKept(SlotAt(link).Offset))
                    link = ref SlotAt(link).Next;
                else
                    Free(ref link);
            }
        }
    }

    private ref Slot SlotAt(int number) => ref pages[(number - 1) / PageSlots][(number - 1) % PageSlots];

    // The seed of HashCode differs between processes, so that nobody can choose ids that share a chain.
    private ref int ChainOf(ScheduleId id) => ref chains[HashCode.Combine(id.High, id.Low) & (chains.Length - 1)];

    private int TakeFreeSlot()
    {
        if (firstFree is not 0 and int number)
        {
            firstFree = SlotAt(number).Next;
            return number;
        }

        if (used == pages.Count * PageSlots)
            pages.Add(new Slot[PageSlots]);
        return ++used;
    }

    private void Link(int number)
    {
        ref Slot slot = ref SlotAt(number);
        ref int first = ref ChainOf(slot.Id);
        slot.Next = first;
        first = number;
    }

    private void Free(ref int link)
    {
        int number = link;
        link = SlotAt(number).Next;
        SlotAt(number).Next = firstFree;
        firstFree = number;
        Count--;
    }

    private void DoubleChains()
    {
        int[] earlier = chains;
        chains = new int[2 * earlier.Length];
        foreach (int first in earlier)
        {
            int number = first;
            while (number != 0)
            {
                int next = SlotAt(number).Next;
                Link(number);
                number = next;
            }
        }
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private struct Slot
    {
        public long Offset;
        public ScheduleId Id;
        public int Next;
    }
}

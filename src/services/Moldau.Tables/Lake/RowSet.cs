using System.Numerics;

namespace Moldau.Tables.Lake;

/// <summary>Represents some rows of a file, with one bit for each.</summary>
internal sealed class RowSet(long rows)
{
    private readonly ulong[] words = new ulong[(rows + 63) / 64];

    public long Count { get; private set; }

    public bool Contains(long position) => (words[position >> 6] & (1UL << (int)position)) != 0;

    /// <summary>Adds a position. One beyond the file deletes nothing, and is ignored.</summary>
    public void Add(long position)
    {
        if ((ulong)position >= (ulong)rows || Contains(position))
            return;
        words[position >> 6] |= 1UL << (int)position;
        Count++;
    }

    /// <summary>Returns for each row of a range whether it is in the set.</summary>
    public bool[] Slice(long first, int count)
    {
        bool[] slice = new bool[count];
        for (int i = 0; i < count; i++)
            slice[i] = Contains(first + i);
        return slice;
    }

    public IEnumerable<long> Positions()
    {
        for (int i = 0; i < words.Length; i++)
        {
            for (ulong word = words[i]; word != 0; word &= word - 1)
                yield return ((long)i << 6) + BitOperations.TrailingZeroCount(word);
        }
    }
}

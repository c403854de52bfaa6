namespace Moldau.Coordinators.Patterns;

/// <summary>Represents a set of Unicode code points. Immutable.</summary>
internal sealed class CharacterSet
{
    /// <summary>One more than the last code point.</summary>
    private const int End = 0x110000;

    /// <summary>The set changes between "outside" and "inside" at each of these ascending code points.</summary>
    private readonly int[] changes;

    private CharacterSet(int[] changes, int work)
    {
        this.changes = changes;
        Work = work;
    }

    public static CharacterSet All { get; } = Of((0, End - 1));

    /// <summary>Gets the number of ranges from which the set was made, to which its time and memory are proportional.</summary>
    public int Work { get; }

    /// <summary>Gets the only member; null if there are none or several.</summary>
    public int? Single => changes.Length == 2 && changes[1] == changes[0] + 1 ? changes[0] : null;

    /// <summary>Gets the ranges in ascending order. Both ends belong to the set.</summary>
    public IEnumerable<(int First, int Last)> Ranges => changes.Chunk(2).Select(range => (range[0], range[1] - 1));

    public static CharacterSet Of(params IEnumerable<(int First, int Last)> ranges)
    {
        List<int> changes = [];
        int work = 0;
        foreach ((int first, int last) in ranges.Order())
        {
            work++;
            if (changes.Count > 0 && first <= changes[^1])
                changes[^1] = Math.Max(changes[^1], last + 1);
            else
                changes.AddRange([first, last + 1]);
        }

        return new([.. changes], work);
    }

    public static CharacterSet Union(params IEnumerable<CharacterSet> sets) => Of(sets.SelectMany(set => set.Ranges));

    public bool Contains(int codePoint)
    {
        int index = Array.BinarySearch(changes, codePoint);
        return index >= 0 ? index % 2 == 0 : ~index % 2 == 1;
    }

    /// <summary>Returns the set of all other code points.</summary>
    public CharacterSet Negate()
    {
        IEnumerable<int> start = changes is [0, ..] ? changes.Skip(1) : changes.Prepend(0);
        return new([.. changes is [.., End] ? start.SkipLast(1) : start.Append(End)], Work);
    }

    /// <summary>Returns the set with all characters that differ from a member only in case.</summary>
    public CharacterSet IgnoreCase() => Of(Ranges.Concat(Ranges.SelectMany(range => CaseFolding.Variants(range.First, range.Last))));
}

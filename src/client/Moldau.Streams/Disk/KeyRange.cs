namespace Moldau.Streams.Disk;

/// <summary>Represents the keys from <paramref name="From"/>, inclusive, to <paramref name="To"/>, exclusive.</summary>
internal sealed record KeyRange(byte[] From, byte[] To)
{
    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(To) < 0 && key.SequenceCompareTo(From) >= 0;
}

/// <summary>
/// Holds ranges that neither overlap nor touch, in their order. Immutable. A store has few: those of its expired windows join each other.
/// </summary>
internal sealed class KeyRangeSet(KeyRange[] ranges)
{
    public static readonly KeyRangeSet Empty = new([]);

    public IReadOnlyList<KeyRange> All => ranges;

    public bool IsEmpty => ranges.Length == 0;

    /// <summary>Returns the range that contains a key; null if there is none.</summary>
    public KeyRange? Find(ReadOnlySpan<byte> key)
    {
        foreach (KeyRange range in ranges)
        {
            if (range.Contains(key))
                return range;
        }

        return null;
    }

    public bool Covers(KeyRange range) => Find(range.From) is { } found && Compare(range.To, found.To) <= 0;

    public KeyRangeSet With(IEnumerable<KeyRange> added)
    {
        List<KeyRange> sorted = [.. ranges, .. added],
            joined = [];
        sorted.Sort(static (left, right) => Compare(left.From, right.From));
        foreach (KeyRange range in sorted)
        {
            if (joined.Count == 0 || Compare(joined[^1].To, range.From) < 0)
                joined.Add(range);
            else if (Compare(joined[^1].To, range.To) < 0)
                joined[^1] = joined[^1] with { To = range.To };
        }

        return new KeyRangeSet([.. joined]);
    }

    private static int Compare(byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right);
}

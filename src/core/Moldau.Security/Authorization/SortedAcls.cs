namespace Moldau.Security.Authorization;

/// <summary>
/// Holds access control entries by resource, so that those for one resource are found with a few binary searches. Immutable: a change
/// copies an array of references, which takes milliseconds for a million entries.
/// </summary>
internal sealed class SortedAcls
{
    public static readonly SortedAcls Empty = new([], []);

    private static readonly Comparer<Acl> Order = Comparer<Acl>.Create(Compare);

    private readonly Acl[] acls;

    // The number of prefixed entries for each length of their names.
    private readonly Dictionary<int, int> lengths;
    private readonly int[] prefixLengths;

    private SortedAcls(Acl[] acls, Dictionary<int, int> lengths)
    {
        this.acls = acls;
        this.lengths = lengths;
        prefixLengths = [.. lengths.Keys.Order()];
    }

    public int Count => acls.Length;

    public ReadOnlySpan<Acl> All => acls;

    /// <summary>Returns the entries that apply to a resource.</summary>
    public Matches Matching(ResourceType type, string name) => new(this, type, name);

    /// <summary>Returns the entries after a change.</summary>
    public SortedAcls With(IEnumerable<Acl> removed, IEnumerable<Acl> added)
    {
        var counts = new Dictionary<int, int>(lengths);
        Acl[] next = Without(acls, removed, counts);
        next = With(next, added, counts);
        return next.Length == 0 ? Empty : new SortedAcls(next, counts);
    }

    private static Acl[] Without(Acl[] from, IEnumerable<Acl> removed, Dictionary<int, int> counts)
    {
        int[] positions =
        [
            .. removed.Select(acl => Array.BinarySearch(from, acl, Order)).Where(static position => position >= 0).Distinct().Order(),
        ];
        if (positions.Length == 0)
            return from;
        var result = new Acl[from.Length - positions.Length];
        int source = 0,
            target = 0;
        foreach (int position in positions)
        {
            CountPrefix(from[position], -1, counts);
            Array.Copy(from, source, result, target, position - source);
            target += position - source;
            source = position + 1;
        }

        Array.Copy(from, source, result, target, from.Length - source);
        return result;
    }

    private static Acl[] With(Acl[] to, IEnumerable<Acl> added, Dictionary<int, int> counts)
    {
        Acl[] sorted = [.. added.Where(acl => Array.BinarySearch(to, acl, Order) < 0).Distinct().Order(Order)];
        if (sorted.Length == 0)
            return to;
        var result = new Acl[to.Length + sorted.Length];
        int source = 0;
        for (int i = 0; i < sorted.Length; i++)
        {
            CountPrefix(sorted[i], 1, counts);
            int position = ~Array.BinarySearch(to, source, to.Length - source, sorted[i], Order);
            Array.Copy(to, source, result, source + i, position - source);
            result[position + i] = sorted[i];
            source = position;
        }

        Array.Copy(to, source, result, source + sorted.Length, to.Length - source);
        return result;
    }

    private static void CountPrefix(Acl acl, int change, Dictionary<int, int> counts)
    {
        if (acl.PatternType != PatternType.Prefixed)
            return;
        int length = acl.ResourceName.Length,
            count = counts.GetValueOrDefault(length) + change;
        if (count == 0)
            counts.Remove(length);
        else
            counts[length] = count;
    }

    private static int Compare(Acl left, Acl right)
    {
        int order = Compare(left, right.ResourceType, right.ResourceName);
        if (order == 0)
            order = left.PatternType.CompareTo(right.PatternType);
        if (order == 0)
            order = left.Operation.CompareTo(right.Operation);
        if (order == 0)
            order = left.Permission.CompareTo(right.Permission);
        if (order == 0)
            order = string.CompareOrdinal(left.Host, right.Host);
        return order == 0 ? string.CompareOrdinal(left.Principal, right.Principal) : order;
    }

    private static int Compare(Acl acl, ResourceType type, ReadOnlySpan<char> name) =>
        acl.ResourceType != type ? acl.ResourceType.CompareTo(type) : acl.ResourceName.AsSpan().SequenceCompareTo(name);

    // The position of the first entry for a name, or that of the next name.
    private int FirstOf(ResourceType type, ReadOnlySpan<char> name)
    {
        int low = 0,
            high = acls.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (Compare(acls[middle], type, name) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    /// <summary>
    /// Enumerates the entries that apply to a resource: for all resources, for its name, and for the prefixes of its name. Allocates
    /// nothing.
    /// </summary>
    internal ref struct Matches(SortedAcls source, ResourceType type, string name)
    {
        private const int Start = -3,
            ForAll = -2,
            ForName = -1;

        private ReadOnlySpan<char> pattern;
        private int section = Start,
            position = source.acls.Length;

        public Acl Current { get; private set; } = null!;

        public readonly Matches GetEnumerator() => this;

        public bool MoveNext()
        {
            do
            {
                while (position < source.acls.Length && Compare(source.acls[position], type, pattern) == 0)
                {
                    Current = source.acls[position++];
                    if (Current.PatternType == (section >= 0 ? PatternType.Prefixed : PatternType.Literal))
                        return true;
                }
            } while (TryEnterNextSection());
            return false;
        }

        private bool TryEnterNextSection()
        {
            int[] lengths = source.prefixLengths;
            section++;
            if (section >= lengths.Length || (section >= 0 && lengths[section] > name.Length))
                return false;
            pattern = section switch
            {
                ForAll => Acl.Wildcard,
                ForName => name,
                _ => name.AsSpan(0, lengths[section]),
            };
            position = source.FirstOf(type, pattern);
            return true;
        }
    }
}

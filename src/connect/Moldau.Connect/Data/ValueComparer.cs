namespace Moldau.Connect.Data;

/// <summary>Compares values of the data model by content, also bytes, arrays and maps, and the partitions and offsets of sources.</summary>
public sealed class ValueComparer : IEqualityComparer<object?>
{
    private ValueComparer() { }

    /// <summary>Gets the comparer.</summary>
    public static ValueComparer Instance { get; } = new();

    /// <inheritdoc/>
    public new bool Equals(object? x, object? y) =>
        ReferenceEquals(x, y)
        || (x, y) switch
        {
            (byte[] left, byte[] right) => left.AsSpan().SequenceEqual(right),
            (IReadOnlyList<object?> left, IReadOnlyList<object?> right) => left.SequenceEqual(right, this),
            (IReadOnlyDictionary<object, object?> left, IReadOnlyDictionary<object, object?> right) => HaveEqualEntries(left, right),
            (IReadOnlyDictionary<string, object?> left, IReadOnlyDictionary<string, object?> right) => HaveEqualEntries(left, right),
            _ => object.Equals(x, y),
        };

    /// <inheritdoc/>
    public int GetHashCode(object? obj)
    {
        HashCode hash = default;
        switch (obj)
        {
            case byte[] bytes:
                hash.AddBytes(bytes);
                return hash.ToHashCode();
            case IReadOnlyList<object?> elements:
                foreach (object? element in elements)
                    hash.Add(element, this);
                return hash.ToHashCode();
            case IReadOnlyDictionary<object, object?> entries:
                return HashOfEntries(entries);
            case IReadOnlyDictionary<string, object?> entries:
                return HashOfEntries(entries);
            default:
                return obj?.GetHashCode() ?? 0;
        }
    }

    private bool HaveEqualEntries<TKey>(IReadOnlyDictionary<TKey, object?> left, IReadOnlyDictionary<TKey, object?> right) =>
        left.Count == right.Count && left.All(entry => right.TryGetValue(entry.Key, out object? value) && Equals(entry.Value, value));

    private int HashOfEntries<TKey>(IReadOnlyDictionary<TKey, object?> entries)
    {
        int hash = 0;
        foreach ((TKey key, object? value) in entries)
            hash += HashCode.Combine(GetHashCode(key), GetHashCode(value));
        return hash;
    }
}

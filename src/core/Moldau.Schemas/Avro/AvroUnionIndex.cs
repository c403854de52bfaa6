namespace Moldau.Schemas.Avro;

/// <summary>
/// Finds types in a union without a search through all of them. It can have any number of named types, but only ten others.
/// </summary>
internal sealed class AvroUnionIndex(IReadOnlyList<AvroSchema> branches)
{
    private readonly Dictionary<string, int> byFullName = branches
        .Index()
        .Where(static each => each.Item is AvroNamedSchema)
        .ToDictionary(static each => each.Item.FullName, static each => each.Index, StringComparer.Ordinal);

    private ILookup<string, int>? byName;
    private ILookup<string, int>? byAlias;

    /// <summary>Gets the positions of the types without a name.</summary>
    public int[] Unnamed { get; } = [.. Enumerable.Range(0, branches.Count).Where(index => branches[index] is not AvroNamedSchema)];

    /// <summary>Returns the position of a named type; null if the union does not have it.</summary>
    public int? Find(string fullName) => byFullName.TryGetValue(fullName, out int index) ? index : null;

    /// <summary>Returns the positions of the types with a name, in any namespace.</summary>
    public IEnumerable<int> FindName(string name) =>
        (byName ??= byFullName.Values.ToLookup(index => ((AvroNamedSchema)branches[index]).Name.Name, StringComparer.Ordinal))[name];

    /// <summary>Returns the types that may read one of a writer: that with its full name first, the others in their order.</summary>
    public IEnumerable<AvroSchema> FindReaders(AvroSchema writer)
    {
        if (writer is AvroNamedSchema && Find(writer.FullName) is { } same)
            yield return branches[same];
        foreach (int index in writer is AvroNamedSchema named ? Merge(FindName(named.Name.Name), FindAlias(named.FullName)) : Unnamed)
            yield return branches[index];
    }

    // Both are in order. Callers mostly stop at the first position, and count steps only for those that they get.
    private static IEnumerable<int> Merge(IEnumerable<int> first, IEnumerable<int> second)
    {
        using IEnumerator<int> others = second.GetEnumerator();
        bool hasOther = others.MoveNext();
        foreach (int index in first)
        {
            for (; hasOther && others.Current < index; hasOther = others.MoveNext())
                yield return others.Current;
            yield return index;
        }

        for (; hasOther; hasOther = others.MoveNext())
            yield return others.Current;
    }

    private IEnumerable<int> FindAlias(string fullName) =>
        (
            byAlias ??= byFullName
                .Values.SelectMany(index => ((AvroNamedSchema)branches[index]).Aliases.Select(alias => (alias.FullName, Index: index)))
                .ToLookup(static each => each.FullName, static each => each.Index, StringComparer.Ordinal)
        )[fullName];
}

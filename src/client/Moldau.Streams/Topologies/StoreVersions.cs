namespace Moldau.Streams.Topologies;

/// <summary>
/// Holds the declared versions of stores and repartition topics. A version after the first is part of the name, so it has topics, files and clocks
/// of its own, and a changed store is a new one.
/// </summary>
internal sealed class StoreVersions
{
    private readonly Dictionary<string, int> declared = [];

    // The names that the application has given, by those with their versions.
    private readonly Dictionary<string, string> given = [];

    public bool HasLaterOnes => declared.Values.Any(static version => version > 1);

    /// <summary>Gets the names with a version that no operator has.</summary>
    public IEnumerable<string> Unused => declared.Keys.Except(given.Values);

    public void Declare(string name, int version)
    {
        if (given.ContainsValue(name))
            throw new TopologyException($"'{name}' has its topics already: call Version before the operator with that name");
        if (!declared.TryAdd(name, version))
            throw new TopologyException($"'{name}' has two versions: keep the higher one");
    }

    /// <summary>Returns the name under which an operator keeps its state.</summary>
    public string Apply(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        given[Current(name)] = name;
        return Current(name);
    }

    /// <inheritdoc cref="Apply"/>
    public string Current(string name) => VersionOf(name) is > 1 and int version ? $"{name}-v{version}" : name;

    public bool IsLater(string name) => given.GetValueOrDefault(name, name) != name;

    /// <summary>Returns the calls that would rebuild the state with some names.</summary>
    public string CallsFor(IEnumerable<string> names) =>
        string.Join(
            " and ",
            names
                .Select(name => given.GetValueOrDefault(name, name))
                .Distinct()
                .Select(name => $"Version(\"{name}\", {VersionOf(name) + 1})")
        );

    /// <summary>Returns the names that state of another version could have now, such as <c>n-v3-timers</c> for <c>n-v2-timers</c>.</summary>
    public IEnumerable<string> SuccessorsOf(string earlier) =>
        from name in declared.Keys
        where IsLater(Current(name)) && earlier.StartsWith(name, StringComparison.Ordinal)
        let rest = earlier[name.Length..]
        select Current(name) + (rest is ['-', 'v', >= '0' and <= '9', ..] ? rest[2..].TrimStart("0123456789".ToCharArray()) : rest);

    private int VersionOf(string name) => declared.GetValueOrDefault(name, 1);
}

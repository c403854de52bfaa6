using Moldau.Schemas.Compatibility;

namespace Moldau.Operations.Registries;

/// <summary>The names of compatibility levels that people type. Those of registries are the same in upper case, and accepted too.</summary>
internal static class CompatibilityNames
{
    private static readonly Dictionary<string, CompatibilityLevel> Levels = new(StringComparer.OrdinalIgnoreCase)
    {
        ["none"] = CompatibilityLevel.None,
        ["backward"] = CompatibilityLevel.Backward,
        ["backward_transitive"] = CompatibilityLevel.BackwardTransitive,
        ["forward"] = CompatibilityLevel.Forward,
        ["forward_transitive"] = CompatibilityLevel.ForwardTransitive,
        ["full"] = CompatibilityLevel.Full,
        ["full_transitive"] = CompatibilityLevel.FullTransitive,
    };

    /// <summary>Gets all names.</summary>
    public static string[] All { get; } = [.. Levels.Keys];

    /// <summary>Returns the level with a name.</summary>
    public static CompatibilityLevel Parse(string name) => Levels[name];
}

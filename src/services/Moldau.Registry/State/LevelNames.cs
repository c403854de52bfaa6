using Moldau.Schemas.Compatibility;

namespace Moldau.Registry.State;

/// <summary>Maps the compatibility levels to their names, such as <c>BACKWARD_TRANSITIVE</c>.</summary>
internal static class LevelNames
{
    public static string NameOf(CompatibilityLevel level) =>
        level switch
        {
            CompatibilityLevel.None => "NONE",
            CompatibilityLevel.Backward => "BACKWARD",
            CompatibilityLevel.BackwardTransitive => "BACKWARD_TRANSITIVE",
            CompatibilityLevel.Forward => "FORWARD",
            CompatibilityLevel.ForwardTransitive => "FORWARD_TRANSITIVE",
            CompatibilityLevel.Full => "FULL",
            _ => "FULL_TRANSITIVE",
        };

    /// <summary>Returns the level with a name in any case; null if there is none.</summary>
    public static CompatibilityLevel? Find(string? name)
    {
        foreach (CompatibilityLevel level in Enum.GetValues<CompatibilityLevel>())
        {
            if (string.Equals(NameOf(level), name, StringComparison.OrdinalIgnoreCase))
                return level;
        }

        return null;
    }
}

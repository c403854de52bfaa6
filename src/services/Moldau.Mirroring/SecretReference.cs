using System.Text.RegularExpressions;

namespace Moldau.Mirroring;

/// <summary>Represents <c>${env:NAME}</c>, <c>${file:PATH}</c> or <c>${file:PATH:KEY}</c>, which a node replaces by a secret.</summary>
/// <param name="Variable">The name of the environment variable; null for a file.</param>
/// <param name="Path">The path of the file; null for a variable.</param>
/// <param name="Key">The key in a properties file; null for the whole file.</param>
internal sealed partial record SecretReference(string? Variable, string? Path, string? Key)
{
    /// <summary>Returns the reference that a whole value is; null if it is none.</summary>
    public static SecretReference? Parse(string value)
    {
        Match match = Syntax().Match(value);
        return match.Success ? new SecretReference(Part("variable"), Part("path"), Part("key")) : null;

        string? Part(string name) => match.Groups[name] is { Success: true } group ? group.Value : null;
    }

    [GeneratedRegex(@"^\$\{(?:env:(?<variable>[A-Za-z_][\w.-]*)|file:(?<path>(?:[A-Za-z]:\\)?[^:{}\0]+)(?::(?<key>[^{}]+))?)\}\z")]
    private static partial Regex Syntax();
}

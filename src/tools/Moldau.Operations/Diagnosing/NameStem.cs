using System.Text.RegularExpressions;

namespace Moldau.Operations.Diagnosing;

/// <summary>Finds what the generated names of one application have in common.</summary>
internal static partial class NameStem
{
    /// <summary>Returns a name with a star for its numbers and random ids: <c>producer-*</c>.</summary>
    public static string Of(string name) => Generated().Replace(name, "*");

    /// <summary>Returns the word with which a name begins, in lower case; null if it is short, or may be a random id.</summary>
    public static string? FirstWord(string name) =>
        name.TakeWhile(char.IsAsciiLetter).ToArray() is { Length: >= 4 } word && !word.All(char.IsAsciiHexDigit)
            ? new string(word).ToLowerInvariant()
            : null;

    [GeneratedRegex(@"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}|[0-9a-fA-F]{16,}|[0-9]+", RegexOptions.CultureInvariant)]
    private static partial Regex Generated();
}

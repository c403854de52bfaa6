using System.Text.RegularExpressions;

namespace Moldau.ServiceSupport.Patterns;

/// <summary>
/// Validates the patterns of scopes and ACLs: one name each, with <c>*</c> as the wildcard. Any other syntax would be taken for a name
/// that nothing has, so that an exception or a deny ACL would silently have no effect.
/// </summary>
/// <remarks>
/// Only topics have a fixed alphabet. Another name that looks like a list or a regular expression may be real, so it is refused only where
/// a mistake would never show, and each caller has a way to give it literally.
/// </remarks>
internal static partial class PatternSyntax
{
    public const string IsInvisible = "the name has an invisible character, such as a no-break space";

    private const string IsOtherSyntax = "a pattern is a name with * for any text: no regular expression, quotes, braces or second kind",
        IsList = "a pattern is not a list: give each by itself";

    /// <summary>Returns why a text does not look like one pattern; null if it does.</summary>
    /// <param name="kind">The kind of resource; null for all.</param>
    /// <param name="names">The text after the kind.</param>
    public static string? Reject(string? kind, string names)
    {
        // Identity providers have subjects such as auth0|42, and Active Directory has HOST$.
        bool isOfUsers = kind is "user" or "quota" or "acl";
        if (LooksLikeList(names) || (kind is null && names.Contains(' ') && !IsDistinguishedName(names)))
            return IsList;
        if (Invisible().IsMatch(names))
            return IsInvisible;
        if (OtherSyntax().IsMatch(names) || (!isOfUsers && (names.Contains('|') || names.EndsWith('$'))))
            return IsOtherSyntax;
        return kind == "topic" ? RejectTopic(names.Replace("*", "").Replace("?", "")) : null;
    }

    /// <summary>
    /// Returns why an exception for all kinds would protect nothing; null if it can match a topic, or looks like the name of a user.
    /// </summary>
    public static string? RejectException(string names) =>
        IsDistinguishedName(names) || names.Contains('@') || names.All(static each => char.IsLetterOrDigit(each) || "._-/*?".Contains(each))
            ? null
            : $"it can match no topic, and {IsOtherSyntax}. For another kind, write !KIND:NAMES";

    /// <summary>Returns why a text cannot be the name of a topic; null if it can.</summary>
    public static string? RejectTopic(string name) =>
        name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-')
            ? null
            : "the name of a topic has only letters, digits, '.', '_' and '-'";

    /// <summary>Returns whether a name is the subject of a certificate, such as <c>CN=*.example.com, O=Example</c>.</summary>
    public static bool IsDistinguishedName(string name) => name.Contains('=');

    public static bool HasInvisible(string name) => Invisible().IsMatch(name);

    public static bool HasSecondPattern(string name) => SecondPattern().IsMatch(name);

    public static bool LooksLikeList(string name) =>
        SecondPattern().IsMatch(name) || (Separator().IsMatch(name) && !IsDistinguishedName(name));

    [GeneratedRegex(@"[,;\t\r\n]|\* | \*|^ | $")]
    private static partial Regex Separator();

    [GeneratedRegex(@"[,;\s](!|(topic|group|transactional-id|token|user|User|role|Role|config|acl|quota|schema|table):)")]
    private static partial Regex SecondPattern();

    // What comes with a name that is copied from a wiki or a chat.
    [GeneratedRegex(@"[\u00A0\u200B\u202F\uFEFF]")]
    private static partial Regex Invisible();

    // Also a range such as [0-9], and a variable that a template has left.
    [GeneratedRegex(
        """^[!^\\'"]|\[\^|\[\w-\w|\\[dw.]|[${]\{|(^|[-_(])\.\*|[.)\]]\+|\.\*\)|\(\?|^(topic|group|user|User|transactional-id):"""
    )]
    private static partial Regex OtherSyntax();
}

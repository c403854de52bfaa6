using System.Net;
using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Declarative;

/// <summary>
/// Validates the patterns of scopes and ACLs: one name each, with <c>*</c> as the wildcard. Any other syntax would be taken for a name
/// that nothing has, so that an exception or a deny ACL would silently have no effect.
/// </summary>
internal static partial class PatternSyntax
{
    /// <summary>The beginning of a user's principal.</summary>
    public const string UserPrefix = "User:";

    private const string IsList = "a pattern is not a list: give each by itself";

    /// <summary>Returns why a text is not a pattern; null if it is one.</summary>
    /// <param name="kind">The kind of resource; null for all.</param>
    /// <param name="names">The text after the kind.</param>
    public static string? Reject(string? kind, string names)
    {
        // Identity providers have subjects such as auth0|42, and Active Directory has HOST$.
        bool isOfUsers = kind is "user" or "quota" or "acl";
        if (SecondPattern().IsMatch(names) || HasSeparator(names) || (kind is null && names.Contains(' ') && !IsDistinguishedName(names)))
            return IsList;
        if (OtherSyntax().IsMatch(names) || (!isOfUsers && (names.Contains('|') || names.EndsWith('$'))))
            return "a pattern is a name with * for any text: no regular expression, quotes, braces or second kind";
        return kind == "topic" ? RejectTopic(names.Replace("*", "").Replace("?", "")) : null;
    }

    /// <summary>Returns why the resource of an entry, which was written as a pattern, is not one that an ACL can have; null if it is.</summary>
    public static string? RejectResource(AclEntry entry)
    {
        string whole = AclText.ResourceOf(entry);
        if (whole.Split(':', 2) is not [var kind, var names] || names == Acl.Wildcard)
            return null;
        if (entry.ResourceType == ResourceType.User && names.StartsWith(UserPrefix, StringComparison.Ordinal))
            names = names[UserPrefix.Length..];
        string? problem = Reject(kind, names)
            ?? (
                entry.ResourceName.AsSpan().ContainsAny('*', '?') && !IsDistinguishedName(names)
                    ? "an ACL takes a wildcard only at the end of a name, as in 'pii-*'"
                    : null
            );
        return problem is null ? null : $"'{whole}': {problem}";
    }

    /// <summary>Returns why an entry applies to no request; null if it may apply to one.</summary>
    public static string? WhyIneffective(AclEntry entry)
    {
        string user = entry.Principal[(entry.Principal.IndexOf(':') + 1)..];
        bool isAll = entry is { ResourceName: Acl.Wildcard, Pattern: PatternType.Literal };
        string? reason =
            entry.ResourceType == ResourceType.Topic && !isAll && RejectTopic(entry.ResourceName) is { } problem ? problem
            : HasSeparator(user) || (user != Acl.Wildcard && user.Contains('*') && !IsDistinguishedName(user))
                ? "a principal is one name, or '*' for all. Give several users a role"
            : entry.Host != Acl.Wildcard && !AclText.ToAcl(entry).HasRange && !IPAddress.TryParse(entry.Host, out _)
                ? "a host is one IP address, or a range such as 10.0.0.0/8"
            : null;
        return reason is null ? null : $"'{AclText.Of(entry)}' has no effect: {reason}";
    }

    private static string? RejectTopic(string name) =>
        name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-')
            ? null
            : "the name of a topic has only letters, digits, '.', '_' and '-'";

    // The subject of a certificate, such as CN=*.example.com, O=Example.
    private static bool IsDistinguishedName(string name) => name.Contains('=');

    private static bool HasSeparator(string name) => Separator().IsMatch(name) && !IsDistinguishedName(name);

    [GeneratedRegex(@"[,;\t\r\n]|\* | \*|^ | $")]
    private static partial Regex Separator();

    [GeneratedRegex(@"[,;\s](!|[a-z-]+:)")]
    private static partial Regex SecondPattern();

    [GeneratedRegex("""^[!^\\'"]|[\[\]{}]|(^|[-_])\.\*|^(topic|group|user|User|transactional-id):""")]
    private static partial Regex OtherSyntax();
}

using System.Net;
using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Declarative;

/// <summary>Represents why an ACL may not do what it seems to say.</summary>
/// <param name="Reason">The reason.</param>
/// <param name="IsRefused">Whether the ACL is refused. Otherwise the reason is a warning.</param>
internal sealed record AclProblem(string Reason, bool IsRefused);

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
    private const string UserPrefix = "User:",
        IsOtherSyntax = "a pattern is a name with * for any text: no regular expression, quotes, braces or second kind",
        IsList = "a pattern is not a list: give each by itself",
        IsInvisible = "the name has an invisible character, such as a no-break space";

    private static readonly string[] PrincipalTypes = [UserPrefix, RoleEntries.Prefix];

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

    /// <summary>Returns the problem of a resource that was written as a pattern; null if it has none.</summary>
    public static AclProblem? OfResource(AclEntry entry)
    {
        string whole = AclText.ResourceOf(entry);
        if (whole.Split(':', 2) is not [var kind, var names] || names == Acl.Wildcard)
            return null;
        if (entry.ResourceType == ResourceType.User && names.StartsWith(UserPrefix, StringComparison.Ordinal))
            names = names[UserPrefix.Length..];
        bool hasWildcard = entry.ResourceName.AsSpan().ContainsAny('*', '?') && !IsDistinguishedName(names),
            isMistake = kind == "topic" || SecondPattern().IsMatch(names) || (hasWildcard && entry.ResourceName.Contains('*'));
        string? reason = Reject(kind, names) ?? (hasWildcard ? "an ACL takes a wildcard only at the end of a name, as in 'pii-*'" : null);
        return reason is not null ? new($"'{whole}': {reason}", isMistake || MayDeny(entry))
            : MayDeny(entry) && HasBrackets(names) ? new($"'{whole}': its brackets are a part of the name, and no pattern", false)
            : null;
    }

    /// <summary>Returns the problem of a principal that looks like several, or has a type that nobody has; null if it has none.</summary>
    public static AclProblem? OfPrincipal(AclEntry entry)
    {
        Principal principal = Principal.Parse(entry.Principal);
        string name = principal.Name;
        if (LooksLikeList(name) || (name != Acl.Wildcard && name.Contains('*') && !IsDistinguishedName(name)))
            return new($"'{entry.Principal}': a principal is one name, or '*' for all. Give several users a role", IsDeny(entry));
        if (Invisible().IsMatch(name))
            return new($"'{entry.Principal}': {IsInvisible}", IsDeny(entry));
        // Plug-ins of Apache Kafka have other types.
        string? meant = Array.Find(PrincipalTypes, type => entry.Principal.StartsWith(type, StringComparison.OrdinalIgnoreCase));
        return meant is null
            ? IsDeny(entry)
                ? new($"'{entry.Principal}': a user's principal begins with {UserPrefix}", false)
                : null
            : entry.Principal.StartsWith(meant, StringComparison.Ordinal)
                ? null
                : new($"'{entry.Principal}': case matters, so write {meant}{name}", IsDeny(entry));
    }

    /// <summary>Returns why an entry applies to no request, however it was written; null if it may apply to one.</summary>
    public static AclProblem? OfEffect(AclEntry entry)
    {
        bool isAll = entry is { ResourceName: Acl.Wildcard, Pattern: PatternType.Literal };
        string? reason =
            entry.ResourceType == ResourceType.Topic && !isAll && RejectTopic(entry.ResourceName) is { } problem ? problem
            : entry.Host != Acl.Wildcard && !AclText.ToAcl(entry).HasRange && !IsAddress(entry.Host)
                ? "a host is one IP address, or a range such as 10.0.0.0/8"
            : null;
        return reason is null ? null : new($"'{AclText.Of(entry)}' has no effect: {reason}", IsDeny(entry));
    }

    // Real names have them as well as the patterns of other tools.
    private static bool HasBrackets(string name) => name.AsSpan().ContainsAny("[]{}");

    // An allow ACL without an effect shows at the first request, and is common in existing files. A deny ACL would never show.
    private static bool IsDeny(AclEntry entry) => entry.Permission == AclPermission.Deny;

    // A role may have deny ACLs.
    private static bool MayDeny(AclEntry entry) => IsDeny(entry) || RoleEntries.IsMembership(entry);

    private static string? RejectTopic(string name) =>
        name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-')
            ? null
            : "the name of a topic has only letters, digits, '.', '_' and '-'";

    // Brokers compare it as text, and the parser also takes forms such as 10.1.
    private static bool IsAddress(string host) => IPAddress.TryParse(host, out IPAddress? address) && address.ToString() == host;

    // The subject of a certificate, such as CN=*.example.com, O=Example.
    private static bool IsDistinguishedName(string name) => name.Contains('=');

    private static bool LooksLikeList(string name) =>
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

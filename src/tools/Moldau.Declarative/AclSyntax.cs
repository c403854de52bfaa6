using System.Net;
using Moldau.Client.Admin;
using Moldau.Security;
using Moldau.Security.Authorization;
using Moldau.ServiceSupport.Patterns;
using static Moldau.ServiceSupport.Patterns.PatternSyntax;

namespace Moldau.Declarative;

/// <summary>Represents why an ACL may not do what it seems to say.</summary>
/// <param name="Reason">The reason.</param>
/// <param name="IsRefused">Whether the ACL is refused. Otherwise the reason is a warning.</param>
internal sealed record AclProblem(string Reason, bool IsRefused);

/// <summary>Finds ACLs that do not do what they seem to say, such as a deny ACL for a list of names.</summary>
internal static class AclSyntax
{
    private const string UserPrefix = "User:";

    private static readonly string[] PrincipalTypes = [UserPrefix, RoleEntries.Prefix];

    /// <summary>Returns the problem of a resource that was written as a pattern; null if it has none.</summary>
    public static AclProblem? OfResource(AclEntry entry)
    {
        string whole = AclText.ResourceOf(entry);
        if (whole.Split(':', 2) is not [var kind, var names] || names == Acl.Wildcard)
            return null;
        if (entry.ResourceType == ResourceType.User && names.StartsWith(UserPrefix, StringComparison.Ordinal))
            names = names[UserPrefix.Length..];
        bool hasWildcard = entry.ResourceName.AsSpan().ContainsAny('*', '?') && !IsDistinguishedName(names),
            isMistake = kind == "topic" || HasSecondPattern(names) || (hasWildcard && entry.ResourceName.Contains('*'));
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
        if (HasInvisible(name))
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

    // Brokers compare it as text, and the parser also takes forms such as 10.1.
    private static bool IsAddress(string host) => IPAddress.TryParse(host, out IPAddress? address) && address.ToString() == host;
}

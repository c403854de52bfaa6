using Moldau.Client.Admin;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Declarative.Kinds;

/// <summary>Finds the changes of ACLs after which the caller could not change ACLs any more, and so could not undo them.</summary>
internal static class LockOut
{
    /// <summary>
    /// Returns the consequence for each entry that is to blame. If the caller is not known, every user may be the caller.
    /// </summary>
    public static async Task<Dictionary<AclEntry, string>> FindAsync(
        ResourceTarget target,
        AclEntry[] existing,
        AclEntry[] added,
        AclEntry[] removed
    )
    {
        Dictionary<AclEntry, string> risks = [];
        AclEntry[] changed = [.. added.Concat(removed).Where(Matters)];
        if (changed.Length == 0)
            return risks;
        // Brokers list this key if it is set, and hide its value.
        bool mayBeOpen = (await target.SettingsAsync())?.Any(static entry => entry.Name == "allow.everyone.if.no.acl.found") != false;
        string? caller =
            target.Caller == Principal.Anonymous.Text && await target.SettingAsync("moldau.anonymous.principal") is { Length: > 0 } other
                ? other
                : target.Caller;
        AclEntry[] before = [.. existing.Where(Matters)],
            after = [.. before.Except(removed), .. added.Where(Matters)];
        // Nor is the caller's address known.
        IEnumerable<string> losers =
            from isOpen in new[] { false, mayBeOpen }.Distinct()
            from host in before.Concat(after).Select(static entry => entry.Host).Append(Acl.Wildcard).Distinct()
            let wasAllowed = AuthorizerOf(before, host, isOpen)
            let isAllowed = AuthorizerOf(after, host, isOpen)
            from user in caller is null ? UsersOf(before) : [caller]
            where wasAllowed(user) && !isAllowed(user)
            select user;
        foreach (string user in losers.Distinct())
        {
            AclEntry[] own = Array.FindAll(changed, entry => Concerns(entry, user));
            foreach (AclEntry entry in own.Length > 0 ? own : changed)
                risks.TryAdd(
                    entry,
                    caller is null
                        ? $"{user} may lose alter on the cluster. If you are that user, you cannot undo this"
                        : $"you ({user}) may lose alter on the cluster, and cannot undo this unless you are a super user"
                );
        }

        return risks;
    }

    /// <summary>Returns whether an entry can decide who may alter the cluster.</summary>
    public static bool Matters(AclEntry entry) => entry.ResourceType == ResourceType.Cluster || RoleEntries.IsMembership(entry);

    private static bool Concerns(AclEntry entry, string user) =>
        RoleEntries.IsMembership(entry)
            ? user.StartsWith(entry.ResourceName.TrimEnd('*'), StringComparison.Ordinal)
            : entry.Operation is AclOperation.Alter or AclOperation.All
                && (
                    entry.Principal == user
                    || entry.Principal == "User:*"
                    || entry.Principal.StartsWith(RoleEntries.Prefix, StringComparison.Ordinal)
                );

    // User:* stands for those whom no entry names.
    private static IEnumerable<string> UsersOf(AclEntry[] entries) =>
        entries
            .Select(static entry => RoleEntries.IsMembership(entry) ? entry.ResourceName : entry.Principal)
            .Where(static name => !name.StartsWith(RoleEntries.Prefix, StringComparison.Ordinal))
            .Append("User:*");

    private static Func<string, bool> AuthorizerOf(AclEntry[] all, string host, bool isOpen)
    {
        // Entries for other hosts still close the cluster to those whom no entry names.
        IEnumerable<AclEntry> entries = all.Select(entry => entry.Host == host ? entry with { Host = Acl.Wildcard } : entry).Distinct();
        var authorizer = new AclAuthorizer([], isOpen);
        authorizer.Change([], [.. entries.Select(AclText.ToAcl)]);
        authorizer.CompleteLoad();
        return user =>
            new Access(Principal.Parse(user), "", authorizer).Allows(AclOperation.Alter, ResourceType.Cluster, AclEntry.ClusterName);
    }
}

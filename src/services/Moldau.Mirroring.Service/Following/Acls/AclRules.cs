using Moldau.Client.Admin;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Following.Acls;

/// <summary>Contains the changes to the ACLs here, and to the notes about them.</summary>
/// <param name="Created">The entries to create. They are noted as the mirror's before.</param>
/// <param name="Found">The entries of the source that somebody else has created here.</param>
/// <param name="Revoked">The entries to delete.</param>
/// <param name="Forgotten">The entries whose notes end, after the deletions.</param>
/// <param name="Withheld">The entries of the source that somebody else had created here, and has deleted.</param>
/// <param name="Kept">The entries that no longer follow, and stay because an application that has moved here may need them.</param>
internal sealed record AclPlan(
    List<AclEntry> Created,
    List<AclEntry> Found,
    List<AclEntry> Revoked,
    List<AclEntry> Forgotten,
    List<AclEntry> Withheld,
    List<AclEntry> Kept
);

/// <summary>Decides which ACLs are created and deleted. Pure.</summary>
internal static class AclRules
{
    /// <summary>Returns the changes.</summary>
    /// <param name="wanted">The result of <see cref="AclSelection"/>.</param>
    /// <param name="here">The entries here.</param>
    /// <param name="noted">The entries with a note, and whether the mirror has created them.</param>
    /// <param name="ended">The topics that were promoted or failed over.</param>
    public static AclPlan Plan(
        IReadOnlyList<AclEntry> wanted,
        IReadOnlySet<AclEntry> here,
        IReadOnlyList<(AclEntry Entry, bool IsOwn)> noted,
        IReadOnlySet<string> ended
    )
    {
        var plan = new AclPlan([], [], [], [], [], []);
        Dictionary<AclEntry, bool> notes = noted.ToDictionary();
        foreach (AclEntry entry in wanted)
        {
            bool? isOwn = notes.TryGetValue(entry, out bool value) ? value : null;
            if (!here.Contains(entry))
                (isOwn == false ? plan.Withheld : plan.Created).Add(entry);
            else if (isOwn is null && IsShared(entry))
                plan.Found.Add(entry);
        }

        // Applications that have moved here keep their groups and transactional ids when the source is cleaned up.
        HashSet<string> moved =
        [
            .. here.Where(each => IsOfEnded(each) && AclSelection.IsAllow(each)).Select(static each => each.Principal),
        ];
        HashSet<AclEntry> following = [.. wanted];
        foreach ((AclEntry entry, bool isOwn) in noted.Where(each => !following.Contains(each.Entry)))
        {
            bool isKept = isOwn && IsShared(entry) && here.Contains(entry) && AclSelection.Concerns(entry, moved);
            (isKept ? plan.Kept : plan.Forgotten).Add(entry);
            if (isOwn && !isKept && !IsOfEnded(entry))
                plan.Revoked.Add(entry);
        }

        return plan;

        bool IsOfEnded(AclEntry entry) =>
            entry.ResourceType == ResourceType.Topic
            && (
                entry is { Pattern: PatternType.Literal, ResourceName: not "*" }
                    ? ended.Contains(entry.ResourceName)
                    : ended.Any(topic => AclSelection.Covers(entry, topic))
            );
    }

    /// <summary>Removes the deny entries that would disable the mirror's owner, and lists those that would stop producers here.</summary>
    /// <param name="wanted">The result of <see cref="AclSelection"/>.</param>
    /// <param name="owner">The owner; null for a super user, to whom no entry applies.</param>
    /// <param name="here">The entries here, which tell the owner's roles.</param>
    /// <param name="findings">Gets both kinds.</param>
    public static void CheckDenials(List<AclEntry> wanted, string? owner, IEnumerable<AclEntry> here, Findings findings)
    {
        HashSet<string> principals = owner is null
            ? []
            :
            [
                owner,
                AclSelection.Everybody,
                .. from each in here where RoleEntries.IsMembership(each) && AclSelection.Covers(each, owner) select each.Principal,
            ];
        foreach (AclEntry entry in wanted.Where(static each => !AclSelection.IsAllow(each)))
        {
            if (Disables(entry))
                findings.Refuse(
                    AclText.ResourceOf(entry),
                    $"'{AclText.Of(entry)}' would disable the mirror's owner {owner}; add it here after the promotion if it is needed"
                );
            else if (entry is { ResourceType: not ResourceType.Group, Operation: AclOperation.Write or AclOperation.All })
                findings.Skip(AclText.ResourceOf(entry), $"'{AclText.Of(entry)}' is copied, and stops those producers here too");
        }

        wanted.RemoveAll(Disables);

        // The owner is checked for any host, so an entry for one host does not disable it.
        bool Disables(AclEntry entry) =>
            entry is { Permission: AclPermission.Deny, Host: "*" }
            && principals.Contains(entry.Principal)
            && entry.ResourceType switch
            {
                ResourceType.Topic => entry.Operation == AclOperation.All || Mirror.NeedsOnTopics(entry.Operation),
                ResourceType.Group => entry.Operation is AclOperation.All or AclOperation.Read,
                _ => false,
            };
    }

    /// <summary>Returns whether a new entry waits for an opposite mirror. A deny entry does not, since it protects something.</summary>
    public static bool IsDelayed(AclEntry entry) => IsShared(entry) && AclSelection.IsAllow(entry);

    /// <summary>Returns whether a mirror in the opposite direction may copy an entry too. That of a topic it cannot.</summary>
    public static bool IsShared(AclEntry entry) => entry.ResourceType != ResourceType.Topic;
}

using Moldau.Client.Admin;
using Moldau.Security;

namespace Moldau.Mirroring.Hosting.Following.Acls;

/// <summary>Contains the changes to the ACLs here, and to the notes about them.</summary>
/// <param name="Created">The entries to create. They are noted as the mirror's before.</param>
/// <param name="Found">The entries of the source that somebody else has created here.</param>
/// <param name="Revoked">The entries to delete.</param>
/// <param name="Forgotten">The entries whose notes end, after the deletions.</param>
/// <param name="Withheld">The entries of the source that somebody else had created here, and has deleted.</param>
internal sealed record AclPlan(
    List<AclEntry> Created,
    List<AclEntry> Found,
    List<AclEntry> Revoked,
    List<AclEntry> Forgotten,
    List<AclEntry> Withheld
);

/// <summary>Decides which ACLs are created and deleted. Pure.</summary>
internal static class AclRules
{
    /// <summary>Returns the changes.</summary>
    /// <param name="wanted">The result of <see cref="AclSelection"/>.</param>
    /// <param name="here">The entries here.</param>
    /// <param name="noted">The entries with a note, and whether the mirror has created them.</param>
    /// <param name="hasEnded">Tells the topics that were promoted or failed over.</param>
    public static AclPlan Plan(
        IReadOnlyList<AclEntry> wanted,
        IReadOnlySet<AclEntry> here,
        IReadOnlyList<(AclEntry Entry, bool IsOwn)> noted,
        Predicate<string> hasEnded
    )
    {
        var plan = new AclPlan([], [], [], [], []);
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
        HashSet<AclEntry> kept = [.. wanted];
        foreach ((AclEntry entry, bool isOwn) in noted.Where(each => !kept.Contains(each.Entry)))
        {
            plan.Forgotten.Add(entry);
            if (isOwn && !(IsShared(entry) ? AclSelection.Concerns(entry, moved) : IsOfEnded(entry)))
                plan.Revoked.Add(entry);
        }

        return plan;

        bool IsOfEnded(AclEntry entry) =>
            entry is { ResourceType: ResourceType.Topic, Pattern: PatternType.Literal } && hasEnded(entry.ResourceName);
    }

    /// <summary>Returns whether a mirror in the opposite direction may copy an entry too. That of a topic it cannot.</summary>
    public static bool IsShared(AclEntry entry) => entry.ResourceType != ResourceType.Topic;
}

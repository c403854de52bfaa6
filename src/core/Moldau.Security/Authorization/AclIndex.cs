using System.Collections.Immutable;

namespace Moldau.Security.Authorization;

/// <summary>
/// Decides by access control entries. Immutable; a change creates another index, which shares the entries of all principals that the change
/// does not concern.
/// </summary>
/// <remarks>
/// A principal <c>Role:NAME</c> stands for a role: its entries apply to its members. An entry of a role that allows
/// <see cref="AclOperation.All"/> on a resource of type <see cref="ResourceType.User"/> makes that user a member, or all users whose
/// principals begin with the name. It permits nothing: members may not create tokens for each other. Apache Kafka keeps such entries, and
/// nobody logs in as a role there.
/// </remarks>
internal sealed class AclIndex
{
    private const string Everyone = $"{Principal.User}:{Acl.Wildcard}",
        Role = "Role:";

    // By principal, as the entries write it. Without memberships.
    private readonly ImmutableDictionary<string, SortedAcls> byPrincipal;
    private readonly SortedAcls forEveryone,
        memberships;

    // The entries of all principals; null if nobody asks whether a resource has entries.
    private readonly SortedAcls? all;

    private AclIndex(ImmutableDictionary<string, SortedAcls> byPrincipal, SortedAcls memberships, SortedAcls? all)
    {
        this.byPrincipal = byPrincipal;
        this.memberships = memberships;
        this.all = all;
        forEveryone = byPrincipal.GetValueOrDefault(Everyone, SortedAcls.Empty);
    }

    /// <summary>Returns an index without entries.</summary>
    /// <param name="knowsResources">Whether <see cref="HasAny"/> will be called. It needs more memory.</param>
    public static AclIndex Create(bool knowsResources) =>
        new(
            ImmutableDictionary.Create<string, SortedAcls>(StringComparer.Ordinal),
            SortedAcls.Empty,
            knowsResources ? SortedAcls.Empty : null
        );

    /// <summary>Returns the index after a change.</summary>
    public AclIndex With(IReadOnlyCollection<Acl> removed, IReadOnlyCollection<Acl> added)
    {
        ILookup<string, Acl> lost = PermissionsIn(removed),
            gained = PermissionsIn(added);
        ImmutableDictionary<string, SortedAcls>.Builder next = byPrincipal.ToBuilder();
        foreach (
            string principal in lost.Select(static group => group.Key)
                .Union(gained.Select(static group => group.Key), StringComparer.Ordinal)
        )
        {
            SortedAcls acls = next.GetValueOrDefault(principal, SortedAcls.Empty).With(lost[principal], gained[principal]);
            if (acls.Count == 0)
                next.Remove(principal);
            else
                next[principal] = acls;
        }

        return new AclIndex(
            next.ToImmutable(),
            memberships.With(removed.Where(IsMembership), added.Where(IsMembership)),
            all?.With(removed, added)
        );
    }

    /// <summary>
    /// Returns whether the entries allow or deny an operation; null if none of them applies. An entry that denies it takes precedence.
    /// </summary>
    public AclPermission? Decide(Access caller, AclOperation operation, ResourceType type, string name)
    {
        AclPermission? decision = Decide(forEveryone, caller, operation, type, name);
        if (decision != AclPermission.Deny)
            decision = Decide(caller.Principal.Text, caller, operation, type, name) ?? decision;
        if (memberships.Count == 0)
            return decision;
        foreach (Acl membership in memberships.Matching(ResourceType.User, caller.Principal.Text))
        {
            if (decision == AclPermission.Deny)
                break;
            if (membership.IncludesHostOf(caller))
                decision = Decide(membership.Principal, caller, operation, type, name) ?? decision;
        }

        return decision;
    }

    /// <summary>Returns whether there are entries for a resource, for whatever principal and operation.</summary>
    public bool HasAny(ResourceType type, string name)
    {
        foreach (Acl _ in all!.Matching(type, name))
            return true;
        return false;
    }

    /// <summary>Returns the hosts of the entries that may decide about a principal and a resource.</summary>
    public HashSet<string> HostsOf(Principal principal, ResourceType type, string name)
    {
        HashSet<string> hosts = new(StringComparer.Ordinal);
        List<string> principals = [Everyone, principal.Text];
        foreach (Acl membership in memberships.Matching(ResourceType.User, principal.Text))
        {
            hosts.Add(membership.Host);
            principals.Add(membership.Principal);
        }

        foreach (string each in principals)
        {
            foreach (Acl acl in byPrincipal.GetValueOrDefault(each, SortedAcls.Empty).Matching(type, name))
                hosts.Add(acl.Host);
        }

        return hosts;
    }

    /// <summary>Returns the entries that apply to an operation of a caller on resources of a type, whatever their names.</summary>
    public IEnumerable<Acl> Of(Access caller, AclOperation operation, ResourceType type)
    {
        List<string> principals = [Everyone, caller.Principal.Text];
        foreach (Acl membership in memberships.Matching(ResourceType.User, caller.Principal.Text))
        {
            if (membership.IncludesHostOf(caller))
                principals.Add(membership.Principal);
        }

        return principals
            .SelectMany(principal => byPrincipal.GetValueOrDefault(principal, SortedAcls.Empty).All.ToArray())
            .Where(acl =>
                acl.ResourceType == type && (acl.Operation == operation || acl.Operation == AclOperation.All) && acl.IncludesHostOf(caller)
            );
    }

    private static ILookup<string, Acl> PermissionsIn(IEnumerable<Acl> acls) =>
        acls.Where(static acl => !IsMembership(acl)).ToLookup(static acl => acl.Principal, StringComparer.Ordinal);

    private static bool IsMembership(Acl acl) =>
        acl is { ResourceType: ResourceType.User, Operation: AclOperation.All, Permission: AclPermission.Allow }
        && acl.Principal.StartsWith(Role, StringComparison.Ordinal);

    private AclPermission? Decide(string principal, Access caller, AclOperation operation, ResourceType type, string name) =>
        byPrincipal.TryGetValue(principal, out SortedAcls? acls) ? Decide(acls, caller, operation, type, name) : null;

    private static AclPermission? Decide(SortedAcls acls, Access caller, AclOperation operation, ResourceType type, string name)
    {
        AclPermission? decision = null;
        foreach (Acl acl in acls.Matching(type, name))
        {
            if (!acl.Covers(caller, operation))
                continue;
            if (acl.Permission == AclPermission.Deny)
                return AclPermission.Deny;
            decision = AclPermission.Allow;
        }

        return decision;
    }
}

using System.Collections.Frozen;

namespace Moldau.Security.Authorization;

/// <summary>
/// Decides as Kafka's StandardAuthorizer: super users may do everything, all others what access control entries allow and none denies. The
/// nodes of the cluster count as super users (<see cref="Access.IsNode"/>). A check reads an immutable index, without locks and
/// allocations. Thread-safe; changes come from one thread.
/// </summary>
/// <param name="superUsers">The principals that may do everything (<c>super.users</c>).</param>
/// <param name="allowsWithoutAcls">Whether everybody may use a resource without entries (<c>allow.everyone.if.no.acl.found</c>).</param>
/// <param name="audit">Records the decisions; null if nobody wants to know them.</param>
public sealed class AclAuthorizer(IEnumerable<Principal> superUsers, bool allowsWithoutAcls, IAuditTrail? audit = null) : IAuthorizer
{
    private readonly FrozenSet<Principal> superUsers = superUsers.ToFrozenSet();

    private AclIndex latest = AclIndex.Create(allowsWithoutAcls);

    // Null until all entries are known: one that denies may follow the one that allows.
    private volatile AclIndex? index;

    /// <summary>
    /// Gets the topic that is not open to everybody when it has no entries, whatever <c>allow.everyone.if.no.acl.found</c> says; null if
    /// there is none.
    /// </summary>
    public string? ClosedTopic { get; init; }

    /// <summary>Gets whether all entries are known.</summary>
    public bool IsReady => index is not null;

    /// <inheritdoc/>
    public bool IsReadyFor(Access caller) => IsReady || IsPrivileged(caller);

    /// <summary>Changes the entries.</summary>
    public void Change(IReadOnlyCollection<Acl> removed, IReadOnlyCollection<Acl> added)
    {
        latest = latest.With(removed, added);
        if (IsReady)
            index = latest;
    }

    /// <summary>
    /// Called when all entries that existed at the start have been added. From now on, others than super users are allowed what the entries
    /// say.
    /// </summary>
    public void CompleteLoad() => index = latest;

    /// <inheritdoc/>
    public bool IsAllowed(Access caller, AclOperation operation, ResourceType type, string name)
    {
        bool isAllowed = Decide(caller, operation, type, name);
        Record(caller, operation, type, name, isAllowed);
        return isAllowed;
    }

    /// <inheritdoc/>
    public void RecordAllowed(Access caller, AclOperation operation, ResourceType type, string name) =>
        Record(caller, operation, type, name, isAllowed: true);

    /// <inheritdoc/>
    public bool IsAllowedOnAny(Access caller, AclOperation operation, ResourceType type)
    {
        // Any name without entries of its own shows whether the caller is a super user, or allowed by an entry for all resources.
        if (Decide(caller, operation, type, "hardcode"))
            return true;
        return index is { } current && AnyResource.IsAllowed(current.Of(caller, operation, type));
    }

    /// <summary>
    /// Returns whether a request of a principal would be allowed from at least one address. For services that act for a user who is not
    /// connected. The audit log does not record it.
    /// </summary>
    public bool WouldAllow(Principal principal, AclOperation operation, ResourceType type, string name) =>
        (index?.HostsOf(principal, type, name) ?? [])
            .SelectMany(AddressRange.BoundsOf)
            .Prepend("")
            .Any(host => Decide(new Access(principal, host, this), operation, type, name));

    private bool IsPrivileged(Access caller) => caller.IsNode || superUsers.Contains(caller.Principal);

    private void Record(Access caller, AclOperation operation, ResourceType type, string name, bool isAllowed)
    {
        if (audit is not null && !caller.IsQuiet)
            audit.Record(caller, operation, type, name, isAllowed);
    }

    private bool Decide(Access caller, AclOperation operation, ResourceType type, string name)
    {
        if (IsPrivileged(caller))
            return true;
        if (index is not { } current)
            return false;
        return current.Decide(caller, operation, type, name) switch
        {
            AclPermission.Allow => true,
            AclPermission.Deny => false,
            _ => allowsWithoutAcls && !current.HasAny(type, name) && !(type == ResourceType.Topic && name == ClosedTopic),
        };
    }
}

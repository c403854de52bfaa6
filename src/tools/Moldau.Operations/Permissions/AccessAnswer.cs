using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Security.Authorization;
using AclFilter = Moldau.Client.Admin.AclFilter;

namespace Moldau.Operations.Permissions;

/// <summary>Represents whether a user may do something, with the permissions that decide it.</summary>
/// <param name="IsAllowed">Whether he may.</param>
/// <param name="Reason">Why, in a sentence.</param>
/// <param name="Permissions">The permissions that concern the user, the operation and the resource.</param>
internal sealed record AccessAnswer(bool IsAllowed, string Reason, IReadOnlyList<AclEntry> Permissions)
{
    /// <summary>Asks the authorizer, and explains its decision with the permissions of the cluster.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="user">The principal.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="resource">The type and name of the resource.</param>
    /// <exception cref="KafkaException">The caller may not see permissions, or the cluster does not answer.</exception>
    public static async Task<AccessAnswer> FindAsync(
        IClusterAccess cluster,
        Principal user,
        AclOperation operation,
        (ResourceType Type, string Name) resource
    )
    {
        AclEntry[] memberships,
            entries;
        AccessDecision decision;
        try
        {
            decision = await cluster.Admin.Acls.CheckAsync(user.Text, operation, resource.Type, resource.Name, cluster.Cancellation);
            entries = [.. await MatchingAsync(cluster, resource)];
            memberships = [.. (await MatchingAsync(cluster, (ResourceType.User, user.Text))).Where(RoleEntries.IsMembership)];
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            return new AccessAnswer(true, "the cluster has no authorizer, and everybody may do everything", []);
        }

        bool Allows(IEnumerable<AclEntry> some)
        {
            var authorizer = new AclAuthorizer([], allowsWithoutAcls: false);
            authorizer.Change([], [.. some.Concat(memberships).Select(AclText.ToAcl)]);
            authorizer.CompleteLoad();
            return new Access(user, "", authorizer).Allows(operation, resource.Type, resource.Name);
        }

        // Alone, an entry shows whether it has anything to do with the question. Its address does not matter for that.
        bool Decides(AclEntry entry)
        {
            AclEntry anywhere = entry with { Host = Acl.Wildcard };
            if (anywhere.Permission == AclPermission.Allow)
                return Allows([anywhere]);
            // A denial counts if it takes away what the user would have otherwise. One for another principal does not.
            AclEntry everything = anywhere with { Permission = AclPermission.Allow, Operation = AclOperation.All };
            return Allows([everything]) && !Allows([anywhere, everything]);
        }

        AclEntry[] deciding = [.. entries.Where(Decides)];
        // Without an address, entries for some addresses only do not count.
        bool isAllowed = Allows(deciding);
        bool isExempt = decision is { IsAllowed: true, IsExact: true } && !isAllowed && !IsAllowedSomewhere(deciding);
        return isExempt
            ? new AccessAnswer(true, "the user is in super.users, or allow.everyone.if.no.acl.found opens the resource", deciding)
            : new AccessAnswer(isAllowed, ReasonOf(isAllowed, deciding, decision.IsExact), deciding);
    }

    private static bool IsAllowedSomewhere(AclEntry[] deciding) =>
        deciding.Any(static entry => entry.Permission == AclPermission.Allow)
        && !deciding.Any(static entry => entry is { Permission: AclPermission.Deny, Host: Acl.Wildcard });

    private static string ReasonOf(bool isAllowed, AclEntry[] deciding, bool isExact)
    {
        if (isAllowed)
            return deciding.Any(static entry => entry.Permission == AclPermission.Deny)
                ? "a permission allows it, except from some addresses"
                : "a permission allows it, and none denies it";
        return deciding.Any(static entry => entry is { Permission: AclPermission.Deny, Host: Acl.Wildcard }) ? "a permission denies it"
            : IsAllowedSomewhere(deciding) ? "it is allowed from some addresses only"
            : isExact ? "no permission allows it"
            : "no permission allows it. Users in super.users of the nodes may do it nevertheless, and everybody if allow.everyone.if.no.acl.found is set and the resource has no permissions";
    }

    private static Task<IReadOnlyList<AclEntry>> MatchingAsync(IClusterAccess cluster, (ResourceType Type, string Name) resource) =>
        cluster.Admin.Acls.DescribeAsync(
            new AclFilter
            {
                ResourceType = resource.Type,
                ResourceName = resource.Name,
                Pattern = PatternType.Match,
            },
            cluster.Cancellation
        );
}

using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Permissions;

/// <summary>
/// Represents what a cluster keeps under the name of a user whose credentials are deleted: permissions, roles and quotas. The next user of
/// that name would get them.
/// </summary>
/// <param name="User">The name of the user.</param>
/// <param name="Permissions">The access control entries, with the memberships in roles.</param>
/// <param name="Quotas">The quotas.</param>
internal sealed record UserRemnants(string User, IReadOnlyList<AclEntry> Permissions, IReadOnlyList<ClientQuota> Quotas)
{
    /// <summary>Gets whether nothing is left.</summary>
    public bool IsEmpty => Permissions.Count == 0 && Quotas.Count == 0;

    /// <summary>Finds what is left of a user.</summary>
    /// <exception cref="KafkaException">The caller may not see ACLs or quotas.</exception>
    public static async Task<UserRemnants> FindAsync(IClusterAccess cluster, string user) =>
        // User:* stands for everybody in permissions.
        user == "*"
            ? new UserRemnants(user, [], [])
            : new UserRemnants(
                user,
                await PermissionsAsync(cluster, user),
                [
                    .. (await cluster.Admin.Quotas.ListAsync(QuotaEntityType.User, cluster.Cancellation)).Where(quota =>
                        quota.Entity.Any(part => part.Type == QuotaEntityType.User && part.Name == user)
                    ),
                ]
            );

    /// <summary>Finds what is left of a user, and checks that the caller may delete its quotas.</summary>
    /// <exception cref="KafkaException">The caller lacks a permission.</exception>
    public static async Task<UserRemnants> FindToDeleteAsync(IClusterAccess cluster, string user)
    {
        UserRemnants found = await FindAsync(cluster, user);
        if (found.Quotas is [var first, ..])
            await DeleteAsync(cluster, first, validateOnly: true);
        return found;
    }

    /// <summary>Returns the ACLs of a user, with its memberships in roles; none in a cluster without an authorizer.</summary>
    /// <exception cref="KafkaException">The caller may not see ACLs.</exception>
    public static async Task<IReadOnlyList<AclEntry>> PermissionsAsync(IClusterAccess cluster, string user)
    {
        string principal = $"{Principal.User}:{user}";
        var roles = new AclFilter
        {
            ResourceType = ResourceType.User,
            ResourceName = principal,
            Pattern = PatternType.Literal,
        };
        try
        {
            return
            [
                .. await cluster.Admin.Acls.DescribeAsync(new AclFilter { Principal = principal }, cluster.Cancellation),
                .. (await cluster.Admin.Acls.DescribeAsync(roles, cluster.Cancellation)).Where(RoleEntries.IsMembership),
            ];
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            return [];
        }
    }

    /// <summary>Deletes everything.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="isDryRun">Whether nothing is deleted in fact.</param>
    /// <param name="deleted">Called with what was deleted, one by one.</param>
    public async Task DeleteAsync(IClusterAccess cluster, bool isDryRun, Action<string> deleted)
    {
        foreach (AclEntry entry in Permissions)
        {
            if (!isDryRun)
                await cluster.Admin.Acls.DeleteAsync(AclText.Exactly(entry), cluster.Cancellation);
            deleted(AclText.Of(entry));
        }

        foreach (ClientQuota quota in Quotas)
        {
            if (!isDryRun)
                await DeleteAsync(cluster, quota, validateOnly: false);
            deleted($"{string.Join(", ", quota.Values.Keys)} of {QuotaText.Of(quota.Entity)}");
        }
    }

    private static Task DeleteAsync(IClusterAccess cluster, ClientQuota quota, bool validateOnly) =>
        cluster.Admin.Quotas.AlterAsync(
            quota.Entity,
            quota.Values.Keys.ToDictionary(static key => key, static _ => (double?)null),
            validateOnly,
            cluster.Cancellation
        );
}

using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Client.Admin;

/// <summary>
/// Reads the ids that tell a credential or an ACL from one that was created again (docs/design/services.md#consent). Apache Kafka and
/// earlier releases return none.
/// </summary>
internal sealed class AccessIds(AdminRequests requests)
{
    /// <summary>Returns the ids of all SCRAM credentials. Setting a password changes the id.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public async Task<ILookup<(string User, string? Mechanism), string>> OfCredentialsAsync(CancellationToken cancellation)
    {
        DescribeUserScramCredentialsResponse response = await requests.AnyAsync(
            "users",
            ApiKey.DescribeUserScramCredentials,
            static _ => new DescribeUserScramCredentialsRequest { Users = null, IncludeIds = true },
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        if (response.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)response.ErrorCode, "users", response.ErrorMessage);
        return LookupOf(
            from user in response.Results
            from info in user.CredentialInfos
            select ((user.User, ScramMechanism.Find(info.Mechanism)?.Name), info.Id)
        );
    }

    /// <summary>Returns the ids of all ACLs.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public async Task<ILookup<AclEntry, string>> OfAclsAsync(CancellationToken cancellation)
    {
        const string Subject = "access control entries";
        DescribeAclsResponse response = await requests.AnyAsync(
            Subject,
            ApiKey.DescribeAcls,
            static _ => new DescribeAclsRequest
            {
                ResourceTypeFilter = (sbyte)ResourceType.Any,
                ResourceNameFilter = null,
                PatternTypeFilter = (sbyte)PatternType.Any,
                PrincipalFilter = null,
                HostFilter = null,
                Operation = (sbyte)AclOperation.Any,
                PermissionType = (sbyte)AclPermission.Any,
                IncludeIds = true,
            },
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        if (response.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)response.ErrorCode, Subject, response.ErrorMessage);
        return LookupOf(
            from resource in response.Resources
            from acl in resource.Acls
            let entry = new AclEntry((ResourceType)resource.ResourceType, resource.ResourceName, acl.Principal, (AclOperation)acl.Operation)
            {
                Pattern = (PatternType)resource.PatternType,
                Host = acl.Host,
                Permission = (AclPermission)acl.PermissionType,
            }
            select (entry, acl.Id)
        );
    }

    private static ILookup<T, string> LookupOf<T>(IEnumerable<(T Key, byte[]? Id)> items) =>
        items
            .Where(static item => item.Id is not null)
            .ToLookup(static item => item.Key, static item => Convert.ToHexStringLower(item.Id!));
}

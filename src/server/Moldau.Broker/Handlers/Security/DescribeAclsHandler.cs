using System.Text;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Handlers;

/// <summary>DescribeAcls (key 29, v1-3): returns the access control entries that match a filter, by resource (KIP-140, KIP-290).</summary>
/// <remarks>
/// With Moldau's tagged field, the filter is a question to the authorizer, and the response has its decision instead
/// (docs/design/services.md#permissions).
/// Errors: SECURITY_DISABLED (no authorizer), INVALID_REQUEST (an unknown element in the filter), CLUSTER_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class DescribeAclsHandler(MetadataCache metadata, AclAuthorizer? authorizer)
    : ApiHandler<DescribeAclsRequest, DescribeAclsResponse>(ApiKey.DescribeAcls, 1, 3, ListenerKind.Both)
{
    protected internal override ValueTask HandleAsync(Context context)
    {
        DescribeAclsRequest request = context.Request;
        DescribeAclsResponse response = context.Response;
        var filter = AclFilter.Of(request);
        response.ErrorMessage = null;
        if (authorizer is null)
            (response.ErrorCode, response.ErrorMessage) = ((short)ErrorCode.SecurityDisabled, "No Authorizer is configured on the broker");
        else if (!filter.IsValid)
            (response.ErrorCode, response.ErrorMessage) = ((short)ErrorCode.InvalidRequest, "The filter has an unknown element.");
        else if (request.IsQuestion)
            Decide(authorizer, filter, response);
        else
            Describe(filter, response);
        if (request.IncludeIds)
            AddIds(response);
        return ValueTask.CompletedTask;
    }

    private static void Decide(AclAuthorizer authorizer, AclFilter question, DescribeAclsResponse response)
    {
        if (
            question is not { Principal: { } principal, ResourceName: { } name, ResourceType: not ResourceType.Any }
            || question.Operation == AclOperation.Any
            || !principal.Contains(':')
        )
            (response.ErrorCode, response.ErrorMessage) = (
                (short)ErrorCode.InvalidRequest,
                "A question needs a principal with its type, an operation and a resource."
            );
        else if (!authorizer.IsReady)
            (response.ErrorCode, response.ErrorMessage) = ((short)ErrorCode.RequestTimedOut, "The node has not read all ACLs yet.");
        else
            response.IsAllowed = authorizer.WouldAllow(Principal.Parse(principal), question.Operation, question.ResourceType, name);
    }

    private void Describe(AclFilter filter, DescribeAclsResponse response)
    {
        foreach (
            var resource in metadata
                .Image.Acls.Entries.Values.Where(filter.Matches)
                .GroupBy(static acl => (acl.ResourceType, acl.ResourceName, acl.PatternType))
        )
        {
            DescribeAclsResponse.DescribeAclsResource entry = response.Resources.Add();
            entry.ResourceType = (sbyte)resource.Key.ResourceType;
            entry.ResourceName = resource.Key.ResourceName;
            entry.PatternType = (sbyte)resource.Key.PatternType;
            foreach (Acl acl in resource)
            {
                DescribeAclsResponse.AclDescription description = entry.Acls.Add();
                (description.Principal, description.Host) = (acl.Principal, acl.Host);
                (description.Operation, description.PermissionType) = ((sbyte)acl.Operation, (sbyte)acl.Permission);
            }
        }
    }

    private void AddIds(DescribeAclsResponse response)
    {
        ILookup<Acl, Uuid> ids = metadata.Image.Acls.Entries.ToLookup(static each => each.Value, static each => each.Key);
        foreach (DescribeAclsResponse.DescribeAclsResource resource in response.Resources)
        {
            (var type, var pattern) = ((ResourceType)resource.ResourceType, (PatternType)resource.PatternType);
            foreach (DescribeAclsResponse.AclDescription each in resource.Acls)
            {
                (var operation, var permission) = ((AclOperation)each.Operation, (AclPermission)each.PermissionType);
                var acl = new Acl(type, resource.ResourceName, pattern, each.Principal, each.Host, operation, permission);
                each.Id = Encoding.ASCII.GetBytes(string.Join(',', ids[acl]));
            }
        }
    }
}

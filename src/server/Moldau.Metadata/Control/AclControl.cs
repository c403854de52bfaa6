using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Authorization;

namespace Moldau.Metadata.Control;

/// <summary>Handles the creation and deletion of access control entries (KIP-140).</summary>
internal sealed class AclControl(ControllerOptions options, ControllerState state)
{
    private static readonly ApiError Disabled = new(ErrorCode.SecurityDisabled, "No Authorizer is configured.");

    /// <summary>Handles CreateAcls (key 30). Each entry succeeds or fails on its own. One that exists is not written again.</summary>
    /// <remarks>
    /// Errors by entry: SECURITY_DISABLED, INVALID_REQUEST, UNSUPPORTED_VERSION (an address range below metadata.version 4.4-IV1).
    /// </remarks>
    internal ControllerResult<CreateAclsResponse> Create(CreateAclsRequest request)
    {
        var records = new List<MetadataRecord>();
        var response = new CreateAclsResponse();
        var created = new HashSet<Acl>();
        foreach (CreateAclsRequest.AclCreation asked in request.Creations)
        {
            var acl = Acl.Of(asked);
            ApiError error = options.HasAuthorizer ? AclChecks.Check(acl, state.MetadataVersion) : Disabled;
            response.Results.Add(new CreateAclsResponse.AclCreationResult { ErrorCode = (short)error.Code, ErrorMessage = error.Message });
            if (!error.IsFailure && !state.Image.Acls.Known.Contains(acl) && created.Add(acl))
                records.Add(Record(asked));
        }

        return new ControllerResult<CreateAclsResponse>(records, response, true);
    }

    /// <summary>Handles DeleteAcls (key 31), which deletes the entries that match filters, and returns them.</summary>
    /// <remarks>
    /// Errors by filter: SECURITY_DISABLED, INVALID_REQUEST, also for all filters of a request that would delete too many entries.
    /// </remarks>
    internal ControllerResult<DeleteAclsResponse> Delete(DeleteAclsRequest request)
    {
        var deleted = new SortedSet<Uuid>();
        var search = new AclSearch(state.Image.Acls);
        var response = new DeleteAclsResponse();
        foreach (DeleteAclsRequest.DeleteAclsFilter asked in request.Filters)
        {
            var filter = AclFilter.Of(asked);
            ApiError error =
                !options.HasAuthorizer ? Disabled
                : filter.IsValid ? ApiError.None
                : new ApiError(ErrorCode.InvalidRequest, "The filter has an unknown element.");
            var result = new DeleteAclsResponse.DeleteAclsFilterResult { ErrorCode = (short)error.Code, ErrorMessage = error.Message };
            response.FilterResults.Add(result);
            if (error.IsFailure)
                continue;
            foreach ((Uuid id, Acl acl) in search.Find(filter))
            {
                deleted.Add(id);
                if (deleted.Count > Limits.RecordsPerOperation)
                    return ControllerResult<DeleteAclsResponse>.Of(TooMany(request));
                result.MatchingAcls.Add(Describe(acl));
            }
        }

        return new ControllerResult<DeleteAclsResponse>(
            [.. deleted.Select(static id => new MetadataRecord(new RemoveAccessControlEntryRecord { Id = id }, 0))],
            response,
            true
        );
    }

    private MetadataRecord Record(CreateAclsRequest.AclCreation asked)
    {
        Uuid id;
        do id = options.Random.NewId();
        while (state.Image.Acls.Entries.ContainsKey(id));
        var record = new AccessControlEntryRecord
        {
            Id = id,
            ResourceType = asked.ResourceType,
            ResourceName = asked.ResourceName,
            PatternType = asked.ResourcePatternType,
            Principal = asked.Principal,
            Host = asked.Host,
            Operation = asked.Operation,
            PermissionType = asked.PermissionType,
        };
        return new MetadataRecord(record, 0);
    }

    // As in Kafka, nothing is deleted then: a part could be mistaken for everything.
    private static DeleteAclsResponse TooMany(DeleteAclsRequest request) =>
        new()
        {
            FilterResults =
            [
                .. request.Filters.Select(static _ => new DeleteAclsResponse.DeleteAclsFilterResult
                {
                    ErrorCode = (short)ErrorCode.InvalidRequest,
                    ErrorMessage = $"One request cannot delete more than {Limits.RecordsPerOperation} entries; use narrower filters.",
                }),
            ],
        };

    private static DeleteAclsResponse.DeleteAclsMatchingAcl Describe(Acl acl) =>
        new()
        {
            ErrorMessage = null,
            ResourceType = (sbyte)acl.ResourceType,
            ResourceName = acl.ResourceName,
            PatternType = (sbyte)acl.PatternType,
            Principal = acl.Principal,
            Host = acl.Host,
            Operation = (sbyte)acl.Operation,
            PermissionType = (sbyte)acl.Permission,
        };
}

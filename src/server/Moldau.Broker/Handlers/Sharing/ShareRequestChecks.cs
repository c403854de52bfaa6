using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Checks the group and the member that requests of share groups name.</summary>
internal static class ShareRequestChecks
{
    /// <summary>Maximum length of a member id.</summary>
    private const int MemberIdLength = 36;

    /// <summary>
    /// Returns UNSUPPORTED_VERSION if the cluster has no share groups, INVALID_REQUEST without a group or member, or
    /// GROUP_AUTHORIZATION_FAILED.
    /// </summary>
    public static ApiError CheckMember(this RequestContext context, MetadataCache metadata, string? groupId, string? memberId) =>
        metadata.Image.Features.Level(FeatureCatalog.ShareVersion) == 0
            ? new ApiError(ErrorCode.UnsupportedVersion, "Share groups are disabled: the feature share.version has level 0.")
        : groupId is null ? new ApiError(ErrorCode.InvalidRequest, "GroupId is missing.")
        : context.Check(ResourceType.Group, groupId) is not ErrorCode.None and var refusal
            ? ApiError.Refused(refusal, context.Handler.Key, groupId)
        : memberId is { Length: > 0 and <= MemberIdLength } ? ApiError.None
        : new ApiError(ErrorCode.InvalidRequest, $"MemberId must have 1 to {MemberIdLength} characters.");

    public static ErrorCode CheckShareGroup(this RequestContext context, MetadataCache metadata, string groupId) =>
        metadata.Image.Features.Level(FeatureCatalog.ShareVersion) == 0 ? ErrorCode.UnsupportedVersion
        : groupId.Length == 0 ? ErrorCode.InvalidGroupId
        : context.Check(ResourceType.Group, groupId);
}

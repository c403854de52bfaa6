using System.Buffers;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Metadata.Control;

/// <summary>Checks access control entries that are to be created.</summary>
internal static class AclChecks
{
    /// <summary>Returns the reason why an entry cannot be created, or no error.</summary>
    internal static ApiError Check(Acl acl, MetadataVersion version)
    {
        if (!Enum.IsDefined(acl.ResourceType) || acl.ResourceType == ResourceType.Any)
            return Invalid($"Invalid resource type {acl.ResourceType}.");
        if (acl.PatternType is not (PatternType.Literal or PatternType.Prefixed))
            return Invalid($"Invalid pattern type {acl.PatternType}.");
        if (!Enum.IsDefined(acl.Operation) || acl.Operation == AclOperation.Any)
            return Invalid($"Invalid operation {acl.Operation}.");
        if (acl.Permission is not (AclPermission.Allow or AclPermission.Deny))
            return Invalid($"Invalid permission type {acl.Permission}.");
        if (acl.ResourceName.Length == 0)
            return Invalid("The name of the resource is empty.");
        if (acl.ResourceType == ResourceType.Cluster && acl.ResourceName != Access.ClusterName)
            return Invalid($"The only valid name for the CLUSTER resource is {Access.ClusterName}.");
        if (!acl.Principal.Contains(':'))
            return Invalid($"The principal {acl.Principal} has no type; it is written User:name.");
        return CheckHost(acl, version);
    }

    private static readonly SearchValues<char> InRanges = SearchValues.Create("0123456789abcdefABCDEF:./");

    private static ApiError CheckHost(Acl acl, MetadataVersion version)
    {
        if (acl.Host.Length == 0)
            return Invalid("The host is empty; * stands for every host.");
        if (!acl.Host.Contains('/'))
            return ApiError.None;
        if (!version.SupportsAddressRanges)
            return new ApiError(ErrorCode.UnsupportedVersion, "Ranges of addresses need metadata.version 4.4-IV1 or later.");
        // The framework ignores other characters, such as a NUL at the end. For Apache Kafka the entry would never apply.
        bool isPlain = acl.Host.AsSpan().IndexOfAnyExcept(InRanges) < 0;
        return acl.HasRange && isPlain
            ? ApiError.None
            : Invalid($"The host {acl.Host} is no valid range of addresses, such as 10.0.0.0/8.");
    }

    private static ApiError Invalid(string reason) => new(ErrorCode.InvalidRequest, reason);
}

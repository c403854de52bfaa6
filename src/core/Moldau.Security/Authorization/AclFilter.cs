using Moldau.Protocol.Messages;

namespace Moldau.Security.Authorization;

/// <summary>Selects access control entries. Null matches every name, principal or host.</summary>
public sealed record AclFilter(
    ResourceType ResourceType,
    string? ResourceName,
    PatternType PatternType,
    string? Principal,
    string? Host,
    AclOperation Operation,
    AclPermission Permission
)
{
    /// <summary>Gets whether all codes are known.</summary>
    public bool IsValid =>
        Enum.IsDefined(ResourceType) && Enum.IsDefined(PatternType) && Enum.IsDefined(Operation) && Enum.IsDefined(Permission);

    /// <summary>Returns the filter of a request, whose codes may be unknown.</summary>
    public static AclFilter Of(IAclFilterFields fields) =>
        new(
            (ResourceType)fields.ResourceTypeFilter,
            fields.ResourceNameFilter,
            (PatternType)fields.PatternTypeFilter,
            fields.PrincipalFilter,
            fields.HostFilter,
            (AclOperation)fields.Operation,
            (AclPermission)fields.PermissionType
        );

    /// <summary>Returns whether an entry is selected.</summary>
    public bool Matches(Acl acl) =>
        (ResourceType == ResourceType.Any || ResourceType == acl.ResourceType)
        && MatchesPattern(acl)
        && (Principal is null || Principal == acl.Principal)
        && (Host is null || Host == acl.Host)
        && (Operation == AclOperation.Any || Operation == acl.Operation)
        && (Permission == AclPermission.Any || Permission == acl.Permission);

    private bool MatchesPattern(Acl acl) =>
        PatternType switch
        {
            PatternType.Any => ResourceName is null || ResourceName == acl.ResourceName,
            PatternType.Match => ResourceName is null || ResourceName == acl.ResourceName || AppliesTo(ResourceName, acl),
            _ => PatternType == acl.PatternType && (ResourceName is null || ResourceName == acl.ResourceName),
        };

    private static bool AppliesTo(string name, Acl acl) =>
        acl.PatternType == PatternType.Prefixed
            ? name.StartsWith(acl.ResourceName, StringComparison.Ordinal)
            : acl.ResourceName == Acl.Wildcard;
}

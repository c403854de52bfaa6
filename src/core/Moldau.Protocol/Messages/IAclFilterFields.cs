namespace Moldau.Protocol.Messages;

/// <summary>Defines the fields of an ACL filter, which DescribeAcls and DeleteAcls have in common.</summary>
public interface IAclFilterFields
{
    sbyte ResourceTypeFilter { get; set; }

    string? ResourceNameFilter { get; set; }

    sbyte PatternTypeFilter { get; set; }

    string? PrincipalFilter { get; set; }

    string? HostFilter { get; set; }

    sbyte Operation { get; set; }

    sbyte PermissionType { get; set; }
}

public sealed partial class DescribeAclsRequest : IAclFilterFields;

public sealed partial class DeleteAclsRequest
{
    public sealed partial class DeleteAclsFilter : IAclFilterFields;
}

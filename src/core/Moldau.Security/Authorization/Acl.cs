using Moldau.Protocol.Messages;

namespace Moldau.Security.Authorization;

/// <summary>Represents an access control entry: it allows or denies a principal an operation on some resources.</summary>
/// <param name="ResourceType">The type of the resources.</param>
/// <param name="ResourceName">The name of the resource, <c>*</c> for all, or a prefix of names.</param>
/// <param name="PatternType">Whether the name is a prefix.</param>
/// <param name="Principal">The principal in the form <c>User:alice</c>; <c>User:*</c> stands for every user.</param>
/// <param name="Host">The address of the caller, a range in CIDR notation (KIP-1276), or <c>*</c> for all.</param>
/// <param name="Operation">The operation, or <see cref="AclOperation.All"/>.</param>
/// <param name="Permission">Whether the operation is allowed or denied.</param>
public sealed record Acl(
    ResourceType ResourceType,
    string ResourceName,
    PatternType PatternType,
    string Principal,
    string Host,
    AclOperation Operation,
    AclPermission Permission
)
{
    /// <summary>The name of all resources, all users and all hosts.</summary>
    public const string Wildcard = "*";

    // Null for a host that is only compared as text.
    private readonly AddressRange? range = RangeOf(Host);

    /// <summary>Gets the address of the caller, a range of addresses, or <c>*</c> for all.</summary>
    public string Host
    {
        get;
        init => (field, range) = (value, RangeOf(value));
    } = Host;

    /// <summary>Gets whether the host is a valid range of addresses.</summary>
    public bool HasRange => range is not null;

    /// <summary>Returns the entry that a CreateAcls request asks for, without validating it.</summary>
    public static Acl Of(CreateAclsRequest.AclCreation creation) =>
        new(
            (ResourceType)creation.ResourceType,
            creation.ResourceName,
            (PatternType)creation.ResourcePatternType,
            creation.Principal,
            creation.Host,
            (AclOperation)creation.Operation,
            (AclPermission)creation.PermissionType
        );

    /// <summary>
    /// Returns whether the entry applies to an operation of a caller whom its principal includes, on a resource that its name includes.
    /// </summary>
    internal bool Covers(Access caller, AclOperation operation) => Includes(operation) && IncludesHostOf(caller);

    /// <summary>Returns whether the entry applies to calls from the address of a caller.</summary>
    internal bool IncludesHostOf(Access caller) =>
        Host == Wildcard || Host == caller.Host || (range is not null && caller.Address is { } address && range.Contains(address));

    private static AddressRange? RangeOf(string host) => host == Wildcard ? null : AddressRange.Parse(host);

    // What allows to use a resource also allows to see it. What denies the use does not.
    private bool Includes(AclOperation operation) =>
        Operation == AclOperation.All
        || Operation == operation
        || (
            Permission == AclPermission.Allow
            && operation switch
            {
                AclOperation.Describe => Operation is AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter,
                AclOperation.DescribeConfigs => Operation == AclOperation.AlterConfigs,
                _ => false,
            }
        );
}

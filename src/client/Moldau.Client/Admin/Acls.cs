using Moldau.Security;

namespace Moldau.Client.Admin;

/// <summary>Represents an access control entry.</summary>
/// <param name="ResourceType">The type of the resources.</param>
/// <param name="ResourceName">The name of the resource, <c>*</c> for all, or a prefix of names.</param>
/// <param name="Principal">The user in the form <c>User:alice</c>; <c>User:*</c> stands for every user.</param>
/// <param name="Operation">The operation.</param>
public sealed record AclEntry(ResourceType ResourceType, string ResourceName, string Principal, AclOperation Operation)
{
    /// <summary>The name of the cluster as a resource.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>Gets whether <see cref="ResourceName"/> is a prefix.</summary>
    public PatternType Pattern { get; init; } = PatternType.Literal;

    /// <summary>Gets the address from which the user connects, a range such as <c>10.0.0.0/8</c>, or <c>*</c> for all.</summary>
    public string Host { get; init; } = "*";

    /// <summary>Gets whether the operation is allowed or denied.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Allow;
}

/// <summary>Selects access control entries. By default it matches all of them.</summary>
public sealed record AclFilter
{
    /// <summary>Gets the type of the resource.</summary>
    public ResourceType ResourceType { get; init; } = ResourceType.Any;

    /// <summary>Gets the name of the resource; null for every name.</summary>
    public string? ResourceName { get; init; }

    /// <summary>Gets the kind of names to match.</summary>
    public PatternType Pattern { get; init; } = PatternType.Any;

    /// <summary>Gets the user; null for every user.</summary>
    public string? Principal { get; init; }

    /// <summary>Gets the host as it is written in the entry; null for every host.</summary>
    public string? Host { get; init; }

    /// <summary>Gets the operation.</summary>
    public AclOperation Operation { get; init; } = AclOperation.Any;

    /// <summary>Gets the permission.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Any;
}

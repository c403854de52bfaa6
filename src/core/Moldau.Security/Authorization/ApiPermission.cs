using Moldau.Protocol;

namespace Moldau.Security.Authorization;

/// <summary>Represents what requests of an API need on the resources of one type.</summary>
/// <param name="Api">The API.</param>
/// <param name="Resource">The type of the resource.</param>
/// <param name="Operation">The operation that the caller must be allowed.</param>
public sealed record ApiPermission(ApiKey Api, ResourceType Resource, AclOperation Operation)
{
    /// <summary>Gets the operation on the cluster that is sufficient instead; null if there is none.</summary>
    public AclOperation? OrOnCluster { get; init; }

    /// <summary>Gets the operation on any topic that is sufficient instead; null if there is none.</summary>
    public AclOperation? OrOnAnyTopic { get; init; }

    /// <summary>
    /// Gets whether a request without the permission is refused as a whole. Otherwise the handler asks for each resource, or under some
    /// conditions only.
    /// </summary>
    public bool IsForRequest { get; init; }
}

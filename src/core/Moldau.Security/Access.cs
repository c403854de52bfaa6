using System.Net;
using Moldau.Protocol;
using Moldau.Security.Authorization;

namespace Moldau.Security;

/// <summary>
/// Represents what one caller may do. Immutable: a connection has one instance, which its requests carry to the handlers and to the
/// controller.
/// </summary>
/// <param name="Principal">The identity of the caller.</param>
/// <param name="Host">The address of the caller.</param>
/// <param name="Authorizer">The authorizer that decides.</param>
public sealed record Access(Principal Principal, string Host, IAuthorizer Authorizer)
{
    /// <summary>The resource name of the cluster.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>
    /// Gets the <c>client.id</c> of a request that goes to the controller, whose quotas may depend on it. It grants nothing.
    /// </summary>
    public string ClientId { get; init; } = "";

    /// <summary>Gets the access of the node itself: everything is allowed.</summary>
    public static Access Unrestricted { get; } = new(Principal.Anonymous, "", AllowAll.Instance);

    /// <summary>Gets the access of a caller that is not authenticated: nothing is allowed.</summary>
    public static Access None { get; } = new(Principal.Anonymous, "", DenyAll.Instance);

    /// <summary>Gets whether the caller has logged in with a delegation token, which does not allow it to create or renew tokens.</summary>
    public bool IsByToken { get; init; }

    /// <summary>
    /// Gets whether the caller is a registered node of the cluster, or one of its built-in services
    /// (docs/design/services.md#node-identity). It needs no access control entries and has no quotas. <see cref="Principal"/> is the user
    /// that the node has authenticated as.
    /// </summary>
    public bool IsNode { get; init; }

    /// <summary>Gets the parsed <see cref="Host"/>, which is compared with ranges; null if it is no IP address.</summary>
    internal IPAddress? Address { get; } = IPAddress.TryParse(Host, out IPAddress? address) ? address : null;

    /// <summary>Gets whether the decisions are left out of the audit log, because they only select what the caller sees.</summary>
    public bool IsQuiet { get; init; }

    /// <summary>Gets a further field for the audit log, where the resource does not tell what the caller does; null for none.</summary>
    public (string Field, string Value)? AuditDetail { get; init; }

    /// <summary>Gets whether an authorizer has to be asked. Most nodes have none, and must not pay for one.</summary>
    public bool IsRestricted => !ReferenceEquals(Authorizer, AllowAll.Instance);

    /// <summary>Returns whether the caller may do an operation on a resource.</summary>
    public bool Allows(AclOperation operation, ResourceType type, string name) => Authorizer.IsAllowed(this, operation, type, name);

    /// <summary>Returns whether the caller may do an operation on the cluster.</summary>
    public bool AllowsOnCluster(AclOperation operation) => Allows(operation, ResourceType.Cluster, ClusterName);

    /// <summary>Returns whether there can be a resource of a type on which the caller may do an operation.</summary>
    public bool AllowsOnAny(AclOperation operation, ResourceType type) => Authorizer.IsAllowedOnAny(this, operation, type);

    /// <summary>
    /// Returns NONE if the caller may use a resource in requests of an API (<see cref="PermissionTable"/>), and the error to answer
    /// otherwise.
    /// </summary>
    public ErrorCode Check(ApiKey api, ResourceType type, string name)
    {
        if (!IsRestricted)
            return ErrorCode.None;
        ApiPermission needed = PermissionTable.Find(api, type)
            ?? throw new InvariantViolationException($"{api} needs no permission on a {type}");
        return AllowsInstead(needed, type, name) || Allows(needed.Operation, type, name) ? ErrorCode.None : RefusalOf(type);
    }

    /// <summary>
    /// Returns whether the caller may use all resources of a type in requests of an API, because of a permission on the cluster.
    /// </summary>
    public bool AllowsAll(ApiKey api, ResourceType type) =>
        !IsRestricted || (PermissionTable.Find(api, type) is { } needed && AllowsInstead(needed, ResourceType.Cluster, ClusterName));

    /// <summary>
    /// Returns NONE if the caller may send requests of an API at all, and the error to answer otherwise. Most APIs are checked for single
    /// topics or groups only.
    /// </summary>
    public ErrorCode CheckRequest(ApiKey api)
    {
        if (!IsRestricted || PermissionTable.OfRequest(api) is not { } needed)
            return ErrorCode.None;
        return AllowsInstead(needed, ResourceType.Cluster, ClusterName) || AllowsOnCluster(needed.Operation)
            ? ErrorCode.None
            : RefusalOf(ResourceType.Cluster);
    }

    // Asked first. A refusal is not recorded, because the caller may still have the usual permission. A success is recorded with the
    // resource, so that the audit log tells who deleted which topic.
    private bool AllowsInstead(ApiPermission needed, ResourceType type, string name)
    {
        if (needed.OrOnCluster is not { } operation || !(this with { IsQuiet = true }).AllowsOnCluster(operation))
            return false;
        Authorizer.RecordAllowed(this, operation, type, name);
        return true;
    }

    // A controller answers before it knows the access control entries. Kafka's nodes stop when a controller refuses them for good.
    private ErrorCode RefusalOf(ResourceType type) => Authorizer.IsReadyFor(this) ? AccessErrors.Of(type) : ErrorCode.UnknownServerError;
}

namespace Moldau.Security;

/// <summary>
/// Decides which operations are allowed. Called on network threads for every request, so that it must not block. Thread-safe.
/// </summary>
public interface IAuthorizer
{
    /// <summary>
    /// Returns whether the authorizer can decide about a caller. Before it knows its rules it can for super users only, and allows nothing
    /// to others.
    /// </summary>
    bool IsReadyFor(Access caller) => true;

    /// <summary>Returns whether a caller may do an operation on a resource.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="type">The type of the resource.</param>
    /// <param name="name">The name of the resource.</param>
    bool IsAllowed(Access caller, AclOperation operation, ResourceType type, string name);

    /// <summary>
    /// Records in the audit log, if there is one, that a caller was allowed an operation on a resource. For decisions that were made
    /// quietly (<see cref="Access.IsQuiet"/>).
    /// </summary>
    void RecordAllowed(Access caller, AclOperation operation, ResourceType type, string name) { }

    /// <summary>Returns whether there can be a resource of a type on which a caller may do an operation.</summary>
    bool IsAllowedOnAny(Access caller, AclOperation operation, ResourceType type) => IsAllowed(caller, operation, type, "*");
}

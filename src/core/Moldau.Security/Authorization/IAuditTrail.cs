namespace Moldau.Security.Authorization;

/// <summary>Records the decisions of an authorizer. Called on network threads: must not block. Thread-safe.</summary>
public interface IAuditTrail
{
    /// <summary>Records whether a caller was allowed an operation on a resource.</summary>
    void Record(Access caller, AclOperation operation, ResourceType type, string name, bool isAllowed);
}

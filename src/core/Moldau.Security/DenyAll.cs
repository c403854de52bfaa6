namespace Moldau.Security;

/// <summary>Denies everything: the authorizer of callers that are not authenticated.</summary>
public sealed class DenyAll : IAuthorizer
{
    /// <summary>Gets the only instance.</summary>
    public static DenyAll Instance { get; } = new();

    private DenyAll() { }

    /// <inheritdoc/>
    public bool IsAllowed(Access caller, AclOperation operation, ResourceType type, string name) => false;
}

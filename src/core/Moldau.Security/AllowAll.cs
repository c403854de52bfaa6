namespace Moldau.Security;

/// <summary>Allows everything: the authorizer of a node that has none configured.</summary>
public sealed class AllowAll : IAuthorizer
{
    /// <summary>Gets the only instance.</summary>
    public static AllowAll Instance { get; } = new();

    private AllowAll() { }

    /// <inheritdoc/>
    public bool IsAllowed(Access caller, AclOperation operation, ResourceType type, string name) => true;
}

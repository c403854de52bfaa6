namespace Moldau.Security;

/// <summary>Whether an access control entry allows or denies, with Kafka's codes.</summary>
public enum AclPermission : sbyte
{
    /// <summary>Matches both in filters.</summary>
    Any = 1,

    /// <summary>Denies the operation, whatever other entries allow.</summary>
    Deny = 2,

    /// <summary>Allows the operation.</summary>
    Allow = 3,
}

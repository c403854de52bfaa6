using Moldau.Security;

namespace Moldau.Client.Admin;

/// <summary>Recognizes the access control entries that stand for roles (docs/design/services.md#roles).</summary>
internal static class RoleEntries
{
    /// <summary>The beginning of a role's principal.</summary>
    public const string Prefix = "Role:";

    /// <summary>Returns whether an entry makes users members of a role.</summary>
    public static bool IsMembership(AclEntry entry) =>
        entry is { ResourceType: ResourceType.User, Operation: AclOperation.All, Permission: AclPermission.Allow }
        && entry.Principal.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the entry that makes a user a member of a role. <c>team-*</c> stands for all users with that prefix.</summary>
    public static AclEntry Membership(string role, string user)
    {
        (ResourceType type, string name, PatternType pattern) = AclText.ParseResource($"user:{AclText.Principal(user)}");
        return new AclEntry(type, name, Prefix + role, AclOperation.All) { Pattern = pattern };
    }
}

namespace Moldau.Security.Authorization;

/// <summary>Decides whether there can be a resource on which a caller may do an operation (KIP-679).</summary>
internal static class AnyResource
{
    /// <summary>Returns whether one of the entries allows more than the others deny.</summary>
    /// <param name="acls">The entries that apply to the caller and the operation, for resources of one type.</param>
    public static bool IsAllowed(IEnumerable<Acl> acls)
    {
        List<Acl> allowing = [];
        HashSet<string> denied = [],
            deniedPrefixes = [];
        foreach (Acl acl in acls)
        {
            if (acl.Permission == AclPermission.Allow)
                allowing.Add(acl);
            else if (acl.PatternType == PatternType.Prefixed)
                deniedPrefixes.Add(acl.ResourceName);
            else
                denied.Add(acl.ResourceName);
        }

        return !denied.Contains(Acl.Wildcard) && allowing.Exists(acl => IsForAll(acl) || !IsDenied(acl, denied, deniedPrefixes));
    }

    private static bool IsForAll(Acl acl) => acl is { PatternType: PatternType.Literal, ResourceName: Acl.Wildcard };

    private static bool IsDenied(Acl acl, HashSet<string> denied, HashSet<string> deniedPrefixes) =>
        (acl.PatternType == PatternType.Literal && denied.Contains(acl.ResourceName))
        || Enumerable.Range(1, acl.ResourceName.Length).Any(length => deniedPrefixes.Contains(acl.ResourceName[..length]));
}

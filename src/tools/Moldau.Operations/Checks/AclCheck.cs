using Moldau.Client.Admin;
using Moldau.Operations.Permissions;
using Moldau.Security;

namespace Moldau.Operations.Checks;

/// <summary>Warns of the clients that a change of ACLs locks out, and of new ACLs that have no effect.</summary>
internal static class AclCheck
{
    /// <summary>Warns before entries are added.</summary>
    /// <exception cref="UsageException">An entry is invalid.</exception>
    public static async Task BeforeAdditionAsync(ChangeCheck check, IReadOnlyList<AclEntry> entries, bool areLiteral)
    {
        Array.ForEach(AclArguments.Validate(entries, areLiteral), check.Warn);
        await OfEffectAsync(check, entries, deleted: []);
    }

    /// <summary>Warns of the effect of valid entries that are added while others are deleted.</summary>
    public static async Task OfEffectAsync(ChangeCheck check, IReadOnlyList<AclEntry> entries, IReadOnlyList<AclEntry> deleted)
    {
        await WarnOfLostAccessAsync(check, [.. entries.Where(static each => each.Permission == AclPermission.Deny)]);
        await check.RunAsync("whether a deny ACL overrides it", () => WarnOfDeniesAsync(check, entries, deleted));
    }

    /// <summary>Warns before the entries that a function finds are deleted.</summary>
    public static Task BeforeDeletionAsync(ChangeCheck check, Func<Task<IReadOnlyList<AclEntry>>> find) =>
        check.RunAsync(LiveClients.Question, async () =>
            await WarnOfLostAccessAsync(check, [.. (await find()).Where(static each => each.Permission == AclPermission.Allow)])
        );

    // The reports of clients leave out the one that makes the change.
    private static async Task WarnOfLostAccessAsync(ChangeCheck check, AclEntry[] entries)
    {
        await LiveClients.WarnOfAccessAsync(check, entries);
        if (UserCheck.OwnName(check.Cluster) is { } own && entries.Any(entry => LetsAdminister(entry, own)))
            check.Warn($"you are logged in as {own}, who may lose the permission to change ACLs");
    }

    private static bool LetsAdminister(AclEntry entry, string user) =>
        entry is { ResourceType: ResourceType.Cluster, Operation: AclOperation.Alter or AclOperation.All }
        && (entry.Principal == $"{Principal.User}:{user}" || entry.Principal == AclText.Principal("*"));

    private static async Task WarnOfDeniesAsync(ChangeCheck check, IEnumerable<AclEntry> entries, IReadOnlyList<AclEntry> deleted)
    {
        foreach (
            var same in entries
                .Where(static each => each.Permission == AclPermission.Allow)
                .GroupBy(static each => (each.ResourceType, each.ResourceName))
        )
        {
            var filter = new AclFilter
            {
                ResourceType = same.Key.ResourceType,
                ResourceName = same.Key.ResourceName,
                Pattern = PatternType.Match,
            };
            foreach (AclEntry deny in await check.Cluster.Admin.Acls.DescribeAsync(filter, check.Cluster.Cancellation))
            {
                if (deny.Permission == AclPermission.Deny && !deleted.Contains(deny) && same.Any(allow => Overrides(deny, allow)))
                    check.Warn($"this ACL still overrides what is allowed: {AclText.Of(deny)}");
            }
        }
    }

    private static bool Overrides(AclEntry deny, AclEntry allow) =>
        (deny.Principal == allow.Principal || deny.Principal == AclText.Principal("*"))
        && (deny.Operation == allow.Operation || deny.Operation == AclOperation.All || allow.Operation == AclOperation.All)
        && (deny.Host == allow.Host || deny.Host == "*");
}

using Moldau.Client.Admin;
using Moldau.Operations.Checks;
using Moldau.Operations.Permissions;
using Moldau.Security;

namespace Moldau.Web.Actions;

/// <summary>Changes users, what they may do, and how much.</summary>
internal static class UserActions
{
    private const string Result = "users";

    /// <summary>Adds a user, or changes the password of one.</summary>
    public static async Task<string> AddAsync(PageRequest form)
    {
        string password = form.Exact("password");
        if (password.Length == 0)
            throw new PageException(400, "A user needs a password.");
        string name = form.Required("user");
        await form.CheckAsync(async check =>
        {
            if ((await form.Cluster.Admin.ScramUsers.ListAsync(form.Cluster.Cancellation)).Any(each => each.User == name))
                await LiveClients.WarnOfPasswordAsync(check, name);
        });
        await form.Cluster.Admin.ScramUsers.SetAsync(name, password, cancellation: form.Cluster.Cancellation);
        return Result;
    }

    /// <summary>Deletes a user with his permissions and quotas. The next user of this name would get them.</summary>
    public static async Task<string> DeleteAsync(PageRequest form)
    {
        string name = form.Confirmed("user", "the name of the user", "delete it with its ACLs");
        UserRemnants left = await UserRemnants.FindToDeleteAsync(form.Cluster, name);
        await form.CheckAsync(check => LiveClients.WarnOfDeletedUsersAsync(check, [name]));
        foreach (ScramUser user in await form.Cluster.Admin.ScramUsers.ListAsync(form.Cluster.Cancellation))
        {
            if (user.User == name)
                await form.Cluster.Admin.ScramUsers.DeleteAsync(name, user.Mechanism, form.Cluster.Cancellation);
        }

        await left.DeleteAsync(form.Cluster, isDryRun: false, static _ => { });
        return Result;
    }

    public static async Task<string> AddPermissionAsync(PageRequest form)
    {
        AclEntry[] entries = [.. EntriesOf(form)];
        // Checks can be skipped, but an invalid entry is always refused.
        _ = AclArguments.Validate(entries, areLiteral: false);
        await form.CheckAsync(check => AclCheck.BeforeAdditionAsync(check, entries, areLiteral: false));
        await form.Cluster.Admin.Acls.CreateAsync(entries, form.Cluster.Cancellation);
        return Result;
    }

    public static async Task<string> DeletePermissionAsync(PageRequest form)
    {
        AclEntry[] entries = [.. EntriesOf(form)];
        await form.CheckAsync(check => AclCheck.BeforeDeletionAsync(check, () => Task.FromResult<IReadOnlyList<AclEntry>>(entries)));
        foreach (AclEntry entry in entries)
            await form.Cluster.Admin.Acls.DeleteAsync(AclText.Exactly(entry), form.Cluster.Cancellation);
        return Result;
    }

    /// <summary>Sets a quota of a user, or removes it if there is no limit.</summary>
    public static async Task<string> SetQuotaAsync(PageRequest form)
    {
        string quota = form.Required("quota"),
            user = form["user"];
        // Without a name it is that of all users who have none of their own.
        QuotaEntityPart[] entity = [new(QuotaEntityType.User, user.Length == 0 ? null : user)];
        double? limit = form["limit"] is { Length: > 0 } text ? QuotaText.Limit(quota, text) : null;
        await form.CheckAsync(async check =>
        {
            if (limit is not null)
                await QuotaCheck.RunAsync(check, entity, [quota]);
            else if (!(await form.Cluster.Admin.Quotas.DescribeAsync(entity, form.Cluster.Cancellation)).ContainsKey(quota))
                QuotaCheck.WarnOfAbsence(check, entity, quota);
        });
        await form.Cluster.Admin.Quotas.AlterAsync(
            entity,
            new Dictionary<string, double?>(StringComparer.Ordinal) { [quota] = limit },
            cancellation: form.Cluster.Cancellation
        );
        return "quotas";
    }

    private static IEnumerable<AclEntry> EntriesOf(PageRequest form)
    {
        (ResourceType type, string name, PatternType pattern) = AclArguments.Resource(form.Required("resource"));
        return AclArguments
            .OperationsOf(form.Required("operation"))
            .Select(operation => new AclEntry(type, name, AclText.Principal(form.Required("user")), operation)
            {
                Pattern = pattern,
                Host = form["host"] is { Length: > 0 } host ? host : "*",
                Permission = form["permission"] == "deny" ? AclPermission.Deny : AclPermission.Allow,
            });
    }
}

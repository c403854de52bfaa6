using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists users and permissions, and answers why a user may not do something.</summary>
internal static class UsersPage
{
    private const int ShownPermissions = 1000;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        Task<IReadOnlyList<AclEntry>> entries = page.Cluster.Admin.Acls.DescribeAsync(new AclFilter(), page.Cluster.Cancellation);
        Task<IReadOnlyList<ScramUser>> users = page.Cluster.Admin.ScramUsers.ListAsync(page.Cluster.Cancellation);
        bool hasAcls = await Html.OrNullAsync(entries) is not null;
        PageFrame.Begin(html, "Users", "users", actions: bar => WriteActions(html, bar, hasAcls));
        html.Write($"<p class=\"links\"><a href=\"quotas\">Quotas</a></p><h2>Check access</h2>");
        WriteQuestion(html, "", "write", "");
        html.Write($"<h2>Authentication (SCRAM users)</h2>");
        await html.TryAsync(async () => WriteUsers(html, await users));
        html.Write($"<h2>Authorization (ACLs)</h2>");
        await html.TryAsync(() => WritePermissionsAsync(html, entries));
        if (await FindAuditTopicAsync(page.Cluster) is { Length: > 0 } topic)
            html.Write($"<p><a href=\"records?topic={Uri.EscapeDataString(topic)}\">Audit log</a>: the requests that were denied</p>");
        PageFrame.End(html);
    }

    /// <summary>Writes the form that leads to <see cref="AccessPage"/>.</summary>
    public static void WriteQuestion(Html html, string user, string operation, string resource) =>
        html.Write(
            $"""
            <form action="access"><label>User <input name="user" required value="{user}"></label>
            <label>Operation <input name="operation" required value="{operation}" list="operations"></label>
            <datalist id="operations"><option>read</option><option>write</option><option>create</option>
            <option>delete</option><option>describe</option><option>alter</option></datalist>
            <label>Resource <input name="resource" required value="{resource}" placeholder="orders, group:billing, cluster"></label>
            <button>Check</button></form>
            """
        );

    // Null if there is none, the reader may not know, or the broker does not answer.
    private static async Task<string?> FindAuditTopicAsync(IClusterAccess cluster)
    {
        try
        {
            ClusterDescription found = await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation);
            var broker = new ConfigResource(ConfigResourceType.Broker, $"{found.Brokers[0].Id}");
            return (await cluster.Admin.Configs.DescribeAsync(broker, cancellation: cluster.Cancellation))
                .FirstOrDefault(static each => each.Name == MoldauKeys.AuditTopic.Name)
                ?.Value;
        }
        catch (KafkaException e) when (AccessErrors.IsRefusal(e.Code) || e.IsRetriable || e.Code == ErrorCode.BrokerNotAvailable)
        {
            return null;
        }
    }

    private static void WriteActions(Html html, ActionBar bar, bool hasAcls)
    {
        bar.Form(
            "Add user or set password",
            "add-user",
            null,
            () =>
                html.Write(
                    $"""
                    <label>User <input name="user" required autocomplete="off" autocapitalize="none"></label>
                    <label>Password <input name="password" type="password" required autocomplete="new-password"></label>
                    <button>Save</button>
                    """
                ),
            Emphasis.Primary
        );
        if (hasAcls)
            bar.Dialog("Add ACL", () => WriteNew(html, "", "", ""));
        bar.Form(
            "Delete user",
            "delete-user",
            null,
            () =>
                html.Write(
                    $"""
                    <label>User <input name="user" required autocomplete="off"></label>
                    <label>The name again, to confirm <input name="confirmed" required autocomplete="off"></label>
                    <button class="danger">Delete the user with all ACLs and quotas</button>
                    """
                ),
            Emphasis.Danger
        );
    }

    private static void WriteUsers(Html html, IEnumerable<ScramUser> users)
    {
        var listing = new Listing(new("User", "user"), new("Mechanisms", "mechanisms"));
        foreach (
            IGrouping<string, ScramUser> user in users
                .GroupBy(static each => each.User, StringComparer.Ordinal)
                .OrderBy(static user => user.Key, StringComparer.Ordinal)
        )
            listing.Add(user.Key, string.Join(", ", user.Select(static each => each.Mechanism)));
        HtmlTable.Write(html, listing, "There are none.");
    }

    private static async Task WritePermissionsAsync(Html html, Task<IReadOnlyList<AclEntry>> reading)
    {
        IReadOnlyList<AclEntry> entries;
        try
        {
            entries = await reading;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            html.Write($"<p class=\"hint\">This cluster has no authorizer: everybody may do everything.</p>");
            return;
        }

        AclEntry[] sorted =
        [
            .. entries
                .OrderBy(static entry => entry.Principal, StringComparer.Ordinal)
                .ThenBy(AclText.ResourceOf, StringComparer.Ordinal)
                .ThenBy(static entry => entry.Operation),
        ];
        WriteEntries(html, sorted);
    }

    /// <summary>Writes permissions, each with a button that removes it.</summary>
    public static void WriteEntries(Html html, IEnumerable<AclEntry> entries)
    {
        var table = new Table(
            new("User", "user"),
            new("Operation", "operation"),
            new("Resource", "resource"),
            new("Host", "host"),
            new("", "")
        );
        foreach (AclEntry entry in entries)
        {
            table.Add(
                Cell.Of(entry.Principal),
                Cell.Of($"{(entry.Permission == AclPermission.Deny ? "not " : "")}{AclText.Of(entry.Operation)}"),
                Cell.Of(AclText.ResourceOf(entry)),
                Cell.Of(entry.Host),
                new Cell("") { Content = into => WriteRemoval(into, entry) }
            );
        }

        table.Write(html, "There are none.", take: ShownPermissions);
        if (table.Count > ShownPermissions)
            html.Write($"<p class=\"hint\">and {table.Count - ShownPermissions} more; 'moldau acl list' has them all</p>");
    }

    private static void WriteRemoval(Html html, AclEntry entry)
    {
        string operation = AclText.Of(entry.Operation),
            resource = AclText.ResourceOf(entry);
        html.BeginForm("delete-permission");
        html.Write(
            $"""
            <input type="hidden" name="user" value="{entry.Principal}"><input type="hidden" name="operation" value="{operation}">
            <input type="hidden" name="resource" value="{resource}"><input type="hidden" name="host" value="{entry.Host}">
            <input type="hidden" name="permission" value="{(entry.Permission == AclPermission.Deny ? "deny" : "allow")}">
            <button aria-label="Remove: {AclText.Of(entry)}">Remove</button></form>
            """
        );
    }

    /// <summary>Writes the form for a new permission.</summary>
    public static void WriteNew(Html html, string user, string operation, string resource)
    {
        html.BeginForm("add-permission");
        html.Write(
            $"""
            <label>User <input name="user" required value="{user}" placeholder="alice, Role:billing or *"></label>
            <label>Operation <input name="operation" required value="{operation}" placeholder="read, write"></label>
            <label>Resource <input name="resource" required value="{resource}" placeholder="topic:orders, topic:team-*, group:*"></label>
            <label>Host <input name="host" placeholder="everywhere"></label>
            <label>Permission <select name="permission"><option value="allow">allow</option><option value="deny">deny</option></select></label>
            <button>Add</button></form>
            """
        );
    }
}

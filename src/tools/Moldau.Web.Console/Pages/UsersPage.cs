using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Web.Actions;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists users and permissions, and answers why a user may not do something.</summary>
internal static class UsersPage
{
    private const int ShownPermissions = 1000,
        SuggestedUsers = 500;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        Task<IReadOnlyList<AclEntry>> entries = page.Cluster.Admin.Acls.DescribeAsync(new AclFilter(), page.Cluster.Cancellation);
        Task<IReadOnlyList<ScramUser>> users = page.Cluster.Admin.ScramUsers.ListAsync(page.Cluster.Cancellation);
        bool hasAcls = await Html.OrNullAsync(entries) is not null;
        string[] names =
        [
            .. (await Html.OrNullAsync(users) ?? []).Select(static each => each.User).Distinct().Order(StringComparer.Ordinal),
        ];
        PageFrame.Begin(html, "Users", "users", actions: bar => WriteActions(bar, names, hasAcls));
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
            <form action="access"><label>User <input name="user" required
            value="{user}"{html.ValidityOf("user")}>{html.MistakeIn("user")}</label>
            <label>Operation <input name="operation" required list="operations"
            value="{operation}"{html.ValidityOf("operation")}>{html.MistakeIn("operation")}</label>
            <datalist id="operations"><option>read</option><option>write</option><option>create</option>
            <option>delete</option><option>describe</option><option>alter</option></datalist>
            <label>Resource <input name="resource" required placeholder="orders, group:billing, cluster"
            value="{resource}"{html.ValidityOf("resource")}>{html.MistakeIn("resource")}</label>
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

    private static void WriteActions(ActionBar bar, string[] users, bool hasAcls)
    {
        var values = new FormValues { Suggestions = ("user", users.Take(SuggestedUsers)) };
        bar.Open(UserActions.Add, values);
        if (hasAcls)
            bar.Open(AclActions.Add, values);
        bar.Open(UserActions.Delete, values);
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
            new("Permission", "permission"),
            new("Operation", "operation"),
            new("Resource", "resource"),
            new("Host", "host"),
            new("", "")
        );
        foreach (AclEntry entry in entries)
        {
            table.Add(
                Cell.Of(entry.Principal),
                entry.Permission == AclPermission.Deny ? new Cell("deny") { Tone = Tone.Warning } : Cell.Of("allow"),
                Cell.Of(AclText.Of(entry.Operation)),
                Cell.Of(AclText.ResourceOf(entry)),
                Cell.Of(entry.Host),
                new Cell("")
                {
                    Content = into =>
                        FormMarkup.WriteButton(into, AclActions.Remove, new FormValues(AclActions.SubjectsOf(entry)), AclText.Of(entry)),
                }
            );
        }

        table.Write(html, "There are none.", take: ShownPermissions);
        if (table.Count > ShownPermissions)
            html.Write($"<p class=\"hint\">and {table.Count - ShownPermissions} more; 'moldau acl list' has them all</p>");
    }
}

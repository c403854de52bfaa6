using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Permissions;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Web.Actions;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Says whether a user may do something, why, and how to change it.</summary>
internal static class AccessPage
{
    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        string user = page.Required("user"),
            operation = page.Required("operation").Trim(),
            resource = page.Required("resource").TrimStart();
        // Most questions are about topics.
        if (!resource.Contains(':', StringComparison.Ordinal) && resource != "cluster")
            resource = $"topic:{resource}";
        (ResourceType type, string name, PatternType pattern) = page.Parse("resource", _ => AclArguments.Resource(resource));
        if (pattern == PatternType.Prefixed || name == "*")
            throw PageRequest.Mistake("resource", "Ask for one resource, without '*'.");
        if (page.Parse("operation", AclArguments.OperationsOf) is not [var single])
            throw PageRequest.Mistake("operation", "Ask for one operation.");
        Principal principal = Principal.Parse(AclText.Principal(user));
        bool isReader = html.Reader is { } reader && principal.Text == AclText.Principal(reader);
        AccessAnswer answer = isReader
            ? await OwnAccess.FindAsync(page.Cluster, principal, single, (type, name))
            : await AccessAnswer.FindAsync(page.Cluster, principal, single, (type, name));
        PageFrame.Begin(html, $"May {Names.Shown(user)} {operation} {Names.Shown(resource)}?", "users");
        html.Write(
            $"<p class=\"health {(answer.IsAllowed ? "good" : "bad")}\">{(answer.IsAllowed ? "✓ Yes" : "✗ No")}: {answer.Reason}.</p>"
        );
        if (!answer.IsAllowed)
            await WriteDoubtsAsync(page.Cluster, html, principal, (type, name));
        if (answer.Permissions.Count > 0)
            UsersPage.WriteEntries(html, answer.Permissions);
        if (!answer.IsAllowed && answer.Permissions.Any(static entry => entry is { Permission: AclPermission.Deny, Host: "*" }))
            html.Write($"<p class=\"hint\">A deny ACL overrides every allow ACL: remove it first.</p>");
        if (!answer.IsAllowed)
            await WriteRemedyAsync(page.Cluster, html, user, operation, resource);

        html.Write($"<h2>Check again</h2>");
        UsersPage.WriteQuestion(html, user, operation, resource);
        PageFrame.End(html);
    }

    /// <summary>Writes the question as it was asked.</summary>
    public static void WriteForm(Html html, PageRequest page) =>
        UsersPage.WriteQuestion(html, page.Exact("user"), page.Exact("operation"), page.Exact("resource"));

    // A wrong name looks like a missing permission.
    private static async Task WriteDoubtsAsync(
        IClusterAccess cluster,
        Html html,
        Principal principal,
        (ResourceType Type, string Name) resource
    )
    {
        if (
            resource.Type == ResourceType.Topic
            && (await cluster.Admin.Topics.DescribeAsync([resource.Name], cluster.Cancellation))[0].Error
                == ErrorCode.UnknownTopicOrPartition
        )
            html.Write($"<p class=\"hint\">There is no topic '{resource.Name}' at present.</p>");
        if (principal.Type != Principal.User)
            return;
        try
        {
            IReadOnlyList<ScramUser> users = await cluster.Admin.ScramUsers.ListAsync(cluster.Cancellation);
            if (users.Count > 0 && users.All(user => user.User != principal.Name))
                html.Write(
                    $"<p class=\"hint\">No <a href=\"users\">user with a password</a> is called '{principal.Name}'. "
                        + $"Users with mTLS certificates or OAuth tokens, and those in the nodes' files, are not in that list.</p>"
                );
        }
        catch (KafkaException e) when (AccessErrors.IsRefusal(e.Code)) { }
    }

    private static async Task WriteRemedyAsync(IClusterAccess cluster, Html html, string user, string operation, string resource)
    {
        html.Write($"<h2>Grant access</h2>");
        if ((await cluster.Admin.Acls.ClusterOperationsAsync(cluster.Cancellation)).Contains(AclOperation.Alter))
            FormMarkup.WriteDialog(html, AclActions.Add, new FormValues(("user", user), ("operation", operation), ("resource", resource)));
        else
            html.Write($"<p>An administrator can do that here, or with <code>moldau acl add {user} {operation} {resource}</code></p>");
    }
}

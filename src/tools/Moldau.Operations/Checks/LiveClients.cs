using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Insight;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Checks;

/// <summary>Warns of the clients that a change affects, as the brokers report them.</summary>
internal static class LiveClients
{
    public const string Question = "which clients are affected";

    /// <summary>Returns the clients of the last hour, without the one that asks and the doctor; null if no broker reports any.</summary>
    public static Task<ClientActivity[]?> ReadAsync(ChangeCheck check) => check.Clients ??= AskAsync(check);

    private static async Task<ClientActivity[]?> AskAsync(ChangeCheck check)
    {
        // A refused request would look like an ACL that the user lacks.
        if (!(await check.Cluster.Admin.Acls.ClusterOperationsAsync(check.Cluster.Cancellation)).Contains(AclOperation.Describe))
        {
            check.Unknown(Question, ClusterInsight.Forbidden);
            return null;
        }

        ClusterInsight insight = await InsightReader.ReadAsync(check.Cluster, InsightParts.Clients, check.Cluster.Timeout);
        foreach (string gap in insight.Gaps)
            check.Unknown(Question, gap);
        string?[] own = [check.Cluster.Client.Cluster.Options.ClientId, Evidence.OwnClientId];
        return insight.IsAvailable ? [.. insight.Clients.Where(each => !own.Contains(each.Identity.ClientId))] : null;
    }

    /// <summary>Names the connected clients that a change affects, after a clause with the effect.</summary>
    public static Task WarnAsync(ChangeCheck check, Func<ClientActivity, bool> isAffected, string effect) =>
        check.RunAsync(Question, async () =>
        {
            if ((await ReadAsync(check))?.Where(each => each.Connections > 0 && isAffected(each)).ToArray() is [_, ..] affected)
                check.Warn($"{effect}: {List(affected)}");
        });

    /// <summary>Names the connected clients of a user whose password changes.</summary>
    public static Task WarnOfPasswordAsync(ChangeCheck check, string user) =>
        WarnAsync(check, client => client.Identity.User == user, "these connected clients need the new password");

    /// <summary>Names the connected clients of users whose credentials are deleted.</summary>
    public static Task WarnOfDeletedUsersAsync(ChangeCheck check, IReadOnlyCollection<string> users) =>
        WarnAsync(
            check,
            client => users.Contains(client.Identity.User),
            "these connected clients cannot authenticate with the deleted credentials again"
        );

    /// <summary>Names the connected clients that use a transactional id.</summary>
    public static Task WarnOfFencingAsync(ChangeCheck check, string id) =>
        WarnAsync(check, client => client.TransactionalIds.Contains(id), "this fences the producer of these connected clients");

    /// <summary>Names the connected clients that use the resources of ACLs as their principals.</summary>
    public static Task WarnOfAccessAsync(ChangeCheck check, IReadOnlyCollection<AclEntry> entries) =>
        entries.Count == 0
            ? Task.CompletedTask
            : WarnAsync(check, client => entries.Any(entry => Concerns(entry, client)), "these connected clients may lose access");

    /// <summary>Returns the names of clients.</summary>
    public static string List(IEnumerable<ClientActivity> clients) =>
        Phrases.List(clients.Select(static each => Phrases.Client(each.Identity)).Distinct(), ChangeCheck.NamesMax);

    // Reports do not tell the roles of a client, nor what it does with the cluster.
    private static bool Concerns(AclEntry entry, ClientActivity client)
    {
        IEnumerable<string>? used = entry.ResourceType switch
        {
            ResourceType.Topic => client.Topics.Select(static each => each.Topic),
            ResourceType.Group => client.Groups,
            ResourceType.TransactionalId => client.TransactionalIds,
            _ => null,
        };
        bool Names(string name) =>
            entry.Pattern == PatternType.Prefixed
                ? name.StartsWith(entry.ResourceName, StringComparison.Ordinal)
                : entry.ResourceName is "*" || entry.ResourceName == name;
        string user = $"{Principal.User}:{client.Identity.User}";
        if (RoleEntries.IsMembership(entry))
            return entry.ResourceName == user;
        return entry.Principal == user || entry.Principal == $"{Principal.User}:*"
            ? used?.Any(Names) != false
            : !entry.Principal.StartsWith($"{Principal.User}:", StringComparison.Ordinal) && used?.Any(Names) == true;
    }
}

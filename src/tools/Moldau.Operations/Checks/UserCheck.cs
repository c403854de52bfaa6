using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Checks;

/// <summary>Warns of changes of SCRAM users that lock somebody out, or that miss the user who is meant.</summary>
internal static class UserCheck
{
    private const string Prefix = $"{Principal.User}:";
    private const int UsersAtOnce = 32;

    /// <summary>Returns the name with which a client logs in; null if it has no password.</summary>
    public static string? OwnName(IClusterAccess cluster) =>
        cluster.Client.Cluster.Options.Security is { UsesSasl: true } security ? security.Sasl.UserName : null;

    /// <summary>Returns the user whose name differs from a text only in case, blanks or the prefix <c>User:</c>; null if there is none.</summary>
    public static string? FindSimilar(IEnumerable<ScramUser> known, string text)
    {
        string bare = text.Trim();
        if (bare.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
            bare = bare[Prefix.Length..].Trim();
        return known.FirstOrDefault(each => each.User != text && each.User.Trim().Equals(bare, StringComparison.OrdinalIgnoreCase))?.User;
    }

    /// <summary>Warns before a user is added, or gets another password.</summary>
    public static async Task BeforePasswordAsync(ChangeCheck check, IReadOnlyList<ScramUser> known, string user)
    {
        if (known.Any(each => each.User == user))
            await LiveClients.WarnOfPasswordAsync(check, user);
        else if (FindSimilar(known, user) is { } similar)
            check.Warn($"'{user}' is a new user. The password of '{similar}' stays as it is");
        else if (user.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
            check.Warn(
                $"'{user[..Prefix.Length]}' becomes a part of the name: clients have to send it, and ACLs for {user} do not apply to them"
            );
        else if (user != user.Trim())
            check.Warn($"the name '{user}' begins or ends with a blank, which clients have to send too");
    }

    /// <summary>Warns before credentials are deleted.</summary>
    /// <param name="check">The check.</param>
    /// <param name="known">The credentials of all users.</param>
    /// <param name="deleted">The credentials that are deleted.</param>
    public static async Task BeforeDeletionAsync(ChangeCheck check, IEnumerable<ScramUser> known, IReadOnlyCollection<ScramUser> deleted)
    {
        string[] staying = [.. known.Except(deleted).Select(static each => each.User).Distinct()],
            affected = [.. deleted.Select(static each => each.User).Distinct()],
            gone = [.. affected.Except(staying)];
        await LiveClients.WarnOfDeletedUsersAsync(check, affected);
        if (OwnName(check.Cluster) is { } own && gone.Contains(own))
            check.Warn($"you are logged in as {own}, and cannot log in again");
        if (gone.Length > 0)
            await check.RunAsync("whether an administrator remains", () => WarnOfLastAdministratorAsync(check, gone, staying));
    }

    private static async Task WarnOfLastAdministratorAsync(ChangeCheck check, string[] gone, string[] staying)
    {
        IClusterAccess cluster = check.Cluster;
        string[]? superUsers = null;
        try
        {
            if (await FindAdministratorAsync(gone) is { } last && await FindAdministratorAsync(staying) is null)
                check.Warn(
                    $"no SCRAM user who may administer the cluster remains after {last}. Unless somebody may who logs in by other means, "
                        + "nobody can add users or ACLs any more"
                );
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            // Without an authorizer everybody is an administrator.
        }

        async Task<string?> FindAdministratorAsync(string[] users)
        {
            foreach (string[] some in users.Chunk(UsersAtOnce))
            {
                foreach ((string user, AccessDecision decision) in some.Zip(await Task.WhenAll(some.Select(AskAsync))))
                {
                    if (decision.IsAllowed || (!decision.IsExact && await IsSuperUserAsync(user)))
                        return user;
                }
            }

            return null;
        }

        Task<AccessDecision> AskAsync(string user) =>
            cluster.Admin.Acls.CheckAsync(
                $"{Principal.User}:{user}",
                AclOperation.Alter,
                ResourceType.Cluster,
                AclEntry.ClusterName,
                cluster.Cancellation
            );

        // Brokers of Apache Kafka may hide their super users. Whoever can delete a user is an administrator, though.
        async Task<bool> IsSuperUserAsync(string user)
        {
            superUsers ??= (await BrokerSettings.ReadAnyAsync(cluster))?.ValueOf("super.users")?.Split(';', StringSplitOptions.TrimEntries)
                ?? [];
            return user == OwnName(cluster) || superUsers.Contains($"{Principal.User}:{user}");
        }
    }
}

using Moldau.Client.Admin;
using Moldau.Declarative.Planning;

namespace Moldau.Operations.Checks;

/// <summary>Runs the checks of the commands for the changes that <c>moldau apply</c> plans.</summary>
internal static class PlanCheck
{
    /// <summary>Warns of whom the changes affect, and of those that will not do what was meant.</summary>
    public static async Task RunAsync(ChangeCheck check, ResourcePlan plan)
    {
        PlannedRequest[] requests = [.. plan.Requests];
        AclEntry[] deletedAcls = [.. requests.OfType<AclsDeleted>().SelectMany(static each => each.Entries)];
        HashSet<string> newUsers = [.. from each in requests.OfType<PasswordSet>() where each.IsNew select each.User];
        // A user can have a credential for each mechanism.
        foreach (PlannedRequest request in requests.Distinct())
        {
            await (
                request switch
                {
                    TopicsCreated created => OfCreationAsync(check, created.Topics),
                    TopicAltered altered => TopicCheck.BeforeChangeAsync(check, altered.Topic, altered.Changes, altered.Partitions),
                    TopicDeleted deleted => TopicCheck.BeforeDeletionAsync(check, [deleted.Topic]),
                    ConfigsAltered altered => new ConfigCheck(check, new TopicReaders(check)).RunAsync(altered.Resource, altered.Changes),
                    QuotaSet quota => QuotaCheck.OfFileAsync(check, quota.Entity, quota.Keys, newUsers),
                    AclsAdded added => AclCheck.OfEffectAsync(check, added.Entries, deletedAcls),
                    AclsDeleted deleted => AclCheck.BeforeDeletionAsync(check, () => Task.FromResult(deleted.Entries)),
                    PasswordSet password => password.IsNew ? Task.CompletedTask : LiveClients.WarnOfPasswordAsync(check, password.User),
                    CredentialsDeleted deleted => OfDeletionAsync(check, deleted.Credentials, newUsers),
                }
            );
        }
    }

    private static Task OfDeletionAsync(ChangeCheck check, IReadOnlyList<ScramUser> deleted, HashSet<string> newUsers) =>
        check.RunAsync("which users remain", async () =>
        {
            IReadOnlyList<ScramUser> stored = await check.Cluster.Admin.ScramUsers.ListAsync(check.Cluster.Cancellation);
            IEnumerable<ScramUser> added = newUsers.Select(static user => new ScramUser(user, "", 0));
            await UserCheck.BeforeDeletionAsync(check, stored.Concat(added), deleted);
        });

    private static Task OfCreationAsync(ChangeCheck check, IReadOnlyList<NewTopic> topics)
    {
        ValueCheck.WarnOfLimits(check, topics.SelectMany(static each => each.Configs).Distinct());
        foreach (IGrouping<string?, NewTopic> same in topics.GroupBy(static each => each.Configs.GetValueOrDefault(ValueCheck.MinIsr)))
            ValueCheck.WarnOfMinIsr(check, same.Key, same.Select(static each => (each.Name, (int)each.ReplicationFactor)));
        return Task.CompletedTask;
    }
}

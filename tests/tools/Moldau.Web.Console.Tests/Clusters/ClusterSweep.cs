using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Web.Tests.Clusters;

/// <summary>Removes what a test has left in a cluster. Transactional ids and the configs of groups stay, because no API lists or deletes them.</summary>
internal sealed class ClusterSweep(AdminClient admin)
{
    // A member that has not left its group is removed after its session timeout.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2),
        Pause = TimeSpan.FromMilliseconds(20);

    private static readonly ConfigResource AllBrokers = new(ConfigResourceType.Broker, "");

    /// <summary>Removes things until the broker shows none. It learns of a deletion after the controller has answered.</summary>
    public async Task RunAsync()
    {
        using var deadline = new CancellationTokenSource(Patience);
        Func<Task<int>>[] steps =
        [
            AbortAsync,
            DeleteGroupsAsync,
            DeleteTopicsAsync,
            DeleteAclsAsync,
            DeleteUsersAsync,
            DeleteQuotasAsync,
            DeleteConfigsAsync,
        ];
        foreach (Func<Task<int>> step in steps)
        {
            while (await step() > 0)
            {
                Assert.False(deadline.IsCancellationRequested, $"{step.Method.Name} does not end");
                await Task.Delay(Pause);
            }
        }
    }

    private static async Task<int> ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> remove)
    {
        Task[] removals = [.. items.Select(remove)];
        await Task.WhenAll(removals);
        return removals.Length;
    }

    private async Task<int> AbortAsync() =>
        await ForEachAsync((await admin.Transactions.ListAsync()).Where(static each => each.State == "Ongoing"), each =>
            admin.Transactions.TerminateAsync(each.Id)
        );

    private async Task<int> DeleteGroupsAsync() =>
        await ForEachAsync(await admin.Groups.ListAsync(), each => admin.Groups.DeleteAsync(each.Id));

    private async Task<int> DeleteTopicsAsync()
    {
        string[] topics = [.. from TopicMetadata each in await admin.Topics.ListAsync() where !each.IsInternal select each.Name];
        if (topics.Length > 0)
            await admin.Topics.DeleteAsync(topics);
        return topics.Length;
    }

    private async Task<int> DeleteAclsAsync()
    {
        await admin.Acls.DeleteAsync(new AclFilter());
        return (await admin.Acls.DescribeAsync(new AclFilter())).Count;
    }

    private async Task<int> DeleteUsersAsync() => await ForEachAsync(await admin.ScramUsers.ListAsync(), async each =>
        {
            try
            {
                await admin.ScramUsers.DeleteAsync(each.User, each.Mechanism);
            }
            catch (Client.KafkaException e) when (e.Code == ErrorCode.ResourceNotFound)
            {
                // The previous round has deleted the user.
            }
        });

    private async Task<int> DeleteQuotasAsync() =>
        await ForEachAsync(await admin.Quotas.ListAsync(), each =>
            admin.Quotas.AlterAsync(each.Entity, each.Values.ToDictionary(static limit => limit.Key, static _ => (double?)null))
        );

    // The controller sets min.insync.replicas itself, and keeps it.
    private async Task<int> DeleteConfigsAsync() =>
        await ForEachAsync(
            (await admin.Configs.DescribeAsync(AllBrokers)).Where(static each =>
                each is { Source: ConfigSource.DynamicDefaultBroker, Name: not "min.insync.replicas" }
            ),
            each => admin.Configs.AlterAsync(AllBrokers, [new ConfigChange(each.Name, ConfigOperation.Delete, null)])
        );
}

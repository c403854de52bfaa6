using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Web.Visitors;

/// <summary>Lists what the brokers coordinate, groups or transactional ids, by asking all of them at the same time.</summary>
internal static class Coordinated
{
    /// <summary>Returns the groups of the brokers that answer by name, and a sentence for each reason why others are missing.</summary>
    /// <exception cref="KafkaException">No broker answers, or the list is refused.</exception>
    public static async Task<(GroupListing[] Groups, List<string> Gaps)> GroupsAsync(IClusterAccess cluster)
    {
        (List<GroupListing> found, List<string> gaps) = await ListAsync(cluster, "Groups", "__consumer_offsets", broker =>
            cluster.Admin.Groups.FindAtAsync(broker, new GroupFilter(), cluster.Cancellation)
        );
        // Two brokers can list a group while its coordinator changes.
        return ([.. found.DistinctBy(static group => group.Id).OrderBy(static group => group.Id, StringComparer.Ordinal)], gaps);
    }

    /// <summary>Returns the items of the brokers that answer, and a sentence for each reason why others are missing.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="name">What the items are, in the plural and with a capital.</param>
    /// <param name="topic">The internal topic that keeps them.</param>
    /// <param name="list">Returns the items of a broker.</param>
    /// <exception cref="KafkaException">No broker answers, or the list is refused.</exception>
    public static async Task<(List<T> Items, List<string> Gaps)> ListAsync<T>(
        IClusterAccess cluster,
        string name,
        string topic,
        Func<int, Task<IEnumerable<T>>> list
    )
    {
        await cluster.Client.Cluster.RefreshAsync(cluster.Cancellation);
        List<T> items = [];
        List<string> gaps = [];
        // Nobody lists the items of a partition without a leader. Who may not describe the topic sees no partitions.
        TopicMetadata keeping = (await cluster.Admin.Topics.DescribeAsync([topic], cluster.Cancellation))[0];
        if (keeping.Partitions.Count(static partition => partition.LeaderId < 0) is > 0 and int lost)
            gaps.Add($"{name} may be missing: {lost} of the {keeping.Partitions.Count} partitions of {topic} have no leader.");
        foreach (
            (int broker, Task<IEnumerable<T>> answer) in cluster.Client.Snapshot.Brokers.Select(each => (each.Id, list(each.Id))).ToArray()
        )
        {
            try
            {
                items.AddRange(await answer);
            }
            catch (KafkaException e) when (!AccessErrors.IsRefusal(e.Code))
            {
                gaps.Add(
                    $"{name} that broker {broker} coordinates are "
                        + $"missing{(e.Code == ErrorCode.BrokerNotAvailable ? "" : $": {e.Message}")}."
                );
            }
        }

        return (items, gaps);
    }
}

using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Health;

/// <summary>Measures how far followers are behind their leaders.</summary>
internal static class FollowerLags
{
    /// <summary>Returns the number of missing records by broker. A broker that does not tell the ends of its logs is omitted.</summary>
    public static async Task<IReadOnlyDictionary<int, long>> ReadAsync(IClusterAccess session, ClusterView view)
    {
        // The leaders first: a follower that has their records of that moment is not behind, even if new ones arrive meanwhile.
        Dictionary<TopicPartition, long> ends = [];
        foreach (int broker in view.Directories.Keys)
        {
            foreach (
                ListedOffset end in await EndsAsync(
                    session,
                    broker,
                    [.. view.Partitions.Where(partition => partition.State.LeaderId == broker).Select(static partition => partition.Id)]
                )
            )
                ends[end.Partition] = end.Offset;
        }

        Dictionary<int, long> lags = [];
        foreach (int broker in view.Directories.Keys)
        {
            TopicPartition[] followed =
            [
                .. view
                    .Partitions.Where(partition => partition.State.LeaderId != broker && partition.State.Replicas.Contains(broker))
                    .Select(static partition => partition.Id),
            ];
            ListedOffset[] found = [.. (await EndsAsync(session, broker, followed)).Where(end => ends.ContainsKey(end.Partition))];
            if (found.Length > 0 || followed.Length == 0)
                lags[broker] = found.Sum(end => Math.Max(0, ends[end.Partition] - end.Offset));
        }

        return lags;
    }

    private static async Task<IEnumerable<ListedOffset>> EndsAsync(IClusterAccess session, int broker, TopicPartition[] partitions)
    {
        if (partitions.Length == 0)
            return [];
        try
        {
            return (await session.Admin.Replicas.LogEndOffsetsAsync(broker, partitions, session.Cancellation)).Where(static end =>
                end.Error == ErrorCode.None
            );
        }
        catch (KafkaException)
        {
            // It has stopped since it was listed. The next call reports it as down.
            return [];
        }
    }
}

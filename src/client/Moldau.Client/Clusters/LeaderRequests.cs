using Moldau.Client.Connections;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Clusters;

/// <summary>
/// Sends requests to the leaders of partitions, one to each broker, and repeats them for partitions whose leader has changed.
/// </summary>
internal sealed class LeaderRequests(Cluster cluster)
{
    /// <summary>Sends one request for partitions to their leader and returns the error code of each partition.</summary>
    public delegate Task<List<(TopicPartition Partition, ErrorCode Error)>> Send(
        KafkaConnection connection,
        List<TopicPartition> partitions,
        CancellationToken cancellation
    );

    /// <summary>Sends requests until every partition has succeeded or failed permanently, or until the timeout.</summary>
    /// <returns>The last error code of each partition.</returns>
    /// <exception cref="KafkaException">A broker does not support the API.</exception>
    public async Task<Dictionary<TopicPartition, ErrorCode>> RunAsync(
        IReadOnlyList<TopicPartition> partitions,
        string what,
        TimeSpan timeout,
        Send send,
        CancellationToken cancellation
    )
    {
        var deadline = new Deadline(cluster.Scheduler.Time, timeout);
        Backoff backoff = cluster.Retries.NewBackoff();
        Dictionary<TopicPartition, ErrorCode> results = [];
        foreach (TopicPartition partition in partitions)
            results[partition] = ErrorCode.LeaderNotAvailable;
        List<TopicPartition> open = [.. partitions];
        await FindAsync(open, what, deadline, cancellation);
        while (true)
        {
            await SendOnceAsync(open, results, send, cancellation);
            open.RemoveAll(partition => !results[partition].IsRetriable());
            TimeSpan pause = backoff.Next();
            if (open.Count == 0 || deadline.AtMost(pause) < pause)
                return results;
            await cluster.Scheduler.Delay(pause, cancellation);
            try
            {
                await RefreshAsync(open, what, deadline, cancellation);
            }
            catch (KafkaException e) when (e.IsRetriable)
            {
                // The time is over. Other partitions may have succeeded.
                return results;
            }
        }
    }

    private Task FindAsync(List<TopicPartition> partitions, string what, Deadline deadline, CancellationToken cancellation)
    {
        ClusterSnapshot known = cluster.Snapshot;
        return partitions.TrueForAll(partition => cluster.MayGuess && known.LeaderOf(partition) is not null)
            ? Task.CompletedTask
            : RefreshAsync(partitions, what, deadline, cancellation);
    }

    private Task RefreshAsync(List<TopicPartition> partitions, string what, Deadline deadline, CancellationToken cancellation)
    {
        foreach (TopicPartition partition in partitions)
            cluster.AddInterest(partition.Topic, mayCreate: false, owner: 0);
        return cluster.Retries.RunAsync(
            what,
            deadline.Remaining,
            async token =>
            {
                await cluster.RefreshAsync(token);
                return true;
            },
            cancellation
        );
    }

    private async Task SendOnceAsync(
        List<TopicPartition> partitions,
        Dictionary<TopicPartition, ErrorCode> results,
        Send send,
        CancellationToken cancellation
    )
    {
        ClusterSnapshot known = cluster.Snapshot;
        List<Task<List<(TopicPartition, ErrorCode)>>> requests = [];
        foreach (IGrouping<BrokerEndpoint?, TopicPartition> group in partitions.GroupBy(known.LeaderOf))
        {
            if (group.Key is { } leader)
                requests.Add(SendToLeaderAsync(leader, [.. group], send, cancellation));
            else
                foreach (TopicPartition partition in group)
                    results[partition] = Missing(known, partition);
        }

        foreach (List<(TopicPartition Partition, ErrorCode Error)> responses in await Task.WhenAll(requests))
        {
            foreach ((TopicPartition partition, ErrorCode error) in responses)
                results[partition] = error;
        }
    }

    private async Task<List<(TopicPartition, ErrorCode)>> SendToLeaderAsync(
        BrokerEndpoint leader,
        List<TopicPartition> partitions,
        Send send,
        CancellationToken cancellation
    )
    {
        try
        {
            KafkaConnection connection = await cluster.Links.ConnectAsync(leader, LinkPurpose.General, 0, cancellation);
            return await send(connection, partitions, cancellation);
        }
        catch (KafkaException e) when (e.IsRetriable || e.Code == ErrorCode.BrokerNotAvailable)
        {
            return [.. partitions.Select(partition => (partition, e.Code))];
        }
    }

    private static ErrorCode Missing(ClusterSnapshot known, TopicPartition partition) =>
        known.Topic(partition.Topic) switch
        {
            null => ErrorCode.UnknownTopicOrPartition,
            { Error: not ErrorCode.None } topic => topic.Error,
            { } topic => topic.Partition(partition.Partition) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.LeaderNotAvailable,
        };
}

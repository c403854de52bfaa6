using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Protocol;

namespace Moldau.Web.Pages;

/// <summary>Reads the sizes of the topics on a page, as far as the brokers report them without delaying the page.</summary>
internal static class ShownSizes
{
    /// <summary>The explanation of a missing size.</summary>
    public const string WhyUnknown =
        "A size is shown if all brokers with a replica report it in time, and only to users who may describe the cluster.";

    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the bytes of all replicas by topic. A topic is omitted if the size of one of its replicas is unknown.</summary>
    public static async Task<Dictionary<string, long>> ReadAsync(IClusterAccess cluster, IReadOnlyList<TopicMetadata> topics)
    {
        using var over = new CancellationTokenSource(LongestWait, cluster.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cluster.Cancellation);
        Dictionary<int, Task<Dictionary<TopicPartition, long>>> answers = topics
            .SelectMany(ReplicasOf)
            .GroupBy(static replica => replica.Broker, static replica => replica.Partition)
            .ToDictionary(static partitions => partitions.Key, partitions => AskAsync(cluster, partitions.Key, partitions, either.Token));
        await Task.WhenAll(answers.Values);
        Dictionary<string, long> sizes = new(StringComparer.Ordinal);
        foreach (TopicMetadata topic in topics)
        {
            long? sum = 0;
            foreach ((int broker, TopicPartition partition) in ReplicasOf(topic))
                sum = (await answers[broker]).TryGetValue(partition, out long bytes) ? sum + bytes : null;
            if (sum is { } complete && topic.Partitions.Count > 0)
                sizes[topic.Name] = complete;
        }

        return sizes;
    }

    private static IEnumerable<(int Broker, TopicPartition Partition)> ReplicasOf(TopicMetadata topic) =>
        from partition in topic.Partitions
        from broker in partition.Replicas
        select (broker, new TopicPartition(topic.Name, partition.Number));

    // Returns no sizes if the broker refuses the request, is down, or is too slow.
    private static async Task<Dictionary<TopicPartition, long>> AskAsync(
        IClusterAccess cluster,
        int broker,
        IEnumerable<TopicPartition> partitions,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<LogDirDescription> directories;
        try
        {
            directories = await cluster.Admin.Cluster.DescribeLogDirsOnceAsync(broker, partitions, cancellation);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            return [];
        }

        Dictionary<TopicPartition, long> sizes = [];
        foreach (LogDirReplica replica in directories.SelectMany(static each => each.Replicas).Where(static each => !each.IsFuture))
            sizes[replica.Partition] = replica.Bytes;
        return sizes;
    }
}

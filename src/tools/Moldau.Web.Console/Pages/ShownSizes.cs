using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Usage;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Reads the sizes of the topics on a page, as far as the brokers report them without delaying the page.</summary>
internal static class ShownSizes
{
    /// <summary>The explanation of a missing size.</summary>
    public const string WhyUnknown =
        "A size is shown if all brokers with a replica report it in time. That of a single replica needs describe on the cluster.";

    /// <summary>How long a page waits for figures that it can do without.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the bytes of all replicas by topic. A topic is omitted if the size of one of its replicas is unknown.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="topics">The topics.</param>
    /// <param name="silent">Receives the brokers that are down or too slow.</param>
    public static async Task<Dictionary<string, long>> ReadAsync(
        IClusterAccess cluster,
        IReadOnlyList<TopicMetadata> topics,
        ISet<int>? silent = null
    )
    {
        silent ??= new HashSet<int>();
        Dictionary<(int, TopicPartition), long> replicas = await OfReplicasAsync(cluster, topics.SelectMany(ReplicasOf), silent);
        // Kafka's API needs a permission on the cluster, and Moldau's own report only one on the topic.
        if (replicas.Count == 0 && topics.Count > 0 && silent.Count == 0)
            return (await ClusterUsage.ReadAsync(cluster, topics, LongestWait)).Sizes();
        return topics
            .Where(topic => topic.Partitions.Count > 0 && ReplicasOf(topic).All(replicas.ContainsKey))
            .ToDictionary(static topic => topic.Name, topic => ReplicasOf(topic).Sum(replica => replicas[replica]), StringComparer.Ordinal);
    }

    /// <summary>Returns the bytes of each replica whose size is reported.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="replicas">The replicas.</param>
    /// <param name="silent">Receives the brokers that are down or too slow.</param>
    public static async Task<Dictionary<(int Broker, TopicPartition Partition), long>> OfReplicasAsync(
        IClusterAccess cluster,
        IEnumerable<(int Broker, TopicPartition Partition)> replicas,
        ISet<int>? silent
    )
    {
        using var over = new CancellationTokenSource(LongestWait, cluster.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cluster.Cancellation);
        Dictionary<int, Task<IReadOnlyList<LogDirDescription>?>> answers = replicas
            .GroupBy(static replica => replica.Broker, static replica => replica.Partition)
            .ToDictionary(static partitions => partitions.Key, partitions => AskAsync(cluster, partitions.Key, partitions, either.Token));
        Dictionary<(int, TopicPartition), long> sizes = [];
        foreach ((int broker, Task<IReadOnlyList<LogDirDescription>?> answer) in answers)
        {
            IReadOnlyList<LogDirDescription>? directories = await answer;
            if (directories is null)
                silent?.Add(broker);
            foreach (
                LogDirReplica replica in (directories ?? []).SelectMany(static each => each.Replicas).Where(static each => !each.IsFuture)
            )
                sizes[(broker, replica.Partition)] = replica.Bytes;
        }

        return sizes;
    }

    /// <summary>Writes why sizes are missing, with the brokers that have not reported them.</summary>
    public static void WriteWhyUnknown(Html html, IReadOnlyCollection<int> silent) =>
        html.Write(
            $"<p class=\"hint\">{WhyUnknown}{(silent.Count == 0 ? "" : $" Missing: broker {string.Join(", ", silent.Order())}.")}</p>"
        );

    private static IEnumerable<(int Broker, TopicPartition Partition)> ReplicasOf(TopicMetadata topic) =>
        from partition in topic.Partitions
        from broker in partition.Replicas
        select (broker, new TopicPartition(topic.Name, partition.Number));

    // Returns null if the broker is down or too slow, and no directories if it refuses the request.
    private static async Task<IReadOnlyList<LogDirDescription>?> AskAsync(
        IClusterAccess cluster,
        int broker,
        IEnumerable<TopicPartition> partitions,
        CancellationToken cancellation
    )
    {
        try
        {
            return await cluster.Admin.Cluster.DescribeLogDirsOnceAsync(broker, partitions, cancellation);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            return e is KafkaException { Code: var code } && AccessErrors.IsRefusal(code) ? [] : null;
        }
    }
}

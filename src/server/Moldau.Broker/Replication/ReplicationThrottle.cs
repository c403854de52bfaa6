using System.Collections.Immutable;
using Moldau.Broker.Quotas;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Replication;

/// <summary>
/// Limits the bytes per second of throttled replicas on this node (KIP-73), on the side of the leader or of the follower. Replicas that are
/// in sync are never delayed, but their bytes count: otherwise a throttle would remove them from the ISR. Thread-safe; only the metadata
/// publisher calls <see cref="Apply"/>.
/// </summary>
/// <param name="nodeId">The id of this node.</param>
/// <param name="rateKey">The key of the maximum rate, which brokers have.</param>
/// <param name="replicasKey">The key of the throttled replicas, which topics have.</param>
/// <param name="rate">Measures the throttled replicas.</param>
internal sealed class ReplicationThrottle(
    int nodeId,
    ConfigKey<long> rateKey,
    ConfigKey<IReadOnlyList<string>?> replicasKey,
    TransferRate rate
)
{
    private const string AllReplicas = "*";

    // The throttled partitions by topic; an empty set stands for all.
    private ImmutableDictionary<string, ImmutableHashSet<int>> throttled = ImmutableDictionary<string, ImmutableHashSet<int>>.Empty;
    private long limit = rateKey.Default;

    /// <summary>Gets for how long the throttled replicas that are not in sync must wait.</summary>
    public TimeSpan Delay => Volatile.Read(ref limit) is var max && max == long.MaxValue ? TimeSpan.Zero : rate.TimeAbove(max);

    /// <summary>Returns whether a replica is throttled.</summary>
    public bool Includes(TopicPartition partition) =>
        Volatile.Read(ref throttled).TryGetValue(partition.Topic, out ImmutableHashSet<int>? numbers)
        && (numbers.IsEmpty || numbers.Contains(partition.Partition));

    /// <summary>Returns whether a replica is throttled, and a rate is set for it.</summary>
    public bool HasRateFor(TopicPartition partition) => Volatile.Read(ref limit) != long.MaxValue && Includes(partition);

    /// <summary>
    /// Returns whether nothing may be sent for a replica now. The caller makes an exception for replicas that are in sync.
    /// </summary>
    public bool IsDelayed(TopicPartition partition) => Includes(partition) && Delay > TimeSpan.Zero;

    /// <summary>Counts the bytes that were transferred for a replica, if it is throttled.</summary>
    public void Record(TopicPartition partition, int bytes)
    {
        if (bytes > 0 && Includes(partition))
            rate.Record(bytes);
    }

    /// <summary>Takes over changed configurations.</summary>
    public void Apply(IReadOnlyList<ConfigResource> changed, MetadataImage image)
    {
        foreach (ConfigResource resource in changed)
        {
            if (resource.Type == ConfigResourceType.Topic)
                Volatile.Write(ref throttled, With(resource, image));
        }

        Volatile.Write(ref limit, RateOf(rateKey, image, nodeId));
    }

    private ImmutableDictionary<string, ImmutableHashSet<int>> With(ConfigResource topic, MetadataImage image)
    {
        if (
            !image.Configs.Of(topic).TryGetValue(replicasKey.Name, out string? text)
            || !replicasKey.Takes(text)
            || replicasKey.Parse(text) is not { Count: > 0 } replicas
        )
            return throttled.Remove(topic.Name);
        if (replicas is [AllReplicas])
            return throttled.SetItem(topic.Name, []);
        ImmutableHashSet<int> own =
        [
            .. from replica in replicas let pair = replica.Split(':') where int.Parse(pair[1]) == nodeId select int.Parse(pair[0]),
        ];
        return own.IsEmpty ? throttled.Remove(topic.Name) : throttled.SetItem(topic.Name, own);
    }

    /// <summary>Returns a throttle of a broker in bytes per second, which only the metadata can set; the default is unlimited.</summary>
    public static long RateOf(ConfigKey<long> rateKey, MetadataImage image, int nodeId)
    {
        foreach (ConfigResource place in (ReadOnlySpan<ConfigResource>)[ConfigResource.Broker(nodeId), ConfigResource.ClusterDefault])
        {
            if (image.Configs.Of(place).TryGetValue(rateKey.Name, out string? text) && rateKey.Takes(text))
                return rateKey.Parse(text);
        }

        return rateKey.Default;
    }
}

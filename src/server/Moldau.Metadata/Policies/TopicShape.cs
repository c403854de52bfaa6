using Moldau.Metadata.Image;

namespace Moldau.Metadata.Policies;

/// <summary>Represents what a policy judges of a topic, or of those of its partitions that a request changes.</summary>
/// <param name="Name">The name of the topic.</param>
/// <param name="Values">Its configs.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Replicas">The number of replicas of all these partitions together.</param>
/// <param name="Factor">The lowest replication factor among them.</param>
public sealed record TopicShape(string Name, TopicValues Values, int Partitions, long Replicas, int Factor)
{
    /// <summary>Gets <c>retention.bytes</c> times the replicas; 0 if the retention is unlimited.</summary>
    public Int128 Bytes => (Int128)(Values.RetentionBytes ?? 0) * Replicas;

    /// <summary>
    /// Returns the shape of partitions. A reassignment may complete or be cancelled, so a partition counts with the worse of both results.
    /// </summary>
    public static TopicShape Of(string name, TopicValues values, IEnumerable<PartitionRegistration> partitions)
    {
        int count = 0;
        long replicas = 0;
        int factor = int.MaxValue;
        foreach (PartitionRegistration partition in partitions)
        {
            int original = partition.Replicas.Length - partition.AddingReplicas.Length;
            int target = partition.Replicas.Length - partition.RemovingReplicas.Length;
            count++;
            replicas += Math.Max(original, target);
            factor = Math.Min(factor, Math.Min(original, target));
        }

        return new TopicShape(name, values, count, replicas, factor);
    }
}

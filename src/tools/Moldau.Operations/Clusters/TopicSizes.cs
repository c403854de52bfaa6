using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Computes the size of topics on the disks of all brokers, replicas included.</summary>
internal static class TopicSizes
{
    /// <summary>Returns the size and the number of replicas by topic.</summary>
    public static Dictionary<string, (long Bytes, int Replicas)> Of(IEnumerable<LogDirDescription> directories)
    {
        var sizes = new Dictionary<string, (long Bytes, int Replicas)>(StringComparer.Ordinal);
        foreach (LogDirReplica replica in directories.SelectMany(static directory => directory.Replicas))
        {
            (long bytes, int replicas) = sizes.GetValueOrDefault(replica.Partition.Topic);
            sizes[replica.Partition.Topic] = (bytes + replica.Bytes, replicas + 1);
        }

        return sizes;
    }

    /// <summary>Returns the size and the number of replicas by topic, as reported by all brokers.</summary>
    public static async Task<Dictionary<string, (long Bytes, int Replicas)>> ReadAsync(IClusterAccess session)
    {
        List<LogDirDescription> directories = [];
        foreach (int broker in (await session.Admin.Cluster.DescribeAsync(session.Cancellation)).Brokers.Select(static broker => broker.Id))
            directories.AddRange(await session.Admin.Cluster.DescribeLogDirsAsync(broker, session.Cancellation));
        return Of(directories);
    }
}

using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>
/// Computes how much new data the disks of a broker can take. The broker chooses the directory of a new replica without regard to free
/// space, so the fullest one decides.
/// </summary>
internal static class DiskRoom
{
    /// <summary>
    /// Returns the number of bytes that can be copied to a broker; <see cref="long.MaxValue"/> if it does not report its free space.
    /// </summary>
    /// <param name="directories">The log directories of the broker.</param>
    /// <param name="copying">The partitions that are already being copied to the broker.</param>
    /// <param name="sizes">The size of each partition.</param>
    public static long Of(
        IReadOnlyList<LogDirDescription> directories,
        IEnumerable<TopicPartition> copying,
        IReadOnlyDictionary<TopicPartition, long> sizes
    )
    {
        long[] free =
        [
            .. directories
                .Where(static directory => directory.Error == ErrorCode.None && !directory.IsCordoned)
                .Select(static directory => directory.UsableBytes),
        ];
        if (free.Any(static bytes => bytes < 0))
            return long.MaxValue;
        long room = BalancedVolume.RoomOf(free);
        ILookup<TopicPartition, long> copied = directories
            .SelectMany(static directory => directory.Replicas)
            .ToLookup(static replica => replica.Partition, static replica => replica.Bytes);
        return Math.Max(0, room - copying.Sum(partition => Math.Max(0, sizes.GetValueOrDefault(partition) - copied[partition].Sum())));
    }

    /// <summary>Returns the volumes of the log directories that work; none if the size of one is unknown.</summary>
    public static BalancedVolume[] VolumesOf(IReadOnlyList<LogDirDescription> directories)
    {
        LogDirDescription[] working = [.. directories.Where(static directory => directory.Error == ErrorCode.None)];
        return Array.Exists(working, static directory => directory.TotalBytes <= 0)
            ? []
            :
            [
                .. working.Select(static directory => new BalancedVolume(
                    directory.TotalBytes,
                    directory.UsableBytes,
                    directory
                        .Replicas.AggregateBy(static each => each.Partition, 0L, static (sum, each) => sum + each.Bytes)
                        .ToDictionary(),
                    !directory.IsCordoned
                )),
            ];
    }
}

using Moldau.Broker.Scheduling;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Represents a log in a directory.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Bytes">The size on the disk.</param>
/// <param name="OffsetLag">How far it is behind the high watermark, or a copy behind its log; -1 if that is unknown.</param>
/// <param name="IsFuture">Whether it is the copy of a log that is being moved here.</param>
internal readonly record struct DescribedLog(TopicPartition Partition, long Bytes, long OffsetLag, bool IsFuture);

/// <summary>Represents a log directory.</summary>
/// <param name="Path">The full path.</param>
/// <param name="IsCordoned">Whether it gets no new replicas.</param>
/// <param name="TotalBytes">The size of the volume; -1 if it is unknown.</param>
/// <param name="UsableBytes">The space for records; -1 if it is unknown.</param>
/// <param name="Logs">Its logs; null if it is offline.</param>
internal sealed record DescribedDirectory(
    string Path,
    bool IsCordoned,
    long TotalBytes,
    long UsableBytes,
    IReadOnlyList<DescribedLog>? Logs
);

/// <summary>Describes the log directories of this node and the logs in them. Thread-safe.</summary>
internal sealed class DirectoryUsage(LogStore store, PartitionTable partitions, IScheduler scheduler)
{
    private const long Unknown = -1;

    private readonly DirectoryThreads threads = new(scheduler);

    /// <summary>Returns all directories, with the logs of some partitions; null stands for all.</summary>
    public async Task<List<DescribedDirectory>> DescribeAsync(HashSet<TopicPartition>? asked)
    {
        PartitionLog[] logs =
        [
            .. store.LogsWhere(log => log.Partition.Topic != TopicNames.ClusterMetadata && asked?.Contains(log.Partition) != false),
        ];
        List<DescribedDirectory> described = [];
        foreach (LogDirectory directory in store.Directories)
        {
            (long total, long usable) = directory.IsOffline ? (Unknown, Unknown) : await MeasureAsync(directory);
            List<DescribedLog>? inside = directory.IsOffline
                ? null
                : [.. logs.Where(log => log.Directory == directory).Select(Describe), .. MovesTo(directory, asked)];
            described.Add(new DescribedDirectory(Path.GetFullPath(directory.Path), directory.IsCordoned, total, usable, inside));
        }

        return described;
    }

    // A disk that hangs does not answer. The unknown size of its volume does not affect the logs in the directory.
    private async Task<(long Total, long Usable)> MeasureAsync(LogDirectory directory)
    {
        (long, long) hangs = (-1, 0),
            size = hangs;
        if (directory.IsBlocked)
            return hangs;
        Task measured = threads.RunAsync(directory.Path, () => size = Measure(directory));
        return await measured.EndsWithinAsync(Limits.DirectoryReadTime, scheduler) ? size : hangs;
    }

    private static (long Total, long Usable) Measure(LogDirectory directory)
    {
        try
        {
            // No space can be used while records are refused, also if a quota is the reason.
            return (directory.TotalBytes, directory.CanStoreRecords ? directory.FreeBytes : 0);
        }
        catch (IOException)
        {
            return (-1, -1);
        }
    }

    private DescribedLog Describe(PartitionLog log) =>
        new(
            log.Partition,
            log.SizeInBytes,
            partitions.Of(log.Partition) is { } hosted ? Math.Max(0, hosted.HighWatermark - log.LogEndOffset) : Unknown,
            IsFuture: false
        );

    private IEnumerable<DescribedLog> MovesTo(LogDirectory directory, HashSet<TopicPartition>? asked) =>
        from move in store.Moves.Running
        where move.Target == directory && asked?.Contains(move.Log.Partition) != false
        select new DescribedLog(move.Log.Partition, move.SizeInBytes, move.OffsetLag, IsFuture: true);
}

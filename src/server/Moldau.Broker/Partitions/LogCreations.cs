using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Creates logs without waiting for long: one that is placed on a disk that hangs must not hold up the partitions on the others. Used by
/// the metadata publisher only.
/// </summary>
internal sealed class LogCreations(LogStore store, IScheduler scheduler)
{
    private const string Threads = "new logs";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly HashSet<(Uuid TopicId, int Partition)> unfinished = [];

    /// <summary>Creates a log. On a node with one directory nothing else could go on meanwhile.</summary>
    /// <exception cref="DiskException">The creation takes too long. The log may exist later.</exception>
    public PartitionLog Create((Uuid TopicId, int Partition) partition, Func<PartitionLog> create)
    {
        if (store.Directories.Count <= 1)
            return create();
        lock (unfinished)
        {
            if (!unfinished.Add(partition))
                throw TooSlow();
        }

        PartitionLog? created = null;
        bool isDone = scheduler.RunWithin(Threads, Patience, () =>
        {
            try
            {
                created = create();
            }
            finally
            {
                lock (unfinished)
                    unfinished.Remove(partition);
            }
        });
        return isDone ? created! : throw TooSlow();
    }

    private static DiskException TooSlow() => new(DiskFailure.InUse, "", "the disk of the log directory does not answer");
}

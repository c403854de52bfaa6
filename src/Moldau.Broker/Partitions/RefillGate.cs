using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Decides which logs are filled from the backup before they are served, and begins that. Used by <see cref="PartitionApplier"/>.</summary>
internal sealed class RefillGate(ILogRefill refill, LogStore store, int nodeId)
{
    /// <summary>Returns whether a partition that is being opened waits for its refill, and begins that if the log is missing or incomplete.</summary>
    /// <exception cref="IOException">The log cannot be created.</exception>
    public bool Holds(PartitionChange change, PartitionLog? log, LogConfig config)
    {
        if (log is not null && refill.IsRunning(log))
            return true;
        var name = new TopicPartition(change.Topic, change.Partition);
        bool isOffline = log is null && (Own(change).MayBeOffline || store.IsOffline(name));
        if (isOffline || (log is not null && log.TopicId != Uuid.Zero) || !IsForRefill(change, hasLog: log is not null))
            return false;
        // What an interrupted attempt has left is kept aside: it may also be a log whose id was lost.
        store.PutAside(name);
        Begin(change, config);
        return true;
    }

    /// <summary>
    /// Returns whether a replica that is about to lead must be replaced with the backup: it has returned with a volume and lacks saved
    /// records, or it is empty and has won an unclean election. Null while the backup is being read.
    /// </summary>
    public bool? IsOutdated(HostedPartition hosted, PartitionChange change) =>
        hosted.ReturnMark is not null
            ? refill.HasGoneOnWithout(hosted.Log, change)
            : hosted.LogEndOffset == 0 && Own(change).LeadsUncleanly && refill.MayHaveRecords(hosted);

    /// <summary>Begins to fill a new log in place of one that is no longer served. Its records are kept in a stray folder.</summary>
    /// <exception cref="IOException">The log cannot be created.</exception>
    public void Replace(PartitionLog log, PartitionChange change)
    {
        if (log.LogEndOffset == Offset.Zero)
            store.Delete(log.Partition);
        else
            store.PutAside(log.Partition);
        Begin(change, log.Config);
    }

    private OwnReplica Own(PartitionChange change) => new(change.After!, nodeId, store);

    private bool IsForRefill(PartitionChange change, bool hasLog)
    {
        OwnReplica own = Own(change);
        // If an only replica has lost its disk, no other can return with newer records than the backup has.
        return (change.After!.Replicas.Length == 1 && own.IsDirectoryGone)
            || ((hasLog || !own.IsDirectoryGone) && refill.IsFor(change.After, nodeId))
            || (hasLog && own.LeadsUncleanly)
            || (own.IsLastCandidate && store.Returned.Find(change.TopicId, change.Partition) is not null);
    }

    private void Begin(PartitionChange change, LogConfig config)
    {
        var name = new TopicPartition(change.Topic, change.Partition);
        PartitionLog created = store.Create(name, Uuid.Zero, config, Own(change).Directory);
        refill.Begin(created, change, () => store.Find(name) == created);
    }
}

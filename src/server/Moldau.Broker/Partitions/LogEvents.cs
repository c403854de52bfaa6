using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Handles the events of the logs: forwards appends and flushes to the partition, flushes of the metadata log to the quorum, and the
/// failure of a log directory to all parts that use it.
/// </summary>
internal sealed class LogEvents(
    PartitionTable partitions,
    TopicPartition metadataLog,
    Action<Exception> allDirectoriesFailed,
    ILogger logger
) : ILogListener
{
    /// <summary>
    /// Raised when the metadata log was flushed, and when a log directory has failed, because the quorum may be waiting for a flush that
    /// will not complete.
    /// </summary>
    public event Action? MetadataLogFlushed;

    /// <summary>Raised when the metadata log has new damage.</summary>
    public event Action? MetadataLogDamaged;

    /// <summary>Raised after the flush of a partition. Called by many threads.</summary>
    public event Action<PartitionLog>? PartitionFlushed;

    /// <summary>Raised when the log of a partition has new damage, with the lock of the log held.</summary>
    public event Action? LogDamaged;

    /// <summary>Raised when a file other than a segment is damaged.</summary>
    public event Action<DamagedFile>? OtherFileDamaged;

    /// <summary>Raised when a log directory has failed, and others are left.</summary>
    public event Action? DirectoryFailed;

    /// <summary>Raised when a log directory has become unable or able to store records.</summary>
    public event Action? DirectoryRoomChanged;

    /// <summary>Raised repeatedly while writes to a log directory hang, and once after that.</summary>
    public event Action<LogDirectory>? DirectoryBlocked;

    /// <summary>Gets or sets the log store. Null while it is being opened.</summary>
    public LogStore? Store { get; set; }

    public void Appended(PartitionLog log) => partitions.Of(log.Partition)?.Appended();

    public void Flushed(PartitionLog log)
    {
        if (log.Partition == metadataLog)
        {
            MetadataLogFlushed?.Invoke();
            return;
        }

        partitions.Of(log.Partition)?.Flushed();
        PartitionFlushed?.Invoke(log);
    }

    public void StartChanged(PartitionLog log) => partitions.Of(log.Partition)?.WakeAll();

    public void Damaged(PartitionLog log)
    {
        partitions.Of(log.Partition)?.WakeAll();
        (log.Partition == metadataLog ? MetadataLogDamaged : LogDamaged)?.Invoke();
    }

    public void FileDamaged(DamagedFile file) => OtherFileDamaged?.Invoke(file);

    public void RoomChanged(LogDirectory directory) => DirectoryRoomChanged?.Invoke();

    public void Blocked(LogDirectory directory) => DirectoryBlocked?.Invoke(directory);

    public void Failed(LogDirectory directory, Exception cause)
    {
        // Without the last directory, or the one of the metadata log, the node stops and logs the failure itself.
        bool isLast = Store is { } all && all.Directories.All(static each => each.IsOffline);
        if (!isLast && Store?.Find(metadataLog)?.Directory != directory)
            logger.DirectoryOffline(directory.Path, cause.Message, DirectoryAdvice.For(cause));
        // The metadata log may be in this directory. The quorum then notices the failure instead of waiting for the flush.
        MetadataLogFlushed?.Invoke();
        // Requests that wait for the high watermark of a failed log get an error.
        foreach (HostedPartition partition in partitions.All)
        {
            if (partition.Log.Directory == directory)
                partition.WakeAll();
        }

        if (isLast)
            allDirectoriesFailed(
                new IOException(
                    $"all log directories have failed, the last one was {directory.Path}: {cause.Message}. {DirectoryAdvice.For(cause)}",
                    cause
                )
            );
        else
            DirectoryFailed?.Invoke();
    }
}

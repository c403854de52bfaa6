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
    Action metadataLogFlushed,
    Action directoryFailed,
    Action<Exception> allDirectoriesFailed,
    ILogger logger
) : ILogListener
{
    /// <summary>Gets or sets the log store. Null while it is being opened.</summary>
    public LogStore? Store { get; set; }

    /// <summary>Gets or sets an action that is called after the flush of a partition.</summary>
    public Action<PartitionLog>? PartitionFlushed { get; set; }

    public void Appended(PartitionLog log) => partitions.Of(log.Partition)?.Appended();

    public void Flushed(PartitionLog log)
    {
        if (log.Partition == metadataLog)
        {
            metadataLogFlushed();
            return;
        }

        partitions.Of(log.Partition)?.Flushed();
        PartitionFlushed?.Invoke(log);
    }

    /// <summary>Gets or sets an action that is called when a log directory has become unable or able to store records.</summary>
    public Action? DirectoryRoomChanged { get; set; }

    /// <summary>Gets or sets an action that is called while writes to a log directory hang, and once after that.</summary>
    public Action<LogDirectory>? DirectoryBlocked { get; set; }

    /// <summary>Gets or sets an action that is called when a log has new damage.</summary>
    public Action? LogDamaged { get; set; }

    /// <summary>Gets or sets an action that is called when a file other than a segment is damaged.</summary>
    public Action<DamagedFile>? OtherFileDamaged { get; set; }

    /// <summary>Gets or sets an action that is called when the metadata log has new damage.</summary>
    public Action? MetadataLogDamaged { get; set; }

    public void Damaged(PartitionLog log) => (log.Partition == metadataLog ? MetadataLogDamaged : LogDamaged)?.Invoke();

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
        metadataLogFlushed();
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
            directoryFailed();
    }
}

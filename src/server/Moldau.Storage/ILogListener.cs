using Moldau.Storage.Integrity;

namespace Moldau.Storage;

/// <summary>
/// Receives notifications of logs. Called outside all locks, on the thread that did the work: that of the append, or one of the scheduler
/// after a flush. Implementations must not block.
/// </summary>
public interface ILogListener
{
    /// <summary>Called when records were appended and <see cref="PartitionLog.LogEndOffset"/> has risen.</summary>
    void Appended(PartitionLog log) { }

    /// <summary>
    /// Called when a requested flush is done and <see cref="PartitionLog.FlushedOffset"/> has risen, by this flush or an earlier one.
    /// </summary>
    void Flushed(PartitionLog log) { }

    /// <summary>Called when <see cref="LogDirectory.CanStoreRecords"/> has changed.</summary>
    void RoomChanged(LogDirectory directory) { }

    /// <summary>
    /// Called twice a second while <see cref="LogDirectory.IsBlocked"/> holds, because more threads may have been caught by the disk, and
    /// once when it has ended.
    /// </summary>
    void Blocked(LogDirectory directory) { }

    /// <summary>
    /// Called when <see cref="PartitionLog.Damage"/> has grown, unlike the others with the lock of the log held. Not called for what was
    /// found while the log was opened.
    /// </summary>
    void Damaged(PartitionLog log) { }

    /// <summary>Called when <see cref="PartitionLog.LogStartOffset"/> has changed, for any reason, with the lock of the log held.</summary>
    void StartChanged(PartitionLog log) { }

    /// <summary>Called when another file than a segment was found damaged, also before the listener was set. Locks may be held.</summary>
    void FileDamaged(DamagedFile file) { }

    /// <summary>Called once when a log directory goes offline. From then on its logs return KAFKA_STORAGE_ERROR.</summary>
    void Failed(LogDirectory directory, Exception cause) { }
}

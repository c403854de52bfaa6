namespace Moldau.Storage;

/// <summary>
/// Receives notifications of logs. Called outside all locks, on the thread that did the work: that of the append, or one of the scheduler
/// after a flush. Implementations must not block.
/// </summary>
public interface ILogListener
{
    /// <summary>Called when records were appended and <see cref="PartitionLog.LogEndOffset"/> has risen.</summary>
    void Appended(PartitionLog log);

    /// <summary>
    /// Called when a requested flush is done and <see cref="PartitionLog.FlushedOffset"/> has risen, by this flush or an earlier one.
    /// </summary>
    void Flushed(PartitionLog log);

    /// <summary>Called when <see cref="LogDirectory.CanStoreRecords"/> has changed.</summary>
    void RoomChanged(LogDirectory directory) { }

    /// <summary>
    /// Called twice a second while <see cref="LogDirectory.IsBlocked"/> holds, because more threads may have been caught by the disk, and
    /// once when it has ended.
    /// </summary>
    void Blocked(LogDirectory directory) { }

    /// <summary>Called once when a log directory goes offline. From then on its logs return KAFKA_STORAGE_ERROR.</summary>
    void Failed(LogDirectory directory, Exception cause);
}

using Moldau.Storage.Journaling;

namespace Moldau.Storage.Logs;

/// <summary>
/// Represents a log in the flushes of its directory: the requested flush, the one in progress, and its part of the backlog. A log that is
/// moved gets a new ticket, so that two directories never share one.
/// </summary>
internal sealed class FlushTicket
{
    // Both only grow, so that a round of the journal and a flush in place can cover the same bytes.
    private long appended,
        settled;

    public FlushTicket(LogState log, PartitionLog owner)
    {
        Log = log;
        Owner = owner;
        Round = new RoundTicket(this);
    }

    /// <summary>Gets the state of the log in this directory.</summary>
    public LogState Log { get; }

    /// <summary>Gets the log that is passed to the listener.</summary>
    public PartitionLog Owner { get; }

    /// <summary>Gets all bytes that have entered the backlog. A flush that begins now covers them.</summary>
    public long AppendedBytes => Volatile.Read(ref appended);

    /// <summary>Gets the place of the log in the rounds of the journal.</summary>
    public RoundTicket Round { get; }

    /// <summary>Gets or sets the requested scope. Guarded by the lock of the group commit.</summary>
    public FlushScope? Asked { get; set; }

    /// <summary>Gets or sets the queue in which the log waits; null if there is none. Guarded by the same lock.</summary>
    public object? Queue { get; set; }

    /// <summary>Gets or sets the scope of the flush in progress; null if there is none. Set with the same lock.</summary>
    public FlushScope? Covered { get; set; }

    /// <summary>Gets or sets the bytes that the flush in progress may have in flight.</summary>
    public long FlightBytes { get; set; }

    /// <summary>Gets or sets the timestamp at which the flush of the group commit began; 0 if there is none.</summary>
    public long BegunAt
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets whether the last <see cref="Run"/> had records to write.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>Gets the action that flushes <see cref="Covered"/>. Blocking.</summary>
    public Action Run => field ??= Log.Directory.Scheduler.Guard(Flush);

    /// <summary>Adds an append to the backlog. The caller then requests a flush.</summary>
    public void Appended(int bytes)
    {
        Log.Directory.Io.Backlog.Add(bytes);
        Interlocked.Add(ref appended, bytes);
    }

    /// <summary>Removes the appends up to a value of <see cref="AppendedBytes"/> from the backlog, because they are durable.</summary>
    public void Settle(long upTo)
    {
        for (long before; (before = Volatile.Read(ref settled)) < upTo; )
        {
            if (Interlocked.CompareExchange(ref settled, upTo, before) == before)
                Log.Directory.Io.Backlog.Remove(upTo - before);
        }
    }

    private void Flush()
    {
        HasWritten = LogWriteBack.DirtyBytes(Log, Covered!.Value) > 0;
        if (Covered == FlushScope.Mark)
        {
            Log.Mark.CreateDurablyIfWanted(Log);
            Log.Directory.Io.Progressed();
            return;
        }

        Log.Mark.CreateIfWanted(Log);
        LogFlush.Run(Log, Covered.Value);
    }
}

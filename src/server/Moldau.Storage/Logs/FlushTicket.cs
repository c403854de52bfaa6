using Moldau.Storage.Journaling;

namespace Moldau.Storage.Logs;

/// <summary>
/// Represents a log in the flushes of its directory: the requested flush, the one in progress, and its part of the backlog. A log that is
/// moved gets a new ticket, so that two directories never share one.
/// </summary>
internal sealed class FlushTicket(LogState log, PartitionLog owner)
{
    // Both only grow, so that a round of the journal and a flush in place can cover the same bytes.
    private long appended,
        settled;
    private bool waitsForJournal;

    // Whether the ticket is in a round, and later appends do not queue it again. Used by the thread of the journal.
    private bool isTaken;

    /// <summary>Gets the state of the log in this directory.</summary>
    public LogState Log { get; } = log;

    /// <summary>Gets the log that is passed to the listener.</summary>
    public PartitionLog Owner { get; } = owner;

    /// <summary>Gets all bytes that have entered the backlog. A flush that begins now covers them.</summary>
    public long AppendedBytes => Volatile.Read(ref appended);

    /// <summary>Gets or sets the log that was queued for the journal before this one.</summary>
    public FlushTicket? QueuedAfter { get; set; }

    /// <summary>Gets the <see cref="AppendedBytes"/> at the beginning of the journal's last round.</summary>
    public long JournaledBytes { get; private set; }

    /// <summary>Gets or sets what the last round of the journal has done for the log.</summary>
    public JournalOutcome Outcome { get; set; }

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

    /// <summary>Marks the log as queued for the journal. Returns false if it is already.</summary>
    public bool TryQueueForJournal() => !Interlocked.Exchange(ref waitsForJournal, true);

    /// <summary>Records that a round of the journal has taken the log from the queue. Returns the log that was queued before it.</summary>
    public FlushTicket? TakeFromQueue()
    {
        FlushTicket? before = QueuedAfter;
        (QueuedAfter, isTaken) = (null, true);
        return before;
    }

    /// <summary>Records that a frame is about to cover the log. Later appends queue it again.</summary>
    public void JoinRound()
    {
        LeaveRound();
        JournaledBytes = AppendedBytes;
    }

    /// <summary>Undoes <see cref="JoinRound"/>. Returns false if an append has queued the log again.</summary>
    public bool TryStayInRound() => isTaken = TryQueueForJournal();

    /// <summary>Lets later appends queue the log again, unless they can already.</summary>
    public void LeaveRound()
    {
        if (isTaken)
            Interlocked.Exchange(ref waitsForJournal, false);
        isTaken = false;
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

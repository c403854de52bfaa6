using Moldau.Storage.Journaling;

namespace Moldau.Storage.Logs;

/// <summary>
/// Represents a log in the group commit of its directory: the requested flush, and the one in progress. A log that is moved gets a new
/// ticket, so that the group commits of two directories never share one.
/// </summary>
internal sealed class FlushTicket(LogState log, PartitionLog owner)
{
    private int paceWindow;

    /// <summary>Gets the state of the log in this directory.</summary>
    public LogState Log { get; } = log;

    /// <summary>Gets or sets whether the log is queued for the journal. Guarded by the lock of its rounds.</summary>
    public bool WaitsForJournal { get; set; }

    /// <summary>Gets the window in which <see cref="JournalPace"/> has last counted the log. Guarded by the same lock.</summary>
    public ref int PaceWindow => ref paceWindow;

    /// <summary>Gets or sets what the last round of the journal has done for the log.</summary>
    public JournalOutcome Outcome { get; set; }

    /// <summary>Gets the log that is passed to the listener.</summary>
    public PartitionLog Owner { get; } = owner;

    /// <summary>Gets or sets the requested scope. Guarded by the lock of the group commit.</summary>
    public FlushScope? Asked { get; set; }

    /// <summary>Gets or sets the scope of the flush in progress. Used by the group commit only.</summary>
    public FlushScope Covered { get; set; }

    /// <summary>Gets or sets the timestamp at which the flush of the group commit began; 0 if there is none.</summary>
    public long BegunAt
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets the action that flushes <see cref="Covered"/>. Blocking.</summary>
    public Action Run => field ??= Log.Directory.Scheduler.Guard(Flush);

    private void Flush()
    {
        Log.Mark.CreateIfWanted(Log);
        LogFlush.Run(Log, Covered);
    }
}

using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents a log in the queue of the <see cref="JournalRounds"/>. Any thread may queue it. From then on it belongs to their thread.
/// </summary>
internal sealed class RoundTicket(FlushTicket flush)
{
    private bool isQueued;

    // Whether the ticket is in a round, and later appends do not queue it again.
    private bool isTaken;

    /// <summary>Gets the log.</summary>
    public FlushTicket Flush => flush;

    /// <summary>Gets or sets the log that was queued before this one.</summary>
    public RoundTicket? QueuedAfter { get; set; }

    /// <summary>Gets the <see cref="FlushTicket.AppendedBytes"/> at the beginning of the last round.</summary>
    public long JournaledBytes { get; private set; }

    /// <summary>Gets or sets what the last round has done for the log.</summary>
    public JournalOutcome Outcome { get; set; }

    /// <summary>Marks the log as queued. Returns false if it is already.</summary>
    public bool TryQueue() => !Interlocked.Exchange(ref isQueued, true);

    /// <summary>Records that a round has taken the log from the queue. Returns the log that was queued before it.</summary>
    public RoundTicket? TakeFromQueue()
    {
        RoundTicket? before = QueuedAfter;
        QueuedAfter = null;
        isTaken = true;
        return before;
    }

    /// <summary>Records that a frame is about to cover the log. Later appends queue it again.</summary>
    public void JoinRound()
    {
        LeaveRound();
        JournaledBytes = flush.AppendedBytes;
    }

    /// <summary>Undoes <see cref="JoinRound"/>. Returns false if an append has queued the log again.</summary>
    public bool TryStayInRound()
    {
        isTaken = TryQueue();
        return isTaken;
    }

    /// <summary>Lets later appends queue the log again, unless they can already.</summary>
    public void LeaveRound()
    {
        if (isTaken)
            Interlocked.Exchange(ref isQueued, false);
        isTaken = false;
    }
}

/// <summary>Specifies what a round of the journal has done for a log.</summary>
internal enum JournalOutcome
{
    /// <summary>Its appends are durable.</summary>
    Durable,

    /// <summary>The frame was full.</summary>
    NextRound,

    /// <summary>The frame was full, and a later append has queued the log again.</summary>
    Queued,

    /// <summary>It waits until the ring has room.</summary>
    Held,

    /// <summary>It has to be flushed in place.</summary>
    InPlace,
}

using Moldau.Protocol;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Makes small appends to many logs of a directory durable with one write: what they lack is copied into a frame of a ring of files, and
/// they are flushed in place later. This class is what logs and their directory use. <see cref="JournalState"/> owns the ring and its
/// entries, and three loops change them: <see cref="Rounds"/>, <see cref="Release"/> and <see cref="Growth"/>.
/// See docs/design/durable-writes.md. Thread-safe.
/// </summary>
/// <remarks>
/// An entry overwrites bytes of a segment when it is replayed. Whatever else gives these bytes another meaning (a truncation, a cleaning,
/// another log of the same name) first calls <see cref="Leave"/> or <see cref="Forget"/>. Entries also name the incarnation of their log
/// (<see cref="JournalMark"/>), so that they are void even if the frame that says so is damaged.
/// </remarks>
internal sealed class Journal
{
    private readonly LogDirectory directory;
    private readonly LogStoreOptions options;
    private readonly RingWriter ring;

    public Journal(LogDirectory directory, LogStoreOptions options)
    {
        this.directory = directory;
        this.options = options;
        State = new JournalState(directory.Unique);
        if (options.JournalDirectory is { } root && options.Directories.Contains(directory.Path))
            Volume = new JournalVolume(directory, root, options.Directories.Count);
        ring = new RingWriter(directory, State, Volume);
        Frames = new FrameWriter(directory, State, ring);
        Rounds = new JournalRounds(directory, options);
        Release = new JournalRelease(directory, State, ring);
        Growth = new JournalGrowth(directory, State, ring, options.JournalBytes);
    }

    /// <summary>Gets the volume of the ring; null if the ring is in the log directory.</summary>
    public JournalVolume? Volume { get; }

    /// <summary>Gets the state.</summary>
    public JournalState State { get; }

    /// <summary>Gets the writer of frames.</summary>
    public FrameWriter Frames { get; }

    /// <summary>Gets the loop that gives the waiting logs a frame.</summary>
    public JournalRounds Rounds { get; }

    /// <summary>Gets the loop that flushes the logs of full files in place.</summary>
    public JournalRelease Release { get; }

    /// <summary>Gets the loop that adds and erases files.</summary>
    public JournalGrowth Growth { get; }

    /// <summary>Gets or sets the id of the journal that this start has replayed and deleted; null if there was none.</summary>
    public long? ReplayedId { get; set; }

    /// <summary>Gets whether this thread is changing the journal.</summary>
    public bool IsHeldByThisThread => Frames.IsHeldByThisThread || State.Gate.IsHeldByCurrentThread;

    /// <summary>Gets whether the directory has a ring, or can get one. Takes no lock.</summary>
    public bool IsUsable => IsConfigured && directory.Space.HasAmpleRoom && (State.HasRing || Growth.CanGrow);

    /// <summary>Gets how far the ring is used.</summary>
    public RingUsage Usage
    {
        get
        {
            lock (State.Gate)
                return State.UsageAt(directory.UptimeMs);
        }
    }

    /// <summary>Gets whether a file has records, also void ones.</summary>
    public bool HasRecords
    {
        get
        {
            lock (State.Gate)
                return State.Ring.HasRecords;
        }
    }

    private bool IsConfigured => options.JournalBytes > 0;

    /// <summary>Returns how much of a log is waiting. Only a hint without the lock of the log.</summary>
    public FlushFacts SizesOf(LogState log, bool canUseJournal) =>
        new()
        {
            CanUseJournal = canUseJournal,
            WaitingBytes = JournalCopy.BytesBetween(log.Segments, log.Flush.Durable, log.End),
            ThresholdBytes = options.JournalThresholdBytes,
            BacklogBytes = directory.Io.Backlog.Bytes,
            IsCatchingUp = log.Ticket.Owner.IsCatchingUp,
        };

    /// <summary>Returns <see cref="SizesOf"/>, and what the folder of the log lacks.</summary>
    public FlushFacts FactsOf(LogState log, bool canUseJournal) =>
        SizesOf(log, canUseJournal) with
        {
            HasOtherChanges = log.Flush.HasOtherChanges,
            LacksMark = log.Mark.State != MarkState.Created,
        };

    /// <summary>Requests that all changes of a log become durable, by a frame or by a flush in place. Never blocks.</summary>
    public void Request(LogState log)
    {
        bool canUseJournal = log.Flush.IsOnAppend && !Rounds.IsClosed && !directory.IsOffline && IsUsable;
        FlushPath path = FlushChoice.Decide(FactsOf(log, canUseJournal));
        if (path is FlushPath.InPlaceWithMark or FlushPath.FrameAfterMark)
            log.Mark.Want();
        if (path == FlushPath.Frame)
            Rounds.Enqueue(log.Ticket.Round);
        else
            directory.Commits.Request(log.Ticket, path == FlushPath.FrameAfterMark ? FlushScope.Mark : FlushScope.All);
    }

    /// <summary>Has the next flush in place create the mark of a log that is likely to need the journal. Never blocks.</summary>
    public void Expect(LogState log)
    {
        if (log.Flush.IsOnAppend && IsUsable)
            log.Mark.Want();
    }

    /// <summary>Returns an incarnation for a log that no entry has had.</summary>
    public LogIncarnation NextIncarnation(LogState log)
    {
        lock (State.Gate)
            return State.NextIncarnation(log.TopicId);
    }

    /// <inheritdoc cref="JournalState.EpochsOf"/>
    public RingEpochs EpochsOf(LogState log)
    {
        log.AssertHeld();
        lock (State.Gate)
            return State.EpochsOf(log);
    }

    /// <summary>
    /// Flushes a log in place and makes its entries void, before its segments are changed. Blocking. Called with
    /// <see cref="FlushState.Gate"/> held; the log gets no new entries until that is released.
    /// </summary>
    public void Leave(LogState log)
    {
        Invariant.That(log.Flush.Gate.IsHeldByCurrentThread);
        // With the lock, because a round that has found the gate free may not have registered its entries yet.
        lock (log.Gate)
        {
            // The entries of this partition may be those of another log by now.
            if (log.Closed)
                return;
        }

        // A roll that is not flushed would get an entry later, for a segment that has changed by then.
        if (Contains(log.Partition) || (log.Flush.HasRolled && log.Flush.IsOnAppend && IsConfigured))
        {
            LogFlush.RunForJournal(log);
            Forget(log.Partition);
        }

        log.Mark.Renew(log);
        lock (State.Gate)
            log.Flush.Journaled = null;
    }

    /// <summary>Makes the entries of a partition void, durably. Its log is flushed in place, or gone. Blocking if it has entries.</summary>
    public void Forget(TopicPartition partition)
    {
        if (!Contains(partition))
            return;
        // Otherwise a power cut could bring back a deleted log without its last records.
        directory.FlushRemovalsOrThrow();
        Frames.Write(new AwaitedEntry(partition, null));
        lock (State.Gate)
            State.Entries.Forget(partition);
    }

    /// <summary>
    /// Called before the file of a log's epochs is replaced, with <see cref="FlushState.Gate"/> held. If the ring has earlier epochs of the
    /// log, it gets the present ones first, since a replay would take the file back to them. Blocking.
    /// </summary>
    public void BeforeEpochsAreWritten(LogState log)
    {
        lock (log.Gate)
        {
            if (EpochsOf(log) != RingEpochs.Earlier)
                return;
        }

        Frames.Write(new AwaitedEntry(log.Partition, log));
    }

    /// <summary>Begins a release, so that the recovery points advance, unless one has begun since the last checkpoint. Blocking.</summary>
    public void ReleaseForCheckpoint() => Frames.ReleaseIfDue(isCheckpoint: true);

    /// <summary>Begins the work that time makes due, also if no frames are written: a release, and the erasure of records. Blocking.</summary>
    public void Check()
    {
        Frames.ReleaseIfDue(isCheckpoint: false);
        Growth.Wake();
        ring.UpdatePointer();
    }

    /// <summary>Ends the loops. Later requests are flushed in place.</summary>
    public async Task StopAsync()
    {
        await Rounds.CloseAsync();
        await Growth.StopAsync();
        await Release.StopAsync();
    }

    /// <summary>Closes the files. They stay for the next start.</summary>
    public void Close() => ring.Close();

    /// <summary>Deletes the closed files, and then the marks of the logs, which a clean stop has flushed in place. Blocking.</summary>
    public void Delete(LogState[] logs)
    {
        Invariant.That(Array.TrueForAll(logs, static log => log.Flush.InPlace.Offset >= log.Flush.Durable.Offset));
        ring.Delete();
        foreach (LogState log in logs)
            log.Mark.Delete(log);
    }

    private bool Contains(TopicPartition partition)
    {
        lock (State.Gate)
            return State.Entries.Contains(partition);
    }
}

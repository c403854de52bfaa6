using Moldau.Protocol;
using Moldau.Storage.Directories;
using Moldau.Storage.Epochs;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Makes small appends to many logs of a directory durable with one write: what they lack is copied into a frame of the
/// <see cref="JournalRing"/>. The logs are flushed in place later (<see cref="JournalRelease"/>). See docs/design/durable-writes.md.
/// </summary>
/// <remarks>
/// An entry overwrites bytes of a segment when it is replayed. Whatever else gives these bytes another meaning (a truncation, a cleaning,
/// another log of the same name) first calls <see cref="Leave"/> or <see cref="Forget"/>. Entries also name the incarnation of their log
/// (<see cref="JournalMark"/>), so that they are void even if the frame that says so is damaged. Thread-safe.
/// </remarks>
internal sealed class Journal
{
    // The generation of an entry whose frame is being written.
    private const long InFlight = long.MaxValue;

    private readonly LogDirectory directory;
    private readonly int threshold;
    private readonly JournalRing ring;
    private readonly JournalFrame frame = new();
    private readonly List<JournalCopy> copied = [];

    // Held across the write of a frame, after the FlushGate of a log. A round, which holds it first, only tries those.
    private readonly Lock writeGate = new();

    // For the two collections below. Never held while the disk is used.
    private readonly Lock logsGate = new();
    private readonly Dictionary<TopicPartition, LogState> logs = [];
    private readonly List<AwaitedEntry> awaited = [];
    private long incarnations,
        releases,
        checkpointedReleases;

    public Journal(LogDirectory directory, LogStoreOptions options)
    {
        (this.directory, threshold) = (directory, options.JournalThresholdBytes);
        ring = new JournalRing(directory, options.JournalBytes);
        Growth = new JournalGrowth(directory, ring);
        Release = new JournalRelease(directory, ring);
    }

    /// <summary>Gets the loop that flushes the logs of full files in place.</summary>
    public JournalRelease Release { get; }

    /// <summary>Gets the loop that adds and erases files.</summary>
    public JournalGrowth Growth { get; }

    /// <summary>Gets or sets the id of the journal that this start has replayed and deleted; null if there was none.</summary>
    public long? ReplayedId { get; set; }

    /// <summary>Gets whether this thread is changing the journal.</summary>
    public bool IsHeldByThisThread => writeGate.IsHeldByCurrentThread || logsGate.IsHeldByCurrentThread;

    /// <summary>Gets whether the directory has a ring, or can get one. Takes no lock.</summary>
    public bool IsUsable => ring.IsConfigured && directory.Space.HasAmpleRoom && (ring.Exists || Growth.CanGrow);

    /// <summary>Gets the number of logs with entries.</summary>
    public int LogCount
    {
        get
        {
            lock (logsGate)
                return logs.Count;
        }
    }

    /// <summary>Gets whether a file has records, also void ones.</summary>
    public bool HasRecords => Array.Exists(ring.Files, static file => file.HasRecords);

    // The flushes of a busy directory share commits. A write of half an operation then costs no more than two writes through the journal.
    private int Threshold => directory.Io.Backlog.Bytes < Limits.BusyBacklogBytes ? threshold : threshold / 2;

    /// <summary>
    /// Returns whether entries are all that a log needs to be durable: nothing has changed in its folder but records, rolls and epochs.
    /// Indexes, aborted transactions and snapshots are rebuilt by recovery. Only a hint without the lock of the log.
    /// </summary>
    public static bool Suffices(LogState log) =>
        log is { Flush.HasNewNames: false, Flush.HasNewTopicId: false, Active.IndexesUnflushed: false, Closed: false }
        && log.Flush.Durable.SegmentBase >= log.Segments[0].BaseOffset;

    /// <summary>Returns whether a log has too little waiting for a flush in place. Nobody waits for one that catches up.</summary>
    public static bool IsSmall(LogState log) =>
        !log.Ticket.Owner.IsCatchingUp
        && JournalCopy.BytesBetween(log.Segments, log.Flush.Durable, log.End) < log.Directory.Journal.Threshold;

    /// <summary>Returns an incarnation for a log that no entry has had.</summary>
    public LogIncarnation NextIncarnation(LogState log) => new(ring.Id, Interlocked.Increment(ref incarnations), log.TopicId);

    /// <summary>Makes logs durable with one frame, and sets the outcome of each ticket. Returns the size of the frame. Blocking.</summary>
    /// <exception cref="IOException">Nothing has become durable.</exception>
    public int Commit(List<FlushTicket> round)
    {
        int bytes = 0;
        lock (writeGate)
        {
            if (IsUsable && ring.Exists)
                bytes = Write(round);
            else
                SetOutcomes(round, IsUsable ? JournalOutcome.Held : JournalOutcome.InPlace);
        }

        if (!ring.Exists && IsUsable)
            Growth.IsCreationDue = true;
        if (Growth.IsCreationDue || Growth.IsGrowthDue)
            Growth.Wake();
        return bytes;
    }

    /// <summary>
    /// Flushes a log in place and makes its entries void, before its segments are changed. Blocking. Called with
    /// <see cref="FlushState.Gate"/> held; the log gets no new entries until that is released.
    /// </summary>
    public void Leave(LogState log)
    {
        // With the lock, because a round that has found the gate free may not have registered its entries yet.
        lock (log.Gate)
        {
            // The entries of this partition may be those of another log by now.
            if (log.Closed)
                return;
        }

        // A roll that is not flushed would get an entry later, for a segment that has changed by then.
        if (Contains(log.Partition) || (log.Flush.HasRolled && log.Flush.IsOnAppend && ring.IsConfigured))
        {
            LogFlush.RunForJournal(log);
            Forget(log.Partition);
        }

        // First, or the flush of the new mark would give its incarnation an entry with epochs.
        log.Mark.Epochs = null;
        log.Mark.Renew(log);
        log.Flush.Journaled = null;
    }

    /// <summary>Makes the entries of a partition void, durably. Its log is flushed in place, or gone. Blocking if it has entries.</summary>
    public void Forget(TopicPartition partition)
    {
        if (!Contains(partition))
            return;
        // Otherwise a power cut could bring back a deleted log without its last records.
        directory.FlushRemovalsOrThrow();
        Write(new AwaitedEntry(partition, null));
        lock (logsGate)
            logs.Remove(partition);
    }

    /// <summary>
    /// Called before the file of a log's epochs is replaced, with <see cref="FlushState.Gate"/> held. If the ring has earlier epochs of the
    /// log, it gets the present ones first, since a replay would take the file back to them. Blocking.
    /// </summary>
    public void BeforeEpochsAreWritten(LogState log)
    {
        lock (log.Gate)
        {
            if (!HasEpochsOf(log) || HasPresentEpochsOf(log))
                return;
        }

        Write(new AwaitedEntry(log.Partition, log));
    }

    /// <summary>Begins a release, so that the recovery points advance, unless one has begun since the last checkpoint. Blocking.</summary>
    public void ReleaseForCheckpoint()
    {
        lock (writeGate)
        {
            if (releases == checkpointedReleases)
                BeginRelease(includesCurrent: true);
            checkpointedReleases = releases;
        }
    }

    /// <summary>Begins the work that time makes due, also if no frames are written: a release, and the erasure of records. Blocking.</summary>
    public void Check()
    {
        lock (writeGate)
            ReleaseIfDue();
        Growth.Wake();
    }

    /// <summary>Called by the release when the ring has freed its files.</summary>
    public void Released()
    {
        lock (logsGate)
        {
            foreach ((TopicPartition partition, LogState log) in logs)
            {
                if (log.Mark.Generation < ring.FirstLive)
                    logs.Remove(partition);
            }
        }
    }

    /// <summary>Closes the files. They stay for the next start.</summary>
    public void Close() => ring.Close();

    /// <summary>Deletes the closed files, when all logs are flushed in place. Blocking.</summary>
    public void Delete() => ring.Delete();

    private static void SetOutcomes(List<FlushTicket> round, JournalOutcome outcome)
    {
        foreach (FlushTicket ticket in round)
            ticket.Outcome = outcome;
    }

    private LogState[] Logs()
    {
        lock (logsGate)
            return [.. logs.Values];
    }

    private bool Contains(TopicPartition partition)
    {
        lock (logsGate)
            return logs.ContainsKey(partition);
    }

    private bool HasEpochsOf(LogState log) => !log.Closed && log.Mark.Epochs is { } known && known.Generation >= ring.FirstLive;

    private bool HasPresentEpochsOf(LogState log) => HasEpochsOf(log) && log.Mark.Epochs!.Entries == log.Epochs.Entries;

    private void ReleaseIfDue()
    {
        if (Release.IsRunning || ring.FreshSinceMs is not { } sinceMs)
            return;
        long ageMs = directory.UptimeMs - sinceMs;
        // Enough for a full operation for each log.
        bool isWorthIt =
            ageMs >= Limits.JournalReleaseMsMin
            && ring.FullBytes >= Math.Max(Limits.JournalFileBytesMax, (long)LogCount * Limits.OperationBytes);
        if (ageMs >= Limits.JournalReleaseMsMax || ring.FreshBytes >= Release.RoomBytes)
            BeginRelease(includesCurrent: ageMs >= Limits.JournalReleaseMsMax || ring.FullBytes == 0);
        else if (isWorthIt || (!ring.Room.HasFree && !Growth.CanGrow))
            BeginRelease(includesCurrent: false);
    }

    private void BeginRelease(bool includesCurrent)
    {
        if (Release.IsRunning || ring.BeginRelease(includesCurrent) is not { Length: > 0 } files)
            return;
        releases++;
        Release.Start(files, Logs());
    }

    private int Write(List<FlushTicket> round)
    {
        ReleaseIfDue();
        frame.Truncate();
        (int fileBytes, bool hasFree) = ring.Room;
        long fresh = ring.FreshBytes;
        // A frame may exceed its room by its first entries, if a free file is left. Coordinators extend the current one if need be.
        var clients = new FrameRoom(Math.Min(fileBytes, Release.ClientRoomBytes - fresh), hasFree && fresh < Release.ClientRoomBytes);
        var coordinators = new FrameRoom(Math.Min(fileBytes, ring.Capacity / 2 - fresh), fresh < ring.Capacity / 2);
        try
        {
            foreach (FlushTicket ticket in round)
                ticket.Outcome = Take(ticket, ticket.Owner.SpaceUse == SpaceUse.Records ? clients : coordinators);
            return AppendFrame();
        }
        finally
        {
            EndFrame();
        }
    }

    private JournalOutcome Take(FlushTicket ticket, FrameRoom room)
    {
        LogState log = ticket.Log;
        JournalOutcome without = frame.IsEmpty ? JournalOutcome.Held : JournalOutcome.NextRound;
        if (!room.Takes(frame, JournalCopy.BytesBetween(log.Segments, log.Flush.Durable, log.End)))
            return IsSmall(log) ? without : JournalOutcome.InPlace;
        ticket.JoinRound();
        JournalCopy copy;
        lock (log.Gate)
        {
            if (CopyOf(log) is not { } lacking)
                return JournalOutcome.InPlace;
            if (!lacking.IsEmpty && !room.Takes(frame, lacking.Size))
                return ticket.TryStayInRound() ? without : JournalOutcome.Queued;
            log.Flush.UnflushedSinceMs = -1;
            if (lacking.IsEmpty)
                return JournalOutcome.Durable;
            Register(copy = lacking);
        }

        if (copy.TryAddTo(frame))
            return JournalOutcome.Durable;
        copied[^1] = copy with { To = copy.From, Epochs = null };
        return JournalOutcome.InPlace;
    }

    // Returns null if the log has to be flushed in place. Called with its lock held, which the next holder of the gate needs too.
    private JournalCopy? CopyOf(LogState log)
    {
        // A flush in place has taken new names and not finished them, or the log is being truncated or moved.
        if (log.Flush.Gate.TryEnter())
            log.Flush.Gate.Exit();
        else if (!log.Flush.AllowsEntries)
            return null;
        bool lacksEpochs = (log.Epochs.Dirty || log.Flush.IsWritingEpochs) && !HasPresentEpochsOf(log);
        if (log.Mark.State != MarkState.Created || !Suffices(log) || !IsSmall(log))
            return null;
        return lacksEpochs && log.Epochs.Entries.Length > Limits.JournaledEpochsMax
            ? null
            : new JournalCopy(log, log.Mark.Incarnation, log.Segments, log.Flush.Durable, log.End, lacksEpochs ? log.Epochs.Entries : null);
    }

    // Before the write, which may take effect although it fails. Called with the lock of the log held.
    private void Register(in JournalCopy copy)
    {
        LogState log = copy.Log;
        copied.Add(copy);
        log.Mark.IsUsed = log.Touched = true;
        if (copy.Epochs is not null)
            log.Mark.Epochs = new JournaledEpochs(InFlight, null);
        lock (logsGate)
            (logs[log.Partition], log.Mark.Generation) = (log, InFlight);
    }

    private int AppendFrame()
    {
        if (frame.IsEmpty)
            return 0;
        bool hadRecords = HasRecords;
        ring.Append(frame);
        foreach (JournalCopy copy in copied)
        {
            if (copy.To != copy.From)
                copy.Log.Flush.Journaled = copy.To;
            if (copy.Epochs is { } epochs)
                copy.Log.Mark.Epochs = new JournaledEpochs(ring.Generation, epochs);
        }

        if (!hadRecords)
            directory.Housekeeping.Wake();
        return frame.Length;
    }

    private void EndFrame()
    {
        long generation = ring.Generation;
        lock (logsGate)
        {
            foreach (JournalCopy copy in copied)
            {
                copy.Log.Mark.Generation = generation;
                if (copy.Log.Mark.Epochs is { Generation: InFlight })
                    copy.Log.Mark.Epochs = new JournaledEpochs(generation, null);
            }
        }

        copied.Clear();
    }

    // Callers that wait together share a frame. It takes reserved room: a log has one such entry at most for each of its others.
    private void Write(AwaitedEntry entry)
    {
        lock (logsGate)
            awaited.Add(entry);
        try
        {
            lock (writeGate)
            {
                if (!entry.IsWritten)
                    WriteAwaited();
            }
        }
        finally
        {
            lock (logsGate)
                awaited.Remove(entry);
        }
    }

    private void WriteAwaited()
    {
        List<AwaitedEntry> entries;
        lock (logsGate)
            entries = awaited.FindAll(static each => !each.IsWritten);
        frame.Truncate();
        try
        {
            entries.ForEach(Add);
            AppendFrame();
        }
        finally
        {
            EndFrame();
        }

        entries.ForEach(static each => each.IsWritten = true);
    }

    private void Add(AwaitedEntry entry)
    {
        if (entry.EpochsOf is not { } log)
        {
            frame.Add(EntryKind.Forget, entry.Partition, default, -1, 0, 0);
            return;
        }

        JournalCopy copy;
        lock (log.Gate)
        {
            if (!HasEpochsOf(log) || HasPresentEpochsOf(log))
                return;
            Register(copy = new JournalCopy(log, log.Mark.Incarnation, log.Segments, log.End, log.End, log.Epochs.Entries));
        }

        copy.TryAddTo(frame);
    }

    /// <summary>Represents the room of a frame.</summary>
    /// <param name="Bytes">The size up to which it takes entries.</param>
    /// <param name="TakesAnyFirst">Whether it takes those of the first log whatever their size.</param>
    private readonly record struct FrameRoom(long Bytes, bool TakesAnyFirst)
    {
        public bool Takes(JournalFrame frame, long bytes) =>
            (frame.IsEmpty && TakesAnyFirst) || frame.Length + bytes <= Math.Min(Bytes, Limits.JournalFrameBytes);
    }

    /// <summary>Represents an entry that a thread waits for: the epochs of a log, or else the end of a partition's entries.</summary>
    private sealed class AwaitedEntry(TopicPartition partition, LogState? epochsOf)
    {
        public TopicPartition Partition => partition;

        public LogState? EpochsOf => epochsOf;

        public bool IsWritten { get; set; }
    }
}

/// <summary>Represents the last entry with the epochs of a log.</summary>
/// <param name="Generation">The generation of its file.</param>
/// <param name="Entries">The epochs; null unless the entry is known to be durable.</param>
internal sealed record JournaledEpochs(long Generation, EpochStart[]? Entries);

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

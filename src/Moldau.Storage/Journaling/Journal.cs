using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Scheduling;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Makes small appends to many logs of a directory durable with one flush: their bytes are copied from the segments into one file. Its two
/// files take turns. While one is written, the logs in the other are flushed in place, and it is then cleared (<see cref="JournalRelease"/>).
/// If both are full, logs are flushed in place. See docs/adr/0018, and docs/adr/0055 for its size.
/// </summary>
/// <remarks>
/// An entry overwrites bytes of a segment when it is replayed. Whatever else gives these bytes another meaning (a truncation, a cleaning,
/// another log of the same name) first calls <see cref="Leave"/> or <see cref="Forget"/>. Entries also name the incarnation of their log
/// (<see cref="JournalMark"/>), so that they are void even if the frame that says so is damaged. Thread-safe.
/// </remarks>
internal sealed class Journal
{
    private readonly LogDirectory directory;
    private readonly JournalFile[] files;
    private readonly JournalFrame frame = new();
    private readonly List<(LogState Log, LogMark End)> copied = [];
    private readonly long configuredBytes;

    // Held across a write and its flush, after the FlushGate of a log. A round, which holds it first, only tries those.
    private readonly Lock writeGate = new();

    // For the id and the logs of the files. Never held while the disk is used.
    private readonly Lock logsGate = new();
    private long id,
        generation,
        incarnations,
        fileBytes,
        allowedFileBytes,
        turnedMs,
        checkpointedGeneration,
        fullLoggedMs = long.MinValue;
    private volatile bool isReleasing;
    private bool isCreated;

    public Journal(LogDirectory directory, long bytes)
    {
        this.directory = directory;
        configuredBytes = bytes;
        files = [new JournalFile(directory, 0), new JournalFile(directory, 1)];
        Release = new JournalRelease(directory, this);
    }

    /// <summary>Gets the loop that flushes the logs of the older file in place.</summary>
    public JournalRelease Release { get; }

    /// <summary>Gets or sets how the marks of the journal begin that this start has replayed and deleted; null if there was none.</summary>
    public string? ReplayedMarks { get; set; }

    /// <summary>Gets whether this thread is changing the journal.</summary>
    public bool IsHeldByThisThread => writeGate.IsHeldByCurrentThread || logsGate.IsHeldByCurrentThread;

    /// <summary>Gets whether a round would find space. Only a hint without the lock.</summary>
    public bool HasRoom => configuredBytes > 0 && directory.Space.HasAmpleRoom && !IsFull;

    /// <summary>Gets how long the last round took to fill its frame. With thousands of logs, that is longer than its write.</summary>
    public TimeSpan CopyTime { get; private set; }

    /// <summary>Gets the share of the current file that is used.</summary>
    public double Fill => (double)Current.Position / Math.Max(1, fileBytes);

    /// <summary>Gets whether the current file is full, and the other one is not released yet.</summary>
    public bool IsFull => isReleasing && Current.Position >= fileBytes;

    /// <summary>Gets the number of logs with entries in the current file.</summary>
    public int CurrentLogs
    {
        get
        {
            lock (logsGate)
                return Current.Logs.Count;
        }
    }

    /// <summary>Gets whether a file has records, also void ones.</summary>
    public bool HasRecords => files[0].HasRecords || files[1].HasRecords;

    private long Id
    {
        get
        {
            lock (logsGate)
                return id != 0 ? id : id = JournalMark.IdMin + (long)(directory.Unique() % (JournalMark.IdMin - 1));
        }
    }

    private JournalFile Current => files[Volatile.Read(ref generation) & 1];

    /// <summary>
    /// Returns whether the bytes in the journal are all that the appends to a log need to be durable: they are in the segment
    /// that was last flushed in place, and no other file of the log has changed. Indexes and aborted transactions are rebuilt by recovery.
    /// </summary>
    public static bool Suffices(LogState log)
    {
        return log
                is {
                    Flush.HasNewNames: false,
                    Flush.HasNewTopicId: false,
                    Epochs.Dirty: false,
                    Active.IndexesUnflushed: false,
                    Closed: false
                }
            && log.Flush.InPlace.SegmentBase == log.End.SegmentBase;
    }

    /// <summary>Returns whether the journal makes the appends to a log durable at a lower cost than a flush in place.</summary>
    public static bool IsCheaper(LogState log)
    {
        (LogMark durable, LogMark end) = (log.Flush.Durable, log.End);
        long bytes = end.Position - (durable.SegmentBase == end.SegmentBase ? durable.Position : 0);
        return !log.Ticket.Owner.IsCatchingUp && log.Directory.Io.Policy.Journals(bytes, log.Ticket.BytesPerSecond);
    }

    /// <summary>Returns an incarnation for a log that no entry has had.</summary>
    public LogIncarnation NextIncarnation(LogState log) => new(Id, Interlocked.Increment(ref incarnations), log.TopicId);

    /// <summary>Makes the appends to logs durable with one flush, and sets the outcome of each ticket. Returns the cost. Blocking.</summary>
    /// <exception cref="IOException">Nothing has become durable.</exception>
    public IoCost Commit(List<FlushTicket> round)
    {
        lock (writeGate)
        {
            frame.Truncate();
            TimeSpan began = directory.Io.Now;
            copied.Clear();
            bool hasRoom = MakeRoom();
            long frameBytes = Math.Min(fileBytes, Math.Min(directory.Io.Policy.FlightBytes, Limits.JournalFrameBytes));
            foreach (FlushTicket ticket in round)
            {
                ticket.Outcome =
                    !hasRoom ? JournalOutcome.InPlace
                    : !frame.IsEmpty && frame.Length >= frameBytes ? JournalOutcome.NextRound
                    : TryCopy(ticket.Log) ? JournalOutcome.Durable
                    : JournalOutcome.InPlace;
            }

            CopyTime = directory.Io.Now - began;
            IoCost cost = frame.IsEmpty ? default : AppendFrame(copied.Count);
            foreach ((LogState log, LogMark end) in copied)
                log.Flush.Journaled = end;
            return cost;
        }
    }

    /// <summary>
    /// Flushes a log in place and makes its entries void, before its segments are changed. Blocking. Called with
    /// <see cref="FlushState.Gate"/> held; the log gets no new entries until that is released.
    /// </summary>
    public void Leave(LogState log)
    {
        // The entries of this partition may be those of another log by now.
        if (log.Closed)
            return;
        if (Contains(log.Partition))
        {
            LogFlush.RunForJournal(log);
            Forget(log.Partition);
        }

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
        lock (writeGate)
        {
            frame.Truncate();
            frame.AddForgetting(partition);
            // Beyond the size of the file if need be: a partition is forgotten at most once for each of its entries.
            AppendFrame(entries: 1);
            lock (logsGate)
                Array.ForEach(files, file => file.Logs.Remove(partition));
        }
    }

    /// <summary>
    /// Begins to flush the logs with entries in place, so that their recovery points advance, unless that has begun since the last
    /// checkpoint. Blocking.
    /// </summary>
    public void TurnForCheckpoint()
    {
        lock (writeGate)
        {
            if (!isReleasing && Current.Position > 0 && generation == checkpointedGeneration)
                TurnLocked();
            checkpointedGeneration = generation;
        }
    }

    /// <summary>Ends a turn that has lasted long. Three turns erase a record, which its log may have dropped by then. Blocking.</summary>
    public void TurnIfOld()
    {
        lock (writeGate)
        {
            if (isCreated && !isReleasing && directory.UptimeMs - turnedMs >= Limits.JournalTurnMsMax)
                TurnLocked();
        }
    }

    /// <summary>Clears the older file, whose logs are flushed in place. Blocking.</summary>
    public void Released(JournalFile older)
    {
        older.Clear();
        lock (logsGate)
            older.Logs.Clear();
        bool wasFull = IsFull;
        isReleasing = false;
        if (wasFull)
            directory.Commits.OfferToJournal();
    }

    /// <summary>Says, at most once a minute, that logs are flushed in place for lack of room.</summary>
    public void ReportFull()
    {
        long now = directory.UptimeMs;
        if (!IsFull || now < Volatile.Read(ref fullLoggedMs) + Limits.ShortageMessageMs)
            return;
        Volatile.Write(ref fullLoggedMs, now);
        LogMessages.JournalFull(directory.Logger, directory.Path, 2 * fileBytes);
    }

    /// <summary>Closes the files. They stay for the next start.</summary>
    public void Close() => Array.ForEach(files, static file => file.Close());

    /// <summary>Deletes the closed files, when all logs are flushed in place. Blocking.</summary>
    public void Delete() => JournalNames.Delete(directory.Files, directory.Path, older: (int)(generation + 1) & 1);

    private bool Contains(TopicPartition partition)
    {
        lock (logsGate)
            return files[0].Logs.ContainsKey(partition) || files[1].Logs.ContainsKey(partition);
    }

    private IoCost AppendFrame(int entries)
    {
        if (!isCreated)
        {
            foreach (JournalFile file in files)
                file.Create(Id);
            JournalNames.Require(directory.Files, directory.Path);
            isCreated = true;
        }

        int paddingBytes = directory.Io.Policy.JournalPaddingBytes(frame.Length, entries, CurrentLogs);
        if (HasRecords)
            return Current.Append(frame, paddingBytes);
        turnedMs = directory.UptimeMs;
        IoCost cost = Current.Append(frame, paddingBytes);
        directory.Housekeeping.Wake();
        return cost;
    }

    private bool MakeRoom()
    {
        IoPolicy policy = directory.Io.Policy;
        if (allowedFileBytes == 0)
            allowedFileBytes = Math.Max(1, Math.Min(configuredBytes, directory.TotalBytes / Limits.JournalShare) / 2);
        fileBytes = Math.Min(allowedFileBytes, policy.JournalFileBytesMax);
        if (isReleasing)
            return Current.Position < fileBytes;
        bool isDue =
            Current.Position >= Limits.JournalTurnBytesMin
            && directory.UptimeMs - turnedMs >= policy.JournalTurn(CurrentLogs).TotalMilliseconds;
        if (isDue || Current.Position >= fileBytes)
            TurnLocked();
        return true;
    }

    private void TurnLocked()
    {
        JournalFile older = Current;
        LogState[] logs;
        lock (logsGate)
            logs = [.. older.Logs.Values];
        (isReleasing, turnedMs) = (true, directory.UptimeMs);
        Volatile.Write(ref generation, generation + 1);
        Release.Start(older, logs);
    }

    private bool TryCopy(LogState log)
    {
        bool hasGate = log.Flush.Gate.TryEnter();
        LogMark from,
            to;
        LogSegment segment;
        LogIncarnation incarnation;
        try
        {
            lock (log.Gate)
            {
                // A flush in place has taken the changes of other files and not finished them, or the log is being truncated or moved.
                if (!hasGate && !log.Flush.IsFlushingOnlyRecords)
                    return false;
                if (log.Mark.State != MarkState.Created || !Suffices(log) || !IsCheaper(log))
                    return false;
                (from, to, segment, log.Flush.UnflushedSinceMs) = (log.Flush.Durable, log.End, log.Active, -1);
                if (to.Position == from.Position)
                    return true;
                (incarnation, log.Mark.IsUsed) = (log.Mark.Incarnation, true);
                lock (logsGate)
                    Current.Logs[log.Partition] = log;
            }
        }
        finally
        {
            if (hasGate)
                log.Flush.Gate.Exit();
        }

        if (!TryRead(log.Partition, incarnation, segment, from, to.Position - from.Position))
            return false;
        copied.Add((log, to));
        return true;
    }

    private bool TryRead(TopicPartition partition, in LogIncarnation log, LogSegment segment, LogMark from, int bytes)
    {
        int before = frame.Length;
        try
        {
            using OpenFile file = segment.Log.Acquire();
            Span<byte> copy = frame.Add(partition, log, segment.BaseOffset, from.Position, bytes);
            // The flush in place tells what became of bytes that were lost while the file was closed.
            if (file.Read(from.Position, copy) == bytes && (!segment.Log.MayHaveLost(from.Position) || AreIntact(copy, from.Offset)))
                return true;
        }
        catch (FileNotFoundException)
        {
            // The log was deleted or moved meanwhile.
        }

        frame.Truncate(before);
        return false;
    }

    private static bool AreIntact(ReadOnlySpan<byte> bytes, long next)
    {
        var batches = new RecordBatchEnumerator(bytes);
        while (batches.MoveNext() && batches.Current.BaseOffset >= next && RecordBatch.IsValid(batches.CurrentBytes))
            next = batches.Current.LastOffset + 1;
        return batches.State == BatchScan.End;
    }
}

/// <summary>Specifies what a round of the journal has done for a log.</summary>
internal enum JournalOutcome
{
    /// <summary>Its appends are durable.</summary>
    Durable,

    /// <summary>The frame was full.</summary>
    NextRound,

    /// <summary>It has to be flushed in place.</summary>
    InPlace,
}

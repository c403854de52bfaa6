using Moldau.Storage.Directories;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>Builds the frames of a journal and has them written, one at a time. Thread-safe. Blocking.</summary>
internal sealed class FrameWriter(LogDirectory directory, JournalState state, RingWriter ring)
{
    private readonly JournalFrame frame = new();

    // Held from the first entry of a frame until it is durable, after the FlushState.Gate of a log. A round only tries those.
    private readonly Lock gate = new();

    /// <summary>Gets whether this thread is building or writing a frame.</summary>
    public bool IsHeldByThisThread => gate.IsHeldByCurrentThread;

    private Journal Journal => directory.Journal;

    /// <summary>Makes logs durable with one frame, and sets the outcome of each ticket. Returns the size of the frame.</summary>
    /// <exception cref="IOException">Nothing has become durable.</exception>
    public int Commit(List<RoundTicket> round)
    {
        lock (gate)
        {
            bool isUsable = Journal.IsUsable;
            if (isUsable)
                ReleaseIfDue(isCheckpoint: false);
            RingUsage usage = isUsable ? Journal.Usage : default;
            FrameRoom clients = FrameRoom.ForClients(usage),
                coordinators = FrameRoom.ForCoordinators(usage);
            bool isDurable = false;
            frame.Truncate();
            try
            {
                foreach (RoundTicket ticket in round)
                    ticket.Outcome = Take(ticket, ticket.Flush.Owner.SpaceUse == SpaceUse.Records ? clients : coordinators, isUsable);
                isDurable = TryAppend();
                return isDurable ? frame.Length : 0;
            }
            finally
            {
                EndFrame(isDurable);
            }
        }
    }

    /// <summary>Writes an entry durably. Callers that wait together share a frame.</summary>
    /// <remarks>The frame takes reserved room: a log has one such entry at most for each of its others.</remarks>
    public void Write(AwaitedEntry entry)
    {
        lock (state.Gate)
            state.Entries.Awaited.Add(entry);
        try
        {
            lock (gate)
                WriteUnlessDone(entry);
        }
        finally
        {
            lock (state.Gate)
                state.Entries.Awaited.Remove(entry);
        }
    }

    /// <summary>Begins a release if one is due, between two frames.</summary>
    public void ReleaseIfDue(bool isCheckpoint)
    {
        lock (gate)
        {
            bool canGrow = Journal.Growth.CanGrow;
            lock (state.Gate)
            {
                if (!state.TryBeginRelease(isCheckpoint, canGrow, directory.UptimeMs))
                    return;
            }

            Journal.Release.Wake();
        }
    }

    private JournalOutcome Take(RoundTicket ticket, FrameRoom room, bool isUsable)
    {
        LogState log = ticket.Flush.Log;
        JournalOutcome later = frame.IsEmpty ? JournalOutcome.Held : JournalOutcome.NextRound;
        // Logs that wait for room get many rounds, which leave their locks alone.
        FlushFacts sizes = Journal.SizesOf(log, isUsable);
        if (!room.Takes(frame, sizes.WaitingBytes))
            return FlushChoice.Decide(sizes with { LacksRoom = true }) == FlushPath.LaterFrame ? later : JournalOutcome.InPlace;
        ticket.JoinRound();
        FlushPath path = Choose(log, room, out JournalCopy copy);
        return path switch
        {
            FlushPath.None => JournalOutcome.Durable,
            FlushPath.Frame when TryAdd(copy) => JournalOutcome.Durable,
            FlushPath.LaterFrame => ticket.TryStayInRound() ? later : JournalOutcome.Queued,
            _ => JournalOutcome.InPlace,
        };
    }

    // The next holder of the log's FlushState.Gate needs the lock of the log too, and then finds the copy registered.
    private FlushPath Choose(LogState log, FrameRoom room, out JournalCopy copy)
    {
        lock (log.Gate)
        {
            bool lacksEpochs = (log.Epochs.Dirty || log.Flush.IsWritingEpochs) && Journal.EpochsOf(log) != RingEpochs.Present;
            copy = new JournalCopy(log, log.Flush.Durable, lacksEpochs);
            FlushPath path = FlushChoice.Decide(
                Journal.FactsOf(log, canUseJournal: true) with
                {
                    IsBeingChanged = log.Flush.IsBeingChanged,
                    WaitingEpochs = copy.Epochs?.Length ?? 0,
                    IsDurable = copy.IsEmpty,
                    LacksRoom = !room.Takes(frame, copy.Size),
                }
            );
            if (path is FlushPath.Frame or FlushPath.None)
                log.Flush.UnflushedSinceMs = -1;
            if (path == FlushPath.Frame)
                Register(copy);
            return path;
        }
    }

    private void Register(in JournalCopy copy)
    {
        copy.Log.Mark.Use(copy.Log);
        lock (state.Gate)
            state.Entries.Add(copy);
    }

    private bool TryAdd(in JournalCopy copy)
    {
        if (copy.TryAddTo(frame))
            return true;
        lock (state.Gate)
            state.Entries.WithdrawLast();
        return false;
    }

    // Returns false if the frame has no entries.
    private bool TryAppend()
    {
        if (frame.IsEmpty)
            return false;
        bool hadRecords = Journal.HasRecords;
        ring.Append(frame);
        if (!hadRecords)
            directory.Housekeeping.Wake();
        return true;
    }

    private void EndFrame(bool isDurable)
    {
        lock (state.Gate)
            state.Entries.EndFrame(state.Ring.Generation, isDurable);
    }

    private void WriteUnlessDone(AwaitedEntry own)
    {
        List<AwaitedEntry> entries;
        lock (state.Gate)
            entries = [.. state.Entries.Awaited];
        if (!entries.Contains(own))
            return;
        bool isDurable = false;
        frame.Truncate();
        try
        {
            entries.ForEach(Add);
            isDurable = TryAppend();
        }
        finally
        {
            EndFrame(isDurable);
        }

        lock (state.Gate)
            state.Entries.Awaited.RemoveAll(entries.Contains);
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
            if (Journal.EpochsOf(log) != RingEpochs.Earlier)
                return;
            copy = new JournalCopy(log, log.End, hasEpochs: true);
            Register(copy);
        }

        TryAdd(copy);
    }

    /// <summary>Represents the room of a frame.</summary>
    /// <param name="Bytes">The size up to which it takes entries.</param>
    /// <param name="TakesAnyFirst">Whether it takes those of the first log whatever their size.</param>
    private readonly record struct FrameRoom(long Bytes, bool TakesAnyFirst)
    {
        /// <summary>Returns the room for records of clients. A frame may exceed it by its first entries, if a free file is left.</summary>
        public static FrameRoom ForClients(in RingUsage ring) => Within(ring, ring.ClientRoomBytes, mayExceed: ring.HasFreeFile);

        /// <summary>Returns the room for coordinators, which includes reserved room. They extend the current file if need be.</summary>
        public static FrameRoom ForCoordinators(in RingUsage ring) => Within(ring, ring.Capacity / 2, mayExceed: true);

        public bool Takes(JournalFrame frame, long bytes) =>
            (frame.IsEmpty && TakesAnyFirst) || frame.Length + bytes <= Math.Min(Bytes, Limits.JournalFrameBytes);

        private static FrameRoom Within(in RingUsage ring, long freshMax, bool mayExceed) =>
            ring.Exists ? new(Math.Min(ring.FrameBytes, freshMax - ring.FreshBytes), mayExceed && ring.FreshBytes < freshMax) : default;
    }
}

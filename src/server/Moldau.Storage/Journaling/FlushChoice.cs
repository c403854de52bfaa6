namespace Moldau.Storage.Journaling;

/// <summary>Specifies how the waiting changes of a log become durable.</summary>
internal enum FlushPath
{
    /// <summary>By a flush in place.</summary>
    InPlace,

    /// <summary>By a flush in place that also creates the mark, so that the next changes can take the journal.</summary>
    InPlaceWithMark,

    /// <summary>By a frame, after a flush of the folder has made the mark durable.</summary>
    FrameAfterMark,

    /// <summary>By a later frame, because this one or the ring has no room.</summary>
    LaterFrame,

    /// <summary>By the frame that is being built, or the next.</summary>
    Frame,

    /// <summary>They are durable already.</summary>
    None,
}

/// <summary>
/// Represents what is known about a log that asks for a flush. An append knows only the facts that need no lock, and leaves the others at
/// their defaults. The round that takes the log decides again with all of them.
/// </summary>
internal readonly record struct FlushFacts
{
    /// <summary>Gets whether the directory has a ring or can get one, and takes the requests of this log.</summary>
    public required bool CanUseJournal { get; init; }

    /// <summary>Gets the bytes of the batches that are not durable.</summary>
    public required long WaitingBytes { get; init; }

    /// <summary>Gets <c>moldau.journal.threshold.bytes</c>.</summary>
    public required int ThresholdBytes { get; init; }

    /// <summary>Gets the bytes of all logs of the directory that are not durable.</summary>
    public long BacklogBytes { get; init; }

    /// <summary>Gets whether the log is catching up with its leader, so that nobody waits for it.</summary>
    public bool IsCatchingUp { get; init; }

    /// <summary>Gets whether something has changed in the folder that no entry describes.</summary>
    public bool HasOtherChanges { get; init; }

    /// <summary>Gets whether the log is being truncated or moved, or a flush in place has taken new names and not finished them.</summary>
    public bool IsBeingChanged { get; init; }

    /// <summary>Gets the number of the log's leader epochs if neither their file nor the ring has them all; otherwise 0.</summary>
    public int WaitingEpochs { get; init; }

    /// <summary>Gets whether the log has no <see cref="JournalMark"/> yet.</summary>
    public bool LacksMark { get; init; }

    /// <summary>Gets whether an earlier frame or flush has covered all changes.</summary>
    public bool IsDurable { get; init; }

    /// <summary>Gets whether the frame has no room for the entries.</summary>
    public bool LacksRoom { get; init; }
}

/// <summary>Decides how the waiting changes of a log become durable (docs/design/durable-writes.md#the-path).</summary>
internal static class FlushChoice
{
    /// <summary>Returns the path.</summary>
    public static FlushPath Decide(in FlushFacts facts) =>
        facts switch
        {
            { CanUseJournal: false } or { IsCatchingUp: true } => FlushPath.InPlace,
            _ when facts.WaitingBytes >= ThresholdOf(facts) => FlushPath.InPlace,
            { IsBeingChanged: true } or { WaitingEpochs: > Limits.JournaledEpochsMax } => FlushPath.InPlace,
            { HasOtherChanges: true } => FlushPath.InPlaceWithMark,
            { LacksMark: true } => FlushPath.FrameAfterMark,
            { IsDurable: true } => FlushPath.None,
            // A flush in place would use the operations that the release needs to make room.
            { LacksRoom: true } => FlushPath.LaterFrame,
            _ => FlushPath.Frame,
        };

    // The flushes of a busy directory share commits. A write of half an operation then costs no more than two writes through the journal.
    private static int ThresholdOf(in FlushFacts facts) =>
        facts.BacklogBytes < Limits.BusyBacklogBytes ? facts.ThresholdBytes : facts.ThresholdBytes / 2;
}

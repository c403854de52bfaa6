namespace Moldau.Replication.Registering;

/// <summary>Specifies a finding that acknowledged records may be missing, however the last run has ended.</summary>
public enum LossSign
{
    /// <summary>There is no such finding.</summary>
    None,

    /// <summary>The journal is corrupt or missing.</summary>
    JournalDamaged,

    /// <summary>A log has newly damaged records that were flushed.</summary>
    RecordsDamaged,

    /// <summary>The last batch of a log has damage that no power cut leaves.</summary>
    LastBatchDamaged,

    /// <summary>Intact batches behind a hole were dropped for lack of space.</summary>
    BatchesDropped,

    /// <summary>A log with records has lost its topic id.</summary>
    TopicUnknown,

    /// <summary>Only the unfinished copy of a move is left of a log.</summary>
    MoveAbandoned,

    /// <summary>A log that the cluster counts on is missing or short, or the folder of another topic is in its place.</summary>
    LogVanished,

    /// <summary>A directory lacks a run that the metadata has registered.</summary>
    OlderCopy,

    /// <summary>Another replica has records that could not be copied.</summary>
    LacksRecords,

    /// <summary>A replica has just been held back.</summary>
    ReplicaHeld,
}

/// <summary>Specifies what <c>moldau.broker-epoch</c> says about the last run.</summary>
public enum RecordedRun
{
    /// <summary>Nothing: the run did not flush what it acknowledged, or the file is void, damaged or missing.</summary>
    None,

    /// <summary>It began after a loss, and ended before its registration was answered.</summary>
    Unanswered,

    /// <summary>It counted only what it had flushed, and its broker epoch is known.</summary>
    Registered,
}

/// <summary>Represents everything on which it depends whether a broker claims to have lost nothing.</summary>
public readonly record struct RegistrationFacts
{
    /// <summary>Gets the first sign of a loss.</summary>
    public LossSign Sign { get; init; }

    /// <summary>Gets whether each directory has the mark of a clean stop, with a broker epoch.</summary>
    public bool IsCleanStop { get; init; }

    /// <summary>Gets the latest run that any directory has recorded.</summary>
    public RecordedRun Run { get; init; }

    /// <summary>Gets whether a directory has failed in the last run.</summary>
    public bool HasFailedDirectory { get; init; }

    /// <summary>Gets whether a directory has recorded only other runs.</summary>
    public bool HasDirectoryOfOtherRun { get; init; }

    /// <summary>Gets whether a directory of the last run is missing, offline, or without a valid record.</summary>
    public bool LacksDirectory { get; init; }

    /// <summary>Gets whether a log is missing, or is not known to reach its checkpointed high watermark.</summary>
    public bool HasShortLog { get; init; }
}

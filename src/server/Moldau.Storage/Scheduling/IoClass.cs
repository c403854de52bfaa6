namespace Moldau.Storage.Scheduling;

/// <summary>Specifies whom I/O serves. All classes after the first are background work, and have equal shares.</summary>
public enum IoClass
{
    /// <summary>Flushes that a producer, a leader or the quorum waits for.</summary>
    Awaited,

    /// <summary>Writes that release or grow the journal, or advance a recovery point.</summary>
    Release,

    /// <summary>Reads for consumers and followers that the page cache cannot serve.</summary>
    ColdRead,

    /// <summary>Flushes of replicas that catch up or follow a roll, and moves between log directories.</summary>
    Reassignment,

    /// <summary>Reads and writes of the cleaner.</summary>
    Compaction,

    /// <summary>Reads for tiered storage and backups.</summary>
    Upload,

    /// <summary>Reads of the scrubber.</summary>
    Scrub,
}

using Moldau.Runtime.Files;

namespace Moldau.Storage.Logs;

/// <summary>
/// Tracks how much of a log is durable, and what its next flush has to include. Readers need no lock. Changes require the lock of the log,
/// which they assert.
/// </summary>
internal sealed class FlushState(LogState log)
{
    private volatile LogMark flushed = new(0, 0, 0);
    private volatile LogMark? journaled;
    private int flushedRemovals;

    /// <summary>Gets the lock that serialises flushes. Taken by blocking work only, never with the lock of the log held.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Gets or sets the offset below which everything is durable in the files of the log.</summary>
    public LogMark InPlace
    {
        get => flushed;
        set => flushed = log.Owned(value);
    }

    /// <summary>
    /// Gets or sets the end of the log's last entry in the journal; null if it has none since it was last truncated. The journal sets it,
    /// with its own lock instead of the log's.
    /// </summary>
    public LogMark? Journaled
    {
        get => journaled;
        set => journaled = log.Directory.Journal.State.Owned(value);
    }

    /// <summary>Gets the offset below which everything survives a power cut, in the files of the log or in the journal.</summary>
    public LogMark Durable => flushed is var inPlace && journaled is { } later && later.IsAfter(inPlace) ? later : inPlace;

    /// <summary>Gets or sets whether each append requests a flush (<see cref="FlushPolicy.Fsync"/>).</summary>
    public bool IsOnAppend
    {
        get;
        set => field = log.Owned(value);
    }

    /// <summary>Gets or sets whether <see cref="Gate"/> is held for nothing but a flush, beside which the journal may take more.</summary>
    public bool AllowsEntries
    {
        get;
        set => field = log.Owned(value);
    }

    /// <summary>Gets whether another thread holds <see cref="Gate"/> for more than such a flush. Called with the lock of the log held.</summary>
    public bool IsBeingChanged
    {
        get
        {
            if (!Gate.TryEnter())
                return !AllowsEntries;
            Gate.Exit();
            return false;
        }
    }

    /// <summary>
    /// Gets whether more has changed in the folder than records, rolls and epochs, so that entries of the journal do not suffice. Indexes,
    /// aborted transactions and snapshots are rebuilt by recovery. Only a hint without the lock of the log.
    /// </summary>
    public bool HasOtherChanges =>
        HasNewNames || HasNewTopicId || log.Active.IndexesUnflushed || log.Closed || Durable.SegmentBase < log.Segments[0].BaseOffset;

    /// <summary>Gets or sets whether a flush has taken the epochs, and their file may not have them yet.</summary>
    public bool IsWritingEpochs
    {
        get;
        set => field = log.Owned(value);
    }

    /// <summary>Gets or sets whether the folder has the names of a roll that are not flushed. An entry of the journal covers those.</summary>
    public bool HasRolled
    {
        get;
        set => field = log.Owned(value);
    }

    /// <summary>Gets or sets whether records were removed from the end without a flush since (<see cref="CutFlush"/>).</summary>
    public bool IsCut
    {
        get;
        set => field = log.Owned(value);
    }

    /// <summary>Gets or sets whether the folder has other names that are not flushed.</summary>
    public bool HasNewNames
    {
        get;
        set => field = log.Owned(value);
    }

    /// <summary>Gets or sets whether <c>partition.metadata</c> is not flushed.</summary>
    public bool HasNewTopicId
    {
        get;
        set => field = log.Owned(value);
    }

    /// <summary>
    /// Gets or sets whether the log was recovered without a flush (<see cref="Recovery.IdleLogs"/>), which its first append waits for.
    /// </summary>
    public bool IsDeferred
    {
        get;
        set => field = log.Owned(value);
    }

    /// <summary>Gets or sets when the oldest unflushed record was appended, for <c>flush.ms</c>; -1 if there is none.</summary>
    public long UnflushedSinceMs
    {
        get;
        set => field = log.Owned(value);
    } = -1;

    /// <summary>Gets or sets the flush that has failed, after which no other one proves anything. Guarded by <see cref="Gate"/>.</summary>
    public DiskException? Failure { get; set; }

    /// <summary>Gets how often segments were removed.</summary>
    public int Removals { get; private set; }

    /// <summary>Gets whether a power cut could bring back the files of removed segments.</summary>
    public bool HasNewRemovals => Removals != flushedRemovals;

    /// <summary>Records that segments were removed.</summary>
    public void Removed() => Removals = log.Owned(Removals + 1);

    /// <summary>Records that the removals up to a value of <see cref="Removals"/> are durable.</summary>
    public void RemovalsFlushed(int removals) => flushedRemovals = log.Owned(removals);
}

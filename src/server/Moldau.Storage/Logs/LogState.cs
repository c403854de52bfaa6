using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Directories;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Journaling;
using Moldau.Storage.Manifests;
using Moldau.Storage.Producers;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Contains the state of a partition's log. Changes require <see cref="Gate"/>, which is never held across a flush or an await. Segments,
/// marks and offsets are replaced as a whole, so that readers need no lock.
/// </summary>
internal sealed class LogState
{
    private volatile LogConfig config;
    private volatile LogSegment[] segments = [];
    private volatile LogMark end = new(0, 0, 0);
    private long producerBytes;

    public LogState(LogDirectory directory, TopicPartition partition, Uuid topicId, string folder, LogConfig config)
    {
        (Directory, Partition, TopicId, this.config) = (directory, partition, topicId, config);
        Location = new LogFolder(folder);
        (Flush, Recovery, Retention) = (new(this), new(this), new(this));
        (Damage, TransactionChecksums, Manifest) = (new(this), new(this), new(this));
    }

    /// <summary>Gets how much of the log is durable.</summary>
    public FlushState Flush { get; }

    /// <summary>Gets where the next recovery would begin.</summary>
    public RecoveryState Recovery { get; }

    /// <summary>Gets what removes old segments.</summary>
    public LogRetention Retention { get; }

    /// <summary>Gets what is known to be damaged.</summary>
    public LogDamage Damage { get; }

    /// <summary>Gets the checksums of the transaction indexes.</summary>
    public TransactionChecksums TransactionChecksums { get; }

    /// <summary>Gets what writes the manifest.</summary>
    public ManifestKeeper Manifest { get; }

    /// <summary>Gets the lock for changes.</summary>
    public Lock Gate { get; } = new();

    /// <summary>
    /// Gets the lock that serialises index rebuilds of closed segments. Taken by blocking work only, never with <see cref="Gate"/> held.
    /// </summary>
    public Lock IndexGate { get; } = new();

    /// <summary>
    /// Gets the lock for removing segments and renaming the folder, taken before the others. The cleaner holds it while it swaps segments.
    /// Taken by blocking work only.
    /// </summary>
    public Lock SwapGate { get; } = new();

    /// <summary>Gets whether this thread holds any lock of the log.</summary>
    public bool IsHeldByThisThread =>
        Gate.IsHeldByCurrentThread || Flush.Gate.IsHeldByCurrentThread || SwapGate.IsHeldByCurrentThread || IndexGate.IsHeldByCurrentThread;

    public LogDirectory Directory { get; }

    /// <summary>
    /// Gets or sets the other directory whose disk is written to with <see cref="Gate"/> held, while the log is moved there; null
    /// otherwise.
    /// </summary>
    public LogDirectory? WaitsFor { get; set; }

    /// <summary>
    /// Gets or sets since when, and at which log end and number of segments, <see cref="Gate"/> was found taken. Used by <see cref="DiskWatch"/>.
    /// </summary>
    public (LogMark End, int Segments, long SinceMs)? HeldAt { get; set; }

    /// <summary>Gets whether a write hangs on the disk that changes of this log have to wait for.</summary>
    public bool IsBlocked => Directory.IsBlocked || WaitsFor is { IsBlocked: true };

    public TopicPartition Partition { get; }

    /// <summary>Gets or sets the topic id; zero while it is unknown.</summary>
    public Uuid TopicId { get; set; }

    /// <summary>Gets the folder of the partition, as its segments share it.</summary>
    public LogFolder Location { get; }

    /// <summary>Gets the path of the folder.</summary>
    public string Folder => Location.Path;

    public LogConfig Config
    {
        get => config;
        set => config = value;
    }

    /// <summary>Gets the validation rules of the current configuration.</summary>
    public ValidationRules Rules => field is { } known && ReferenceEquals(known.Config, config) ? known : field = new(config);

    public IFileSystem Files => Directory.Files;

    /// <summary>Gets or sets the segments in offset order. The last one is active. The array is never modified.</summary>
    public LogSegment[] Segments
    {
        get => segments;
        set => segments = Owned(value);
    }

    public LogSegment Active => segments[^1];

    /// <summary>Gets the size of all segments.</summary>
    public long SizeInBytes => segments.Sum(static segment => (long)segment.Size);

    public EpochTable Epochs { get; set; } = new([]);

    public ProducerStateTable Producers
    {
        get;
        set
        {
            field = value;
            CountProducers();
        }
    } = new();

    /// <summary>Gets or sets the next offset and the position of its batch.</summary>
    public LogMark End
    {
        get => end;
        set => end = Owned(value);
    }

    /// <summary>Gets the mark of the journal.</summary>
    public JournalMark Mark { get; } = new();

    /// <summary>Gets or sets the start of the whole log. That of a tiered log may lie before its first segment.</summary>
    public long LogStartOffset
    {
        get => Volatile.Read(ref field);
        set
        {
            if (value == field)
                return;
            StartEpoch = -1;
            Volatile.Write(ref field, value);
            if (Ticket is { } ticket)
                Directory.Listener.StartChanged(ticket.Owner);
        }
    }

    /// <summary>Gets or sets <see cref="PartitionLog.StartEpoch"/>. Any change of the start resets it.</summary>
    public int StartEpoch { get; set; } = -1;

    /// <summary>Gets the first offset that can be read from the disk.</summary>
    public long LocalStartOffset => Math.Max(LogStartOffset, segments[0].BaseOffset);

    public long HighWatermark
    {
        get => Volatile.Read(ref field);
        set
        {
            if (value == HighWatermark)
                return;
            Volatile.Write(ref field, value);
            // The metadata log is not in the checkpoint, and it grows continually: it would cause the file to be rewritten for nothing.
            if (Partition != WellKnown.ClusterMetadata)
                Directory.HighWatermarksChanged = true;
        }
    }

    public long LastStableOffset
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Gets or sets the newest leader epoch of which this node knows. Appends and truncations that belong to an older one are refused.
    /// </summary>
    public LeaderEpoch Fence { get; set; } = LeaderEpoch.None;

    /// <summary>
    /// Gets or sets a number by which concurrent flushes and reads recognise that their data is gone. It changes before and after a
    /// truncation, for reads that begin in between.
    /// </summary>
    public int Truncations
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, Owned(value));
    }

    /// <summary>Gets a number that changes when a copy of the earlier segments no longer fits the later ones.</summary>
    public int Revision => Truncations + WholeRepairs;

    /// <summary>Gets or sets how many segments a repair has taken whole from another replica. Set with <see cref="SwapGate"/> held.</summary>
    public int WholeRepairs
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets the offset up to which the log has been compacted; -1 if it was never cleaned.</summary>
    public long CleanedTo
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = -1;

    /// <summary>Gets or sets whether the cleaner's checkpoint lacks a cleaned log, which is how operators and repairs ask for a full pass.</summary>
    public bool IsWhollyDirty { get; set; }

    /// <summary>Gets the offset at which the cleaner continues, as in its checkpoint; -1 for the start of the log.</summary>
    public long FirstDirty => IsWhollyDirty ? -1 : CleanedTo;

    /// <summary>Gets or sets when the last batch was appended.</summary>
    public long AppendedMs { get; set; }

    /// <summary>Gets or sets whether the log was changed since it was opened.</summary>
    public bool Touched { get; set; }

    /// <summary>Gets or sets the ticket for the group commit; null until a <see cref="PartitionLog"/> has the state.</summary>
    public FlushTicket Ticket { get; set; } = null!;

    /// <summary>Gets or sets whether the log is closed or deleted.</summary>
    public bool Closed
    {
        get;
        set
        {
            field = value;
            CountProducers();
        }
    }

    /// <summary>Returns the index of the last segment whose base offset is at or below an offset; 0 if there is none.</summary>
    public static int Floor(LogSegment[] segments, long offset) =>
        Math.Max(0, Sorted.Floor(segments, offset, static segment => segment.BaseOffset));

    /// <summary>Returns the segment with an offset; the first one for an earlier offset.</summary>
    public LogSegment SegmentAt(long offset)
    {
        LogSegment[] all = segments;
        return all[Floor(all, offset)];
    }

    /// <summary>Returns <see cref="SegmentAt"/> and the segments after it.</summary>
    public LogSegment[] SegmentsFrom(long offset)
    {
        LogSegment[] all = segments;
        return all[Floor(all, offset)..];
    }

    /// <summary>Marks the log as closed, and closes its files.</summary>
    public void Close()
    {
        lock (Gate)
            Closed = true;
        // Without the lock, because there may be many. Nothing changes the segments of a closed log.
        foreach (LogSegment segment in segments)
            segment.Log.Retire();
    }

    /// <summary>Renames the folder. Called with the lock held.</summary>
    public void RenameFolder(string path)
    {
        Files.Rename(Folder, path);
        Location.Path = path;
    }

    /// <summary>Returns the base offset of the segment after one, or the log end.</summary>
    public long NextOffsetOf(LogSegment segment)
    {
        // Read first: a roll adds the next segment before the end passes its base offset.
        long last = End.Offset;
        LogSegment[] all = segments;
        int next = Floor(all, segment.BaseOffset) + 1;
        return next < all.Length ? all[next].BaseOffset : last;
    }

    /// <summary>Stops the node unless the current thread holds <see cref="Gate"/>.</summary>
    public void AssertHeld() => Invariant.That(Gate.IsHeldByCurrentThread);

    /// <summary>
    /// Returns a value that is about to be stored. Stops the node unless the current thread holds <see cref="Gate"/>, or the log is still
    /// being opened or copied, so that no other thread knows it.
    /// </summary>
    public T Owned<T>(T value)
    {
        Invariant.That(Gate.IsHeldByCurrentThread || Ticket is null);
        return value;
    }

    /// <summary>
    /// Updates the last stable offset. Called with the lock held after a change of the high watermark or the transactions.
    /// </summary>
    public void UpdateLastStableOffset()
    {
        long unstable = Producers.FirstUnstableOffset,
            watermark = HighWatermark;
        // The start of a transaction may be deleted before its end arrives.
        LastStableOffset = unstable >= 0 && unstable < watermark ? Math.Max(unstable, LogStartOffset) : watermark;
    }

    /// <summary>
    /// Brings the node's account of producers up to date. Called with the lock held. A log counts once a <see cref="PartitionLog"/> has it.
    /// </summary>
    public void CountProducers()
    {
        long change = (Closed || Ticket is null ? 0 : Producers.Bytes) - producerBytes;
        if (change == 0)
            return;
        producerBytes += change;
        Directory.Memory.State.Producers.Add(change);
    }

    /// <summary>Sets the high watermark, limited to the offsets of the log. Called with the lock held.</summary>
    public void SetHighWatermark(long offset)
    {
        HighWatermark = Math.Clamp(offset, LogStartOffset, Math.Max(LogStartOffset, End.Offset));
        Producers.ForgetReplicated(HighWatermark);
        UpdateLastStableOffset();
    }

    /// <summary>Gets whether the last append or roll has taken effect completely or not at all. Called with the lock held.</summary>
    public bool IsConsistent => End.SegmentBase == Active.BaseOffset && End.Position == Active.Size;

    /// <summary>Checks the invariants of the log. Cheap enough for each roll, truncation and opening.</summary>
    public void Verify()
    {
        LogSegment[] all = segments;
        Invariant.That(all.Length > 0);
        for (int i = 1; i < all.Length; i++)
            Invariant.That(all[i].BaseOffset > all[i - 1].BaseOffset);
        Invariant.That(End.Offset >= all[^1].BaseOffset && End.SegmentBase == all[^1].BaseOffset && End.Position == all[^1].Size);
        Invariant.That(Flush.InPlace.Offset <= End.Offset);
        Invariant.That(LogStartOffset <= End.Offset);
        Invariant.That(Producers.EndOffset <= End.Offset);
    }
}

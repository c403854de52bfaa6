using Moldau.Protocol;
using Moldau.Storage.Epochs;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>Specifies what the ring has of the leader epochs of a log.</summary>
internal enum RingEpochs
{
    /// <summary>No entry with them.</summary>
    None,

    /// <summary>An entry that is outdated, or may not be durable. A replay would take their file back to it.</summary>
    Earlier,

    /// <summary>A durable entry with the present ones.</summary>
    Present,
}

/// <summary>Tracks what the ring and the frame in progress have of each partition. Part of the <see cref="JournalState"/>.</summary>
internal sealed class RingEntries
{
    // The generation of an entry whose frame is being built or written.
    private const long InFlight = long.MaxValue;

    private readonly Dictionary<TopicPartition, OfLog> logs = [];
    private readonly List<(OfLog Known, JournalCopy Copy)> inFlight = [];

    /// <summary>Gets the number of partitions with entries.</summary>
    public int Count => logs.Count;

    /// <summary>Gets the entries that threads wait for, and that no frame has made durable yet.</summary>
    public List<AwaitedEntry> Awaited { get; } = [];

    /// <summary>Gets whether every entry from before the running release is flushed in place, or belongs to a log that is gone.</summary>
    public bool AreReleasedInPlace => logs.Values.All(static each => each.Log.Closed || each.Log.Flush.InPlace.Offset >= each.ReleasedEnd);

    /// <summary>Returns whether a partition may have entries that are not void.</summary>
    public bool Contains(TopicPartition partition) => logs.ContainsKey(partition);

    /// <inheritdoc cref="JournalState.EpochsOf"/>
    public RingEpochs EpochsOf(LogState log, long firstLive)
    {
        if (log.Closed || !logs.TryGetValue(log.Partition, out OfLog? known) || known.Log != log || known.EpochsGeneration < firstLive)
            return RingEpochs.None;
        return known.DurableEpochs == log.Epochs.Entries ? RingEpochs.Present : RingEpochs.Earlier;
    }

    /// <summary>Records a copy before its frame is written, since a write may take effect although it fails. The log's lock is held.</summary>
    public void Add(in JournalCopy copy)
    {
        LogState log = copy.Log;
        Invariant.That(copy.To == log.End);
        if (!logs.TryGetValue(log.Partition, out OfLog? known) || known.Log != log)
            logs[log.Partition] = known = new OfLog(log);
        known.Generation = InFlight;
        if (copy.Epochs is not null)
        {
            known.EpochsGeneration = InFlight;
            known.DurableEpochs = null;
        }

        inFlight.Add((known, copy));
    }

    /// <summary>Records that the last copy could not be read, so that the frame makes nothing of it durable.</summary>
    public void WithdrawLast()
    {
        (OfLog known, JournalCopy copy) = inFlight[^1];
        inFlight[^1] = (known, copy with { To = copy.From, Epochs = null });
    }

    /// <summary>Records the end of a frame, and raises the durable offsets of its logs if its write has succeeded.</summary>
    public void EndFrame(long generation, bool isDurable)
    {
        foreach ((OfLog known, JournalCopy copy) in inFlight)
        {
            known.Generation = generation;
            if (known.EpochsGeneration == InFlight)
                known.EpochsGeneration = generation;
            if (isDurable)
                MakeDurable(known, copy);
        }

        inFlight.Clear();
    }

    /// <summary>Returns the logs that a release has to flush, and notes how far.</summary>
    public LogState[] BeginRelease()
    {
        Invariant.That(inFlight.Count == 0);
        foreach (OfLog known in logs.Values)
            known.ReleasedEnd = known.Log.Flush.Journaled?.Offset ?? 0;
        return [.. logs.Values.Select(static each => each.Log)];
    }

    /// <summary>Forgets a partition whose entries a durable entry has made void.</summary>
    public void Forget(TopicPartition partition) => logs.Remove(partition);

    /// <summary>Forgets the partitions whose last entry is in a file before a generation.</summary>
    public void ForgetBefore(long generation)
    {
        foreach ((TopicPartition partition, OfLog known) in logs)
        {
            if (known.Generation < generation)
                logs.Remove(partition);
        }
    }

    private static void MakeDurable(OfLog known, in JournalCopy copy)
    {
        if (copy.Epochs is { } epochs)
            known.DurableEpochs = epochs;
        if (copy.To == copy.From)
            return;
        // The entries continue what is durable, without a gap.
        Invariant.That(copy.From.Offset <= copy.Log.Flush.Durable.Offset);
        copy.Log.Flush.Journaled = copy.To;
    }

    private sealed class OfLog(LogState log)
    {
        public LogState Log => log;

        /// <summary>Gets or sets the generation of the file with the last entry.</summary>
        public long Generation { get; set; }

        /// <summary>Gets or sets the generation of the file with the last entry that has epochs; -1 if there is none.</summary>
        public long EpochsGeneration { get; set; } = -1;

        /// <summary>Gets or sets the epochs of that entry; null unless it is known to be durable.</summary>
        public EpochStart[]? DurableEpochs { get; set; }

        /// <summary>Gets or sets the offset that the entries had reached when the last release began.</summary>
        public long ReleasedEnd { get; set; }
    }
}

/// <summary>Represents an entry that a thread waits for: the epochs of a log, or else the end of a partition's entries.</summary>
internal sealed class AwaitedEntry(TopicPartition partition, LogState? epochsOf)
{
    public TopicPartition Partition => partition;

    public LogState? EpochsOf => epochsOf;
}

using Moldau.Broker.Insight;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Reports;

/// <summary>Counts what has happened to damage since the start of the node.</summary>
internal readonly record struct DamageCounts(long Found, long Repaired);

/// <summary>
/// Turns the announcements of the <see cref="DamageTable"/> into events and counts, and remembers the damaged files and the latest damage
/// that has ended. Thread-safe.
/// </summary>
internal sealed class DamageHistory(EventLog events, TimeProvider time)
{
    /// <summary>
    /// Maximum number of ended entries, of tracked files and of other files that are listed. The events and the log have further ones.
    /// All tracked files are remembered, because they are announced only once. The node's replicas limit their number.
    /// </summary>
    private const int KeptEntries = 500;

    private readonly Lock gate = new();
    private readonly Queue<DamageEntry> ended = new();
    private readonly SortedDictionary<string, DamageEntry> damagedFiles = new(StringComparer.Ordinal);
    private readonly HashSet<TopicPartition> confirmedStarts = [];
    private DamageCounts ranges,
        files;

    /// <summary>Gets the counts of the ranges of segments, and of other files.</summary>
    public (DamageCounts Ranges, DamageCounts Files) Counts
    {
        get
        {
            lock (gate)
                return (ranges, files);
        }
    }

    /// <summary>Gets the damaged files that have not been repaired, and then the damage that has ended, the newest first.</summary>
    public IReadOnlyList<DamageEntry> Entries
    {
        get
        {
            lock (gate)
                return [.. FirstFiles(isTracked: false), .. FirstFiles(isTracked: true), .. ended.Reverse()];
        }
    }

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Records that a range was found, has changed its state, or has ended.</summary>
    public void Add(DamageStatus status)
    {
        bool isNew = status.State == DamageState.Repairing;
        lock (gate)
        {
            if (status.Range.Kind == DamageKind.Start && !ConfirmStart(status, out isNew))
                return;
            ranges = new(ranges.Found + (isNew ? 1 : 0), ranges.Repaired + (status.State == DamageState.Repaired ? 1 : 0));
            if (!status.IsOpen)
                End(DamageTexts.EntryOf(status));
        }

        if (isNew)
            events.Add(DamageTexts.EventOf(status with { State = DamageState.Repairing }));
        if (status.State != DamageState.Repairing)
            events.Add(DamageTexts.EventOf(status));
    }

    /// <summary>Records that a file other than a segment was found damaged, or was repaired.</summary>
    public void Add(DamagedFile file)
    {
        lock (gate)
        {
            damagedFiles.Remove(file.Path, out DamageEntry? known);
            DamageEntry entry = DamageTexts.EntryOf(file, known?.FoundMs ?? NowMs);
            files = new(files.Found + (known is null ? 1 : 0), files.Repaired + (file.IsRepaired ? 1 : 0));
            if (file.IsRepaired)
                End(entry);
            else if (file.IsTracked || FirstFiles(isTracked: false).Count() < KeptEntries)
                damagedFiles.Add(file.Path, entry);
        }

        events.Add(DamageTexts.EventOf(file));
    }

    /// <summary>Forgets the damaged files that have not been repaired, except tracked ones. Returns their number.</summary>
    public int ForgetFiles()
    {
        lock (gate)
        {
            string[] paths = [.. damagedFiles.Values.Where(static each => !each.IsTracked).Select(static each => each.Path)];
            return paths.Count(damagedFiles.Remove);
        }
    }

    private IEnumerable<DamageEntry> FirstFiles(bool isTracked) =>
        damagedFiles.Values.Where(each => each.IsTracked == isTracked).Take(KeptEntries);

    // Retention can leave a log that seems to lack its first segments. That counts as damage once it is neither being checked nor dropped.
    private bool ConfirmStart(DamageStatus status, out bool isNew)
    {
        isNew = status.State is not (DamageState.Repairing or DamageState.Removed) && confirmedStarts.Add(status.Partition);
        return status.IsOpen ? confirmedStarts.Contains(status.Partition) : confirmedStarts.Remove(status.Partition);
    }

    private void End(DamageEntry entry)
    {
        ended.Enqueue(entry with { EndedMs = NowMs });
        if (ended.Count > KeptEntries)
            ended.Dequeue();
    }
}

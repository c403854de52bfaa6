using Moldau.Protocol;
using Moldau.Storage.Indexes;

namespace Moldau.Storage.Epochs;

/// <summary>
/// Contains the leader epochs of a log and their start offsets (KIP-101), by which followers find where their log diverges. The entries are
/// an immutable array that readers use without a lock. Changes require the lock of the log. Epochs and start offsets rise strictly.
/// </summary>
internal sealed class EpochTable(EpochStart[] entries, bool dirty = false)
{
    private volatile EpochStart[] entries = Ordered(entries) ? entries : [];

    /// <summary>Gets all entries, oldest first. The array is never modified.</summary>
    public EpochStart[] Entries => entries;

    /// <summary>Gets whether the checkpoint file has to be written.</summary>
    public bool Dirty { get; private set; } = dirty;

    /// <summary>Gets the newest epoch; none if the log has no batch of format 2.</summary>
    public LeaderEpoch Latest => entries is { Length: > 0 } all ? all[^1].Epoch : LeaderEpoch.None;

    /// <summary>Adds the start of an epoch. Older entries that contradict it are removed.</summary>
    public void Assign(LeaderEpoch epoch, long startOffset)
    {
        if (epoch.Value < 0)
            return;
        EpochStart[] all = entries;
        if (all.Length > 0 && all[^1].Epoch == epoch && startOffset >= all[^1].StartOffset)
            return;
        int keep = CountUpTo(all, startOffset - 1);
        // Records that are copied after a crash can continue an epoch, after a later one in which this replica led and wrote nothing.
        if (keep > 0 && all[keep - 1].Epoch == epoch)
        {
            Replace(all[..keep]);
            return;
        }

        while (keep > 0 && all[keep - 1].Epoch.Value >= epoch.Value)
            keep--;
        Replace([.. all.AsSpan(0, keep), new EpochStart(epoch, startOffset)]);
    }

    /// <summary>
    /// Adds the epoch of a batch that recovery has found in the log. Entries that contradict the batch are removed: a crash can leave
    /// epochs in the file whose records were truncated.
    /// </summary>
    public void AssignFromLog(LeaderEpoch epoch, long offset)
    {
        if (epoch.Value < 0 || EpochAt(offset) == epoch)
            return;
        EpochStart[] all = entries;
        int keep = all.Length;
        while (keep > 0 && (all[keep - 1].Epoch.Value > epoch.Value || all[keep - 1].StartOffset > offset))
            keep--;
        bool isKnown = keep > 0 && all[keep - 1].Epoch == epoch;
        if (!isKnown && keep > 0 && all[keep - 1].StartOffset == offset)
            keep--;
        Replace(isKnown ? all[..keep] : [.. all.AsSpan(0, keep), new EpochStart(epoch, offset)]);
    }

    /// <summary>
    /// Returns the end offset of an epoch, and the epoch that it belongs to: the requested one, or the largest below it. Returns null if
    /// the epoch is newer than the log or unknown.
    /// </summary>
    public EpochStart? EndOffset(LeaderEpoch asked, long logEndOffset)
    {
        EpochStart[] all = entries;
        if (asked.Value < 0 || all.Length == 0)
            return null;
        if (asked == all[^1].Epoch)
            return new EpochStart(asked, logEndOffset);
        int higher = Array.FindIndex(all, entry => entry.Epoch.Value > asked.Value);
        if (higher < 0)
            return null;
        return new EpochStart(higher == 0 ? asked : all[higher - 1].Epoch, all[higher].StartOffset);
    }

    /// <summary>Returns the epoch of an offset; none before the first entry.</summary>
    public LeaderEpoch EpochAt(long offset) => EpochAt(entries, offset);

    /// <summary>Returns the epoch of an offset in ordered entries; none before the first one.</summary>
    public static LeaderEpoch EpochAt(IReadOnlyList<EpochStart> all, long offset) =>
        CountUpTo(all, offset) is > 0 and var count ? all[count - 1].Epoch : LeaderEpoch.None;

    /// <summary>
    /// Sets the epoch of a batch in the middle of the log, and drops the entries that contradict it. Before the first entry the order may
    /// not allow it, since epochs may have started over: the result is then false, without an effect.
    /// </summary>
    public bool TryCorrect(LeaderEpoch epoch, long from, long to, long logEnd)
    {
        List<EpochStart> all = [.. entries.Where(entry => entry.StartOffset < from), new EpochStart(epoch, from)];
        if (to < logEnd && EpochAt(to).Value >= 0)
            all.Add(new EpochStart(EpochAt(to), to));
        all.AddRange(entries.Where(entry => entry.StartOffset > to || (entry.StartOffset == to && to >= logEnd)));
        if (EpochAt(from).Value >= 0)
            all.RemoveAll(entry => entry.StartOffset < from ? entry.Epoch.Value > epoch.Value : entry.Epoch.Value < epoch.Value);
        EpochStart[] next = [.. all.Where((entry, i) => i == 0 || entry.Epoch != all[i - 1].Epoch)];
        if (Ordered(next))
            Replace(next);
        return Ordered(next);
    }

    /// <summary>Removes epochs that start at or after the log end.</summary>
    public void TruncateFromEnd(long endOffset)
    {
        EpochStart[] all = entries;
        int keep = CountUpTo(all, endOffset - 1);
        if (keep < all.Length)
            Replace(all[..keep]);
    }

    /// <summary>Removes epochs that end below the log start, and moves the start of the current one there.</summary>
    public void TruncateFromStart(long startOffset)
    {
        EpochStart[] all = entries;
        int drop = CountUpTo(all, startOffset);
        if (drop == 0 || (drop == 1 && all[0].StartOffset == startOffset))
            return;
        Replace([new EpochStart(all[drop - 1].Epoch, startOffset), .. all.AsSpan(drop)]);
    }

    /// <summary>Removes all epochs.</summary>
    public void Clear()
    {
        if (entries.Length > 0)
            Replace([]);
    }

    /// <summary>Records that the checkpoint file was not written.</summary>
    public void MarkDirty() => Dirty = true;

    /// <summary>Returns the entries for the checkpoint file, which then counts as written.</summary>
    public EpochStart[] TakeDirty()
    {
        Dirty = false;
        return entries;
    }

    private static int CountUpTo(IReadOnlyList<EpochStart> all, long offset) =>
        Sorted.Floor(all, offset, static entry => entry.StartOffset) + 1;

    private static bool Ordered(EpochStart[] all)
    {
        for (int i = 1; i < all.Length; i++)
        {
            if (all[i].Epoch.Value <= all[i - 1].Epoch.Value || all[i].StartOffset < all[i - 1].StartOffset)
                return false;
        }

        return true;
    }

    private void Replace(EpochStart[] next)
    {
        Invariant.That(Ordered(next));
        entries = next;
        Dirty = true;
    }
}

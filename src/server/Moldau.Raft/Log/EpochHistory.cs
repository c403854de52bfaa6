using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>
/// The start offsets of all epochs in a log. A leader uses them to find where the log of a follower diverges. Not thread-safe.
/// </summary>
public sealed class EpochHistory
{
    private readonly List<(int Epoch, long StartOffset)> entries = [];

    /// <summary>Gets the latest epoch, or null if there are no records.</summary>
    public int? Latest => entries.Count > 0 ? entries[^1].Epoch : null;

    /// <summary>Gets the epochs with their start offsets, oldest first.</summary>
    public IReadOnlyList<(int Epoch, long StartOffset)> Entries => entries;

    /// <summary>Adds an epoch that starts at <paramref name="startOffset"/>, unless it is already the latest.</summary>
    public void Append(int epoch, long startOffset)
    {
        if (Latest == epoch)
            return;
        Invariant.That(entries.Count == 0 || (epoch > entries[^1].Epoch && startOffset >= entries[^1].StartOffset));
        entries.Add((epoch, startOffset));
    }

    /// <summary>
    /// Returns the end offset of the latest epoch that is not greater than <paramref name="epoch"/>. For an epoch before the first one,
    /// returns that epoch with the start offset of the first one. Returns null for an epoch after the latest one.
    /// </summary>
    public OffsetAndEpoch? EndOf(int epoch, long logEndOffset)
    {
        if (entries.Count == 0)
            return null;
        if (Latest == epoch)
            return new OffsetAndEpoch(logEndOffset, epoch);
        int above = entries.FindIndex(entry => entry.Epoch > epoch);
        if (above < 0)
            return null;
        return new OffsetAndEpoch(entries[above].StartOffset, above == 0 ? epoch : entries[above - 1].Epoch);
    }

    /// <summary>Returns the epoch of the record at <paramref name="offset"/>, or null below the first entry.</summary>
    public int? EpochOf(long offset)
    {
        for (int i = entries.Count - 1; i >= 0; i--)
            if (entries[i].StartOffset <= offset)
                return entries[i].Epoch;
        return null;
    }

    /// <summary>Removes epochs that start at or after <paramref name="endOffset"/>.</summary>
    public void TruncateTo(long endOffset) => entries.RemoveAll(entry => entry.StartOffset >= endOffset);

    /// <summary>
    /// Removes epochs that end at or before <paramref name="startOffset"/>. An epoch that contains this offset starts there afterwards.
    /// </summary>
    public void TruncateBefore(long startOffset)
    {
        while (entries.Count > 1 && entries[1].StartOffset <= startOffset)
            entries.RemoveAt(0);
        if (entries.Count > 0 && entries[0].StartOffset < startOffset)
            entries[0] = (entries[0].Epoch, startOffset);
    }

    /// <summary>Removes all epochs.</summary>
    public void Clear() => entries.Clear();
}

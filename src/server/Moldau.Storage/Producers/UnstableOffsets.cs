namespace Moldau.Storage.Producers;

/// <summary>
/// Tracks the transactions that hold back the last stable offset: those without a marker, and those whose marker is not below the high
/// watermark yet. Changed under the lock of the log.
/// </summary>
internal sealed class UnstableOffsets
{
    private readonly SortedDictionary<long, long> ongoing = [];
    private readonly SortedDictionary<long, long> unreplicated = [];

    /// <summary>Gets the start of the first of these transactions; -1 if there is none.</summary>
    public long FirstUnstableOffset
    {
        get
        {
            long open = First(ongoing),
                decided = First(unreplicated);
            return open < 0 ? decided
                : decided < 0 ? open
                : Math.Min(open, decided);
        }
    }

    /// <summary>Gets the number of transactions without a marker.</summary>
    public int Ongoing => ongoing.Count;

    /// <summary>Gets the producer of the first transaction without a marker; -1 if there is none.</summary>
    public long FirstOngoingProducer => ongoing.Count == 0 ? -1 : ongoing.First().Value;

    /// <summary>Adds a transaction.</summary>
    public void Begin(long firstOffset, long producerId) => ongoing[firstOffset] = producerId;

    /// <summary>
    /// Adds the marker of a transaction. Returns the last stable offset after the marker: the start of the first other open transaction, or
    /// the offset after the marker.
    /// </summary>
    public long End(long firstOffset, long producerId, long markerOffset)
    {
        long stable = markerOffset + 1;
        foreach ((long first, long producer) in ongoing)
        {
            if (producer == producerId)
                continue;
            stable = first;
            break;
        }

        ongoing.Remove(firstOffset);
        unreplicated[firstOffset] = markerOffset;
        return stable;
    }

    /// <summary>Removes transactions whose marker is below the high watermark.</summary>
    public void ForgetReplicated(long offset)
    {
        if (unreplicated.Count == 0)
            return;
        List<long>? settled = null;
        foreach ((long first, long marker) in unreplicated)
        {
            if (marker < offset)
                (settled ??= []).Add(first);
        }

        if (settled is null)
            return;
        foreach (long first in settled)
            unreplicated.Remove(first);
    }

    private static long First(SortedDictionary<long, long> transactions)
    {
        foreach ((long first, _) in transactions)
            return first;
        return -1;
    }
}

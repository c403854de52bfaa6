using Moldau.Protocol;

namespace Moldau.Raft.Roles;

/// <summary>Fetches that wait at the leader for records or for a higher high watermark. Their number is limited.</summary>
internal sealed class ParkedFetches
{
    private readonly List<ParkedFetch> fetches = [];

    /// <summary>Gets the earliest end of a wait time.</summary>
    public long DeadlineMs { get; private set; } = long.MaxValue;

    /// <summary>Adds a fetch. Returns false if there are too many.</summary>
    public bool TryAdd(ParkedFetch fetch)
    {
        if (fetches.Count >= Limits.ParkedFetches)
            return false;
        fetches.Add(fetch);
        DeadlineMs = Math.Min(DeadlineMs, fetch.DeadlineMs);
        return true;
    }

    /// <summary>Removes and returns the fetches that can be answered.</summary>
    public List<ParkedFetch> TakeReady(long logEnd, long highWatermark, long nowMs) =>
        Take(fetch => fetch.Request.FetchOffset < logEnd || fetch.Request.HighWatermark < highWatermark || fetch.DeadlineMs <= nowMs);

    /// <summary>Removes and returns all fetches.</summary>
    public List<ParkedFetch> TakeAll() => Take(_ => true);

    private List<ParkedFetch> Take(Predicate<ParkedFetch> isReady)
    {
        List<ParkedFetch> ready = fetches.FindAll(isReady);
        if (ready.Count == 0)
            return ready;
        fetches.RemoveAll(isReady);
        DeadlineMs = fetches.Count == 0 ? long.MaxValue : fetches.Min(fetch => fetch.DeadlineMs);
        return ready;
    }
}

/// <summary>A waiting fetch.</summary>
internal readonly record struct ParkedFetch(long Token, RaftFetchRequest Request, long DeadlineMs);

namespace Moldau.Metadata.Demoting;

/// <summary>
/// Decides after how long without progress a log directory counts as stalled. A saturated volume has long gaps all the time, so the limit
/// is a multiple of the longest recent gap. Not thread-safe.
/// </summary>
public sealed class StallLimit
{
    private const int Factor = 4;
    private const long MemoryMs = 10_000;

    // At most one for each sample within MemoryMs.
    private readonly Queue<(long EndedMs, int ForMs)> gaps = new();
    private int lastMs;

    /// <summary>Takes a sample of the time without progress, and returns the limit for it.</summary>
    public int Sample(long nowMs, int withoutProgressMs)
    {
        if (withoutProgressMs < lastMs && lastMs > DirectoryStall.LimitMinMs / Factor)
            gaps.Enqueue((nowMs, (int)Math.Min(lastMs, MemoryMs)));
        lastMs = withoutProgressMs;
        while (gaps.TryPeek(out (long EndedMs, int) oldest) && nowMs - oldest.EndedMs > MemoryMs)
            gaps.Dequeue();
        return gaps.Count == 0 ? DirectoryStall.LimitMinMs : Factor * gaps.Max(static gap => gap.ForMs);
    }
}

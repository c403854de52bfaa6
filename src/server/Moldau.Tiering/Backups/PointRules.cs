namespace Moldau.Tiering.Backups;

/// <summary>Decides which restore point stands for a time, which ones are kept, and when one can use newer objects.</summary>
public static class PointRules
{
    // With the default window, all points of the last two hours are kept, and one for each quarter of an hour before.
    private const int RecentShare = 12,
        Periods = 96;
    private const long RecentMsMax = 2 * 3_600_000;

    // Clocks differ.
    private const long FutureMsMax = 60_000;

    /// <summary>Returns the newest revision of each point, oldest first.</summary>
    public static List<PointName> Current(IEnumerable<PointName> names) =>
        [
            .. names
                .GroupBy(static name => name with { Revision = 0 }, static (_, all) => all.MaxBy(static name => name.Revision)!)
                .OrderBy(static name => name.Key, StringComparer.Ordinal),
        ];

    /// <summary>
    /// Returns whether a point is that of another cluster, which had taken over the store by mistake while a cluster went on.
    /// </summary>
    public static bool Interrupts(PointName point, string clusterId, List<PointName> points) =>
        PointName.HistoryOf(clusterId) is var own
        && point.History != own
        && points.Exists(each => each.History == own && each.TimeMs < point.TimeMs);

    /// <summary>Returns the newest point at or before a time; null if there is none.</summary>
    /// <param name="points">The result of <see cref="Current"/>.</param>
    /// <param name="timeMs">The time.</param>
    /// <param name="allowsInconsistent">Whether a point will do that may have parts of transactions.</param>
    public static PointName? Find(List<PointName> points, long timeMs, bool allowsInconsistent) =>
        points.FindLast(point => point.TimeMs <= timeMs && (point.IsConsistent || allowsInconsistent));

    /// <summary>
    /// Returns the point for a time that an operator has given; null, with the reason, if there is none. A time in the future would choose
    /// the newest point, which has the mistake, and so must be that of a point.
    /// </summary>
    public static PointName? Choose(List<PointName> points, long timeMs, bool allowsInconsistent, long nowMs, out string? lack)
    {
        PointName? found = Find(points, timeMs, allowsInconsistent);
        lack = (found?.TimeMs == timeMs ? null : ExplainFuture(timeMs, nowMs)) ?? (found is null ? ExplainLack(points, timeMs) : null);
        return lack is null ? found : null;
    }

    /// <summary>Returns whether a time is further ahead of another than clocks differ.</summary>
    public static bool IsFuture(long timeMs, long nowMs) => timeMs - nowMs > FutureMsMax;

    /// <summary>Returns the refusal of a time in the future; null for other times.</summary>
    public static string? ExplainFuture(long timeMs, long nowMs) =>
        IsFuture(timeMs, nowMs)
            ? $"that time is {(timeMs - nowMs) / 60_000} min in the future: it is now {PointName.Format(nowMs)}. "
                + "A time without a zone is UTC"
            : null;

    /// <summary>Returns why <see cref="Find"/> has found no point.</summary>
    public static string ExplainLack(List<PointName> points, long timeMs) =>
        points.Count == 0
            ? "the backup has no restore points yet. The first one takes a few minutes, and needs all brokers to run a version that takes them"
        : points[0].TimeMs > timeMs ? $"the oldest restore point is that of {points[0]}"
        : "no restore point up to that time is consistent. With --inconsistent one is taken that may have parts of transactions";

    /// <summary>
    /// Returns the points to keep. A point stands for all times up to the next one, and is kept until those have left the window. After a
    /// take-over the window of the earlier points begins again, so that a restore to the wrong time can be repeated.
    /// </summary>
    /// <param name="points">The result of <see cref="Current"/>.</param>
    /// <param name="nowMs">The time.</param>
    /// <param name="windowMs">The window.</param>
    /// <param name="areTaken">Whether the cluster takes points, so that the newest one stands for all times since.</param>
    public static List<PointName> Kept(List<PointName> points, long nowMs, long windowMs, bool areTaken)
    {
        List<PointName> kept = [];
        HashSet<(long Period, uint History, bool IsConsistent)> seen = [];
        long periodMs = Math.Max(1, windowMs / Periods),
            takenOverMs = 0;
        for (int i = points.Count - 1; i >= 0; i--)
        {
            PointName point = points[i];
            takenOverMs = point.TakenOverMs > 0 ? point.TakenOverMs : takenOverMs;
            long untilMs = i + 1 < points.Count ? points[i + 1].TimeMs
                : areTaken ? nowMs
                : point.TimeMs,
                ageMs = Math.Max(0, nowMs - Math.Max(untilMs, takenOverMs));
            bool isLastOfPeriod = seen.Add((point.TimeMs / periodMs, point.History, point.IsConsistent));
            if (ageMs < windowMs && (isLastOfPeriod || point.TakenOverMs > 0 || ageMs < Math.Min(windowMs / RecentShare, RecentMsMax)))
                kept.Add(point);
        }

        kept.Reverse();
        return kept;
    }

    /// <summary>
    /// Returns a description of the same records in the objects of a later one; null if that may lack some, or have others. Without this,
    /// each point would keep its own copy of the tails, which leaders write again as they grow.
    /// </summary>
    /// <param name="log">The description in a point.</param>
    /// <param name="isTiered">Whether its topic was tiered then.</param>
    /// <param name="later">A later description of the partition.</param>
    /// <param name="tierEnd">The offset after the segments of the tier in that one. A restore cannot end within such a segment.</param>
    public static SavedLog? Rebase(SavedLog log, bool isTiered, SavedLog later, long tierEnd) =>
        log.Edition != 0
        && log.Edition == later.Edition
        && later.StartOffset <= log.StartOffset
        && later.EndOffset >= log.EndOffset
        && tierEnd <= (isTiered ? log.EndOffset : log.StartOffset)
        && !log.Epochs.IsEmpty
        && SavePlan.EpochsWithin(later.Epochs, log.StartOffset, log.EndOffset).SequenceEqual(log.Epochs)
            ? log with
            {
                Catalog = later.Catalog,
                Tail = [.. later.Tail.Where(piece => piece.StartOffset < log.EndOffset && piece.EndOffset > log.StartOffset)],
            }
            : null;
}

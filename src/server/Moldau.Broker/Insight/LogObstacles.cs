using Moldau.Insight;
using Moldau.Storage;

namespace Moldau.Broker.Insight;

/// <summary>Finds what keeps retention and compaction from shrinking logs. Reads only what is in memory.</summary>
/// <param name="cleaner">The options of the cleaner.</param>
/// <param name="retentionIntervalMs"><c>log.retention.check.interval.ms</c>.</param>
/// <param name="nowMs">The current time.</param>
internal sealed class LogObstacles(CleanerOptions cleaner, long retentionIntervalMs, long nowMs)
{
    /// <summary>How far a timestamp may be ahead before the clock of its producer counts as wrong.</summary>
    public const long AheadMs = 5 * MinuteMs;

    private const int ReportedMax = 500;

    private const long MinuteMs = 60_000,
        HourMs = 60 * MinuteMs,
        MiB = 1024 * 1024;

    // Twice the default of retention, and forty times that of the cleaner.
    private const long RareMs = 10 * MinuteMs;

    // A quiet topic that keeps its records collects a small segment each week, so that it takes more of them with a long segment.ms.
    private const int SmallSegmentBytes = 64 * 1024,
        SmallSegmentsMin = 200,
        SlowSmallSegmentsMin = 2000;

    /// <summary>Returns one obstacle for each topic and cause, or for each cause that lies in the broker.</summary>
    public IReadOnlyList<LogObstacle> Of(IEnumerable<PartitionLog> logs) =>
        [
            .. logs.Where(static log => log.SizeInBytes > 0)
                .SelectMany(Of)
                .GroupBy(static each => (each.Cause, ObstacleCauses.IsOfBroker(each.Cause) ? "" : each.Topic))
                .Select(static same => same.MaxBy(static each => each.Bytes)! with { Logs = same.Count() })
                .OrderByDescending(static each => each.Bytes)
                .Take(ReportedMax),
        ];

    private IEnumerable<LogObstacle> Of(PartitionLog log)
    {
        LogConfig config = log.Config;
        SegmentFacts[] segments = log.DescribeSegments();
        long bytes = segments.Sum(static each => (long)each.Bytes);
        Hold?[] holds =
        [
            // Local retention goes by the time of a file whose timestamp is in the future.
            config.IsCopied
                ? null
                : OfFuture(config, segments) ?? (config.Delete ? OfRetention(log, segments[0], bytes) : null),
            config.Compact ? OfCleaner(log, bytes - segments[^1].Bytes) ?? OfTransaction(log, segments[^1]) : null,
            OfDeadline(log),
            OfSmallSegments(config, segments.Length, bytes),
        ];
        return from hold in holds.OfType<Hold>()
            select new LogObstacle(hold.Cause, log.Partition.Topic, log.Partition.Partition)
            {
                Bytes = bytes,
                Value = hold.Value,
                Extent = hold.Extent,
            };
    }

    private Hold? OfFuture(LogConfig config, SegmentFacts[] segments)
    {
        long? waitMs =
            config is { Delete: true, RetentionMs: >= 0 } ? config.RetentionMs
            : config is { Compact: true, MinCompactionLagMs: > 0, HasCompactionDeadline: false } ? config.MinCompactionLagMs
            : null;
        int at = waitMs is { } ms ? Array.FindIndex(segments, each => each.LargestTimestampMs > nowMs + Math.Max(AheadMs, ms / 4)) : -1;
        return at < 0
            ? null
            : new(
                ObstacleCauses.FutureTimestamp,
                segments[at].LargestTimestampMs,
                at + 1 < segments.Length ? segments[at + 1].BaseOffset : 0
            );
    }

    // Retention removes whole segments, so that the default settings keep records for up to twice as long.
    private Hold? OfRetention(PartitionLog log, SegmentFacts first, long bytes)
    {
        LogConfig config = log.Config;
        bool isTimed = config.RetentionMs >= 0 && first.LargestTimestampMs >= 0;
        if (
            (isTimed && nowMs - first.LargestTimestampMs > config.RetentionMs)
            || (config.RetentionBytes >= 0 && bytes - first.Bytes >= config.RetentionBytes)
        )
            return retentionIntervalMs > RareMs ? new(ObstacleCauses.RareRetention, retentionIntervalMs) : null;
        if (log.LogStartOffset > first.BaseOffset)
            return null;
        long ageMs = nowMs - first.FirstTimestampMs;
        if (isTimed && first.FirstTimestampMs >= 0 && config.SegmentMs > config.RetentionMs && (ageMs - MinuteMs) / 2 > config.RetentionMs)
            return new(ObstacleCauses.LongSegment, config.RetentionMs, ageMs);
        return config.RetentionBytes >= 0 && (bytes - MiB) / 2 > config.RetentionBytes
            ? new(ObstacleCauses.LargeSegment, config.RetentionBytes, first.Bytes)
            : null;
    }

    private Hold? OfCleaner(PartitionLog log, long closedBytes)
    {
        if (!cleaner.Enabled)
            return new(ObstacleCauses.NoCleaner, 0);
        long dirty = log.UncompactedBytes;
        double ratio = log.Config.MinCleanableDirtyRatio,
            rate = cleaner.IoBytesPerSecondMax;
        if (dirty == 0)
            return null;
        if (dirty <= ratio * closedBytes)
            return ratio >= 0.9 && 2 * dirty > closedBytes ? new(ObstacleCauses.DirtyRatio, (long)Math.Round(100 * ratio), dirty) : null;
        if (cleaner.BackoffMs > RareMs)
            return new(ObstacleCauses.RareCleaner, cleaner.BackoffMs);
        return 1000 * (dirty / rate) > (rate < MiB ? MinuteMs : HourMs) ? new(ObstacleCauses.SlowCleaner, (long)rate, dirty) : null;
    }

    // The cleaner stops at the last stable offset.
    private Hold? OfTransaction(PartitionLog log, SegmentFacts active)
    {
        long stable = log.LastStableOffset;
        return stable < active.BaseOffset && log.OldestTransactionTimestampMs() is >= 0 and long lastMs && nowMs - lastMs > MinuteMs
            ? new(ObstacleCauses.OpenTransaction, lastMs, stable)
            : null;
    }

    // A segment waits for the minimum lag of its last record, and for the next turn of the cleaner.
    private Hold? OfDeadline(PartitionLog log)
    {
        long graceMs = MinuteMs + Math.Min(cleaner.BackoffMs, RareMs);
        if (log.FindOverdueCompaction(nowMs) is not { } overdue || overdue.Ms - graceMs <= log.Config.MinCompactionLagMs)
            return null;
        string cause = overdue.Delay switch
        {
            _ when !cleaner.Enabled => ObstacleCauses.OverdueWithoutCleaner,
            CompactionDelay.Damage => ObstacleCauses.OverdueByDamage,
            CompactionDelay.Move => ObstacleCauses.OverdueByMove,
            CompactionDelay.Transaction => ObstacleCauses.OverdueByTransaction,
            CompactionDelay.Space => ObstacleCauses.OverdueBySpace,
            _ => ObstacleCauses.Overdue,
        };
        return new(cause, log.Config.MaxCompactionLagMs, overdue.Ms);
    }

    private static Hold? OfSmallSegments(LogConfig config, int segments, long bytes) =>
        segments >= (config.SegmentMs < HourMs ? SmallSegmentsMin : SlowSmallSegmentsMin) && bytes / segments < SmallSegmentBytes
            ? new(ObstacleCauses.SmallSegments, config.SegmentMs, segments)
            : null;

    private sealed record Hold(string Cause, long Value, long Extent = 0);
}

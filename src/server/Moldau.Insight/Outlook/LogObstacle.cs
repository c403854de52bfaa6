namespace Moldau.Insight;

/// <summary>Represents why retention or compaction does not shrink some logs of a topic. The values are those of the largest one.</summary>
/// <param name="Cause">One of <see cref="ObstacleCauses"/>, or a cause of a later release.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The number of the partition.</param>
public sealed record LogObstacle(string Cause, string Topic, int Partition = 0)
{
    /// <summary>Gets or sets the number of logs with this obstacle.</summary>
    public int Logs { get; set; }

    /// <summary>Gets or sets the size of the log.</summary>
    public long Bytes { get; set; }

    /// <summary>Gets or sets the value of the setting, or the timestamp, that <see cref="Cause"/> names.</summary>
    public long Value { get; set; }

    /// <summary>Gets or sets the measure that <see cref="Cause"/> names.</summary>
    public long Extent { get; set; }
}

/// <summary>The causes of a <see cref="LogObstacle"/>. Other releases read the values: do not change them.</summary>
public static class ObstacleCauses
{
    /// <summary>The value is a timestamp in the future, and the extent the offset after its segment; 0 for the active one.</summary>
    public const string FutureTimestamp = "future-timestamp";

    /// <summary>The value is <c>retention.ms</c>, and the extent the age of the first record of a segment that has newer ones.</summary>
    public const string LongSegment = "long-segment";

    /// <summary>The value is <c>retention.bytes</c>, and the extent the size of the first segment.</summary>
    public const string LargeSegment = "large-segment";

    /// <summary>The value is <c>segment.ms</c>, and the extent the number of segments.</summary>
    public const string SmallSegments = "small-segments";

    /// <summary>The value is <c>log.retention.check.interval.ms</c>.</summary>
    public const string RareRetention = "rare-retention";

    /// <summary>The broker runs no cleaner.</summary>
    public const string NoCleaner = "no-cleaner";

    /// <summary>The value is <c>log.cleaner.backoff.ms</c>.</summary>
    public const string RareCleaner = "rare-cleaner";

    /// <summary>The value is <c>log.cleaner.io.max.bytes.per.second</c>, and the extent the bytes that are not compacted.</summary>
    public const string SlowCleaner = "slow-cleaner";

    /// <summary>The value is <c>min.cleanable.dirty.ratio</c> in percent, and the extent the bytes that are not compacted.</summary>
    public const string DirtyRatio = "dirty-ratio";

    /// <summary>The value is the last timestamp of an open transaction, and the extent its first offset.</summary>
    public const string OpenTransaction = "open-transaction";

    /// <summary>The cleaner is late. The value is <c>max.compaction.lag.ms</c>, and the extent the time by which it is exceeded.</summary>
    public const string Overdue = "overdue";

    /// <summary>As <see cref="Overdue"/>, because the broker runs no cleaner.</summary>
    public const string OverdueWithoutCleaner = "overdue-without-cleaner";

    /// <summary>As <see cref="Overdue"/>, because the log is damaged.</summary>
    public const string OverdueByDamage = "overdue-by-damage";

    /// <summary>As <see cref="Overdue"/>, because the log is being moved to another directory.</summary>
    public const string OverdueByMove = "overdue-by-move";

    /// <summary>As <see cref="Overdue"/>, because a transaction is open.</summary>
    public const string OverdueByTransaction = "overdue-by-transaction";

    /// <summary>As <see cref="Overdue"/>, because the volume is nearly full.</summary>
    public const string OverdueBySpace = "overdue-by-space";

    /// <summary>Returns whether a cause lies in the settings of the broker. It is then reported once, and not for each topic.</summary>
    public static bool IsOfBroker(string cause) => cause is RareRetention or NoCleaner or RareCleaner or SlowCleaner;
}

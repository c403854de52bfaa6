namespace Moldau.Insight;

/// <summary>
/// Represents the records of a client in one topic whose timestamps lay in the future when they were stored; or those whose timestamps
/// were older than the topic's retention, or look like seconds.
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="Records">The number of records.</param>
/// <param name="TimestampMs">The largest timestamp of the last batch.</param>
/// <param name="LastMs">The time at which that batch was stored.</param>
public sealed record MisdatedRecords(string Topic, long Records = 0, long TimestampMs = 0, long LastMs = 0)
{
    private const long DayMs = 86_400_000;

    /// <summary>Gets whether the timestamps lay in the future.</summary>
    public bool IsAhead => TimestampMs > LastMs;

    /// <summary>Returns whether a timestamp is about the current time if it is read as seconds.</summary>
    public static bool IsInSeconds(long timestamp, long nowMs) => Math.Abs(timestamp - (nowMs / 1000)) < 365 * DayMs / 1000;

    /// <summary>Returns one entry for each topic and direction, the latest first.</summary>
    public static IEnumerable<MisdatedRecords> Sum(IEnumerable<MisdatedRecords> all) =>
        all.OrderByDescending(static each => each.LastMs)
            .GroupBy(static each => (each.Topic, each.IsAhead))
            .Select(static same => same.First() with { Records = same.Sum(static each => each.Records) });
}

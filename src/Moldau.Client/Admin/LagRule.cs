namespace Moldau.Client.Admin;

/// <summary>Decides how far a group is behind in a partition, for the command line, the console and the metrics of brokers.</summary>
internal static class LagRule
{
    /// <summary>The time of a record that is still to be written: later than any other.</summary>
    public const long NoRecord = long.MaxValue;

    /// <summary>
    /// Returns the offsets from that of the group to the end, and the age of the first record among them; null if its time is unknown.
    /// Both are 0 if there is no such record: markers of transactions have offsets too, and many consumers commit none after their last
    /// record.
    /// </summary>
    /// <param name="offset">The committed offset. It lies beyond the end if it was read later.</param>
    /// <param name="end">The high watermark.</param>
    /// <param name="nextRecordMs">
    /// The timestamp of the first record at or after the offset: <see cref="NoRecord"/> if there is none, negative if it has none, null if
    /// it was not read.
    /// </param>
    /// <param name="nowMs">The current time.</param>
    public static (long Records, double? Seconds) Apply(long offset, long end, long? nextRecordMs, long nowMs) =>
        offset >= end || nextRecordMs == NoRecord
            ? (0, 0)
            : (end - offset, nextRecordMs >= 0 ? Math.Max(0, nowMs - nextRecordMs.Value) / 1000.0 : null);
}

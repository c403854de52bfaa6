namespace Moldau.Client.Admin;

/// <summary>Decides how far a group is behind in a partition, for commands, the console, metrics and Moldau.Testing.</summary>
internal static class LagRule
{
    /// <summary>The time of a record that is still to be written: later than any other.</summary>
    public const long NoRecord = long.MaxValue;

    /// <summary>
    /// Returns the offsets from that of the group to the end, and the age of the first record among them; null if its time is unknown.
    /// Both are 0 if there is no such record: markers of transactions have offsets too, and many consumers
    /// commit none after their last record. Both are null beyond the end, where the consumer's <c>auto.offset.reset</c> decides.
    /// </summary>
    /// <param name="offset">The committed offset. It has to be read before the end.</param>
    /// <param name="end">The high watermark.</param>
    /// <param name="nextRecordMs">
    /// The timestamp of the first record at or after the offset: <see cref="NoRecord"/> if there is none, negative if it has none, null if
    /// it was not read.
    /// </param>
    /// <param name="nowMs">The current time.</param>
    public static (long? Records, double? Seconds) Apply(long offset, long end, long? nextRecordMs, long nowMs)
    {
        if (offset > end)
            return (null, null);
        if (offset == end || nextRecordMs == NoRecord)
            return (0, 0);
        return (end - offset, nextRecordMs >= 0 ? Math.Max(0, nowMs - nextRecordMs.Value) / 1000.0 : null);
    }

    /// <summary>Returns the number of offsets from that of the group to the end, apart from those known to have no record.</summary>
    /// <param name="offset">The committed offset. It lies beyond the end if it was read later.</param>
    /// <param name="end">The end of the partition.</param>
    /// <param name="withoutRecord">The number of offsets between them that the caller has read, and found without a record.</param>
    public static long Records(long offset, long end, long withoutRecord) => Math.Max(0, end - offset - withoutRecord);
}

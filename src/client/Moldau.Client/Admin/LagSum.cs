namespace Moldau.Client.Admin;

/// <summary>
/// Represents the lag of a group in some partitions, of which not all may be known. Commands, the console, the doctor and metrics add up
/// with this type, so that none of them takes an unknown lag for 0.
/// </summary>
/// <param name="Known">The unread records in the partitions whose lag is known.</param>
/// <param name="Uncommitted">
/// The records in assigned partitions without a committed offset. Any number of them may be unread: the member has started at its
/// <c>auto.offset.reset</c>, and only the member knows how far it has come.
/// </param>
/// <param name="HasGaps">Whether a partition does not answer, or has a committed offset beyond its end.</param>
internal readonly record struct LagSum(long Known, long Uncommitted, bool HasGaps)
{
    /// <summary>Gets whether the lag is known in all partitions.</summary>
    public bool IsExact => Uncommitted == 0 && !HasGaps;

    /// <summary>Gets the lag, which is a lower bound unless it <see cref="IsExact"/>; null instead of a lower bound of 0.</summary>
    public long? Records => IsExact || Known > 0 ? Known : null;

    /// <summary>Gets the upper bound; null if there is none.</summary>
    public long? AtMost => HasGaps ? null : Known + Uncommitted;

    /// <summary>Returns the lag in a partition with a committed offset, or in one that does not answer.</summary>
    /// <param name="records">The result of <see cref="LagRule.Apply"/>; null if it is unknown.</param>
    public static LagSum Of(long? records) => new(records ?? 0, 0, records is null);

    /// <summary>Returns the lag in an assigned partition without a committed offset, which is 0 only if the log is empty.</summary>
    public static LagSum WithoutCommit(long start, long end) => new(0, Math.Max(0, end - start), false);

    /// <summary>Returns the sum of the parts that are not null; null if there is no such part.</summary>
    public static LagSum? Add(IEnumerable<LagSum?> parts)
    {
        LagSum? total = null;
        foreach (LagSum part in parts.OfType<LagSum>())
        {
            LagSum sum = total.GetValueOrDefault();
            total = new LagSum(sum.Known + part.Known, sum.Uncommitted + part.Uncommitted, sum.HasGaps || part.HasGaps);
        }

        return total;
    }
}

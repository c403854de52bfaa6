namespace Moldau.Mirroring;

/// <summary>
/// Represents the time up to which a mirror is complete: it has all records that the source had then, their schemas, the markers of the
/// transactions that were open, and the committed offsets of that time.
/// </summary>
/// <param name="At">The time; null if the mirror has not been complete yet.</param>
/// <param name="AgeMs">How long ago that was, by the clock of the coordinator.</param>
/// <param name="Holds">The partitions that keep the point from advancing.</param>
internal sealed record MirrorPoint(DateTimeOffset? At, long? AgeMs, IReadOnlyList<PointHold> Holds)
{
    /// <summary>Gets <see cref="AgeMs"/>, or without a point the time for which the coordinator has waited for one.</summary>
    public long? WaitMs
    {
        get => field ?? AgeMs;
        init;
    }
}

/// <summary>Represents a partition that holds the <see cref="MirrorPoint"/> back, with the reason as a clause.</summary>
internal sealed record PointHold(string Topic, int Partition, string Reason);

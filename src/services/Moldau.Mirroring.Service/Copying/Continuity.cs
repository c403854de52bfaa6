namespace Moldau.Mirroring.Service.Copying;

/// <summary>
/// Contains what a leader of the source has shown, since the last interruption, to prove that its log continues the copy. Leader epochs
/// alone do not: some sources have none, and one that was restored from a backup uses them again. Not thread-safe.
/// </summary>
/// <param name="Connection">The connection to the leader; null after an error.</param>
/// <param name="SourceEpoch">The epoch of the leader.</param>
internal sealed record Continuity(object? Connection, int SourceEpoch)
{
    // A high watermark that waits for a sweep of the registry, and the latest one that a sweep has covered.
    private (long End, long SeenMs)? unswept;
    private long sweptTo;

    /// <summary>Gets or sets whether the question about the epoch of the last copied record is settled.</summary>
    public bool IsValidated { get; set; }

    /// <summary>Gets or sets whether the last copied record was compared, or is known to be missing on one side.</summary>
    public bool IsCompared { get; set; }

    /// <summary>Gets or sets whether one of the two has given evidence, or the position records that neither has.</summary>
    public bool IsConfirmed { get; set; }

    /// <summary>Gets or sets the offset below which the schemas of the source's records are copied.</summary>
    public long SchemasTo { get; set; }

    /// <summary>Notes a high watermark, and returns the offset below which all records are older than a sweep of the registry.</summary>
    public long SweptTo(long sourceEnd, long nowMs, long sweptAtMs)
    {
        if (unswept is var (end, seenMs) && seenMs < sweptAtMs)
            (sweptTo, unswept) = (end, null);
        unswept ??= (sourceEnd, nowMs);
        return sweptTo;
    }

    /// <summary>Returns whether a response is from this leader. That of a replaced one may have records that its successor lacks.</summary>
    public bool Covers(in FetchedPartition fetched) => IsValidated && fetched.SourceEpoch == SourceEpoch;
}

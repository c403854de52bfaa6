namespace Moldau.Mirroring;

/// <summary>Asks for the comparison of a part of a partition with the source.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="From">The first offset; 0 for the start.</param>
/// <param name="To">The offset before which the comparison ends; null for all that is copied.</param>
internal sealed record ComparisonRequest(string Topic, int Partition, long From, long? To)
{
    /// <summary>Gets the <see cref="Comparison.OpenKeys"/> of the part before.</summary>
    public byte[]? OpenKeys { get; init; }

    /// <summary>Returns the request for the part after this one; null if the comparison is complete.</summary>
    public ComparisonRequest? After(Comparison result) =>
        result.Next >= result.End && result.OpenKeys is null
            ? null
            : this with
            {
                From = result.Next,
                To = result.End,
                OpenKeys = result.OpenKeys,
            };
}

/// <summary>Represents the result for a part of a partition. It contains no content of records.</summary>
/// <param name="Next">The offset with which the comparison continues.</param>
/// <param name="End">The offset before which records are compared. Later ones are read only for <see cref="OpenKeys"/>.</param>
/// <param name="Equal">The number of records that both sides have.</param>
/// <param name="Differences">The first differences.</param>
internal sealed record Comparison(long Next, long End, long Equal, IReadOnlyList<Difference> Differences)
{
    /// <summary>
    /// Gets the number of records that differ because of retention, compaction, a later start, or a listed gap or abort. Those that the
    /// source no longer has, or that precede the start, are not read, and their offsets are counted.
    /// </summary>
    public long Explained { get; init; }

    /// <summary>Gets the number of records whose keys were too many to look for. Only a coordinator of 2dbd0536 leaves any.</summary>
    public long Unchecked { get; init; }

    /// <summary>Gets the hashes of the keys that must have a later record, since compaction has removed one; null if there are none.</summary>
    public byte[]? OpenKeys { get; init; }
}

/// <summary>Represents offsets at which the sides differ.</summary>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="Reason">How they differ, as a clause.</param>
internal sealed record Difference(long From, long To, string Reason);

namespace Moldau.Mirroring;

/// <summary>Asks for the comparison of a part of a partition with the source.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="From">The first offset; 0 for the start.</param>
/// <param name="To">The offset before which the comparison ends; null for all that is copied.</param>
internal sealed record ComparisonRequest(string Topic, int Partition, long From, long? To);

/// <summary>Represents the result for a part of a partition. It contains no content of records.</summary>
/// <param name="Next">The offset with which the comparison continues.</param>
/// <param name="End">The offset at which it is complete.</param>
/// <param name="Equal">The number of records that both sides have.</param>
/// <param name="Differences">The first differences.</param>
internal sealed record Comparison(long Next, long End, long Equal, IReadOnlyList<Difference> Differences)
{
    /// <summary>Gets the number of records that only one side has because of retention, compaction or a listed gap.</summary>
    public long Explained { get; init; }
}

/// <summary>Represents offsets at which the sides differ.</summary>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="Reason">How they differ, as a clause.</param>
internal sealed record Difference(long From, long To, string Reason);

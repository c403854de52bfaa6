namespace Moldau.Insight;

/// <summary>Represents where the leader of a tiered partition has its records.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The number of the partition.</param>
public sealed record TieredLog(string Topic, int Partition)
{
    /// <summary>Gets or sets the size of the segments on the leader's disk.</summary>
    public long LocalBytes { get; set; }

    /// <summary>Gets or sets the size of the segments that are only there, the active one included.</summary>
    public long OnlyLocalBytes { get; set; }

    /// <summary>Gets or sets the size of the log's segments in the store, before compression; null until their metadata is read.</summary>
    public long? RemoteBytes { get; set; }

    /// <summary>Gets or sets the size of the closed segments that are not in the store.</summary>
    public long BacklogBytes { get; set; }

    /// <summary>Gets or sets their number.</summary>
    public int BacklogSegments { get; set; }

    /// <summary>Gets or sets for how long the first of them has been due; null if it is not due.</summary>
    public long? DueSeconds { get; set; }

    /// <summary>Gets or sets why it is not due, as a phrase; null if it is due, or about to be.</summary>
    public string? Hold { get; set; }

    /// <summary>Gets or sets why its last copy has failed; null if it is not due, or no copy has failed.</summary>
    public string? Failure { get; set; }

    /// <summary>Gets or sets the bytes that producers have written in a second, during the last 30 to 60 seconds.</summary>
    public double BytesInPerSecond { get; set; }
}

namespace Moldau.Insight;

/// <summary>Represents what clients write to a partition and read from it. A partition without any traffic has no such record.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The number of the partition.</param>
public sealed record PartitionActivity(string Topic, int Partition)
{
    /// <summary>Gets or sets the id of the broker that leads it; null if that broker has not reported it.</summary>
    public int? Leader { get; set; }

    /// <summary>Gets or sets the totals since the brokers have started.</summary>
    public RecordFlow Records { get; set; }

    /// <summary>Gets or sets the rates of the last 30 to 60 seconds.</summary>
    public RecordFlow PerSecond { get; set; }
}

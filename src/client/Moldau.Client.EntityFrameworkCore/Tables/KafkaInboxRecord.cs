namespace Moldau.Client.EntityFrameworkCore.Tables;

/// <summary>Represents a record that a group has handled.</summary>
public class KafkaInboxRecord
{
    /// <summary>Gets the <see cref="KafkaInboxPartition.Id"/>.</summary>
    public long PartitionId { get; internal set; }

    /// <summary>Gets the offset.</summary>
    public long Offset { get; internal set; }

    /// <summary>Gets a hash of timestamp, key and value. A log that was restored or truncated has other records at the same offsets.</summary>
    public long Fingerprint { get; internal set; }
}

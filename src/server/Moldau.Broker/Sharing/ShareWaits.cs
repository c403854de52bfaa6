using Moldau.Coordinators.Sharing;

namespace Moldau.Broker.Sharing;

/// <summary>Tells the parts of a node that are created before its share partitions how many of their records wait. Thread-safe.</summary>
internal sealed class ShareWaits
{
    /// <summary>Gets or sets the share partitions of the node; null until they are served.</summary>
    public SharePartitionTable? Partitions { get; set; }

    /// <summary>Returns the number of records that wait for the end of their back-off.</summary>
    public int Of(SharePartitionKey key) => int.CreateSaturating(Partitions?.Find(key)?.WaitingRecords ?? 0);
}

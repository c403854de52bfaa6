using Moldau.Protocol;

namespace Moldau.Storage.Directories;

/// <summary>Defines partitions that the log store handles specially.</summary>
internal static class WellKnown
{
    /// <summary>The topic of the transaction coordinator.</summary>
    public const string TransactionState = "__transaction_state";

    /// <summary>
    /// The metadata log. As in Kafka it is not in the offset checkpoints: it is read completely after a crash, and snapshots keep it short.
    /// </summary>
    public static readonly TopicPartition ClusterMetadata = new("__cluster_metadata", 0);

    /// <summary>Returns how much of the reserve the copy of a partition may use.</summary>
    public static SpaceUse SpaceUseOf(TopicPartition partition) =>
        partition == ClusterMetadata ? SpaceUse.MetadataLog
        : partition.Topic is "__consumer_offsets" or TransactionState or "__share_group_state" or "__remote_log_metadata"
            ? SpaceUse.OwnTopics
        : SpaceUse.Records;
}

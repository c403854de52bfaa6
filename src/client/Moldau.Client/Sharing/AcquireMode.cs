namespace Moldau.Client.Sharing;

/// <summary>Defines how many records a share consumer acquires at once (<c>share.acquire.mode</c>). The values are those of the protocol.</summary>
public enum AcquireMode
{
    /// <summary>
    /// Whole batches of the log, even if they have more records than <see cref="ShareConsumerOptions.PollRecordsMax"/>. All of them are locked
    /// from their delivery on, also while they wait for the caller.
    /// </summary>
    BatchOptimized = 0,

    /// <summary>
    /// At most <see cref="ShareConsumerOptions.PollRecordsMax"/> records, from one broker after the other. Needs Apache Kafka 4.2 or later;
    /// earlier brokers deliver whole batches.
    /// </summary>
    RecordLimit = 1,
}

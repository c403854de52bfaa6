using Moldau.Protocol;

namespace Moldau.Client.Hosting;

/// <summary>
/// The exception with which a worker stops at a record that has failed in all retries or is damaged in the log, because there is no topic for
/// dead letters. The record is not committed, and handled again after a restart.
/// </summary>
public sealed class WorkerStoppedException : Exception
{
    internal WorkerStoppedException(string group, TopicPartition partition, long offset, Exception inner)
        : base(
            $"the worker of group '{group}' stops at {partition}, offset {offset}, {(inner is CorruptRecordsException ? "which cannot be read" : "whose handler has failed and is not retried any more")}: {inner.Message}. To go on without such records, set a topic for them with DeadLetters",
            inner
        )
    {
        Partition = partition;
        Offset = offset;
    }

    /// <summary>Gets the partition of the record.</summary>
    public TopicPartition Partition { get; }

    /// <summary>Gets the offset of the record.</summary>
    public long Offset { get; }
}

using Moldau.Connect.Configuration;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks;

/// <summary>Represents a task that writes records to another system.</summary>
/// <remarks>
/// Calls do not overlap. A task says whose fault a failure is. For a fault of a record it calls <see cref="ISinkTaskContext.ReportAsync"/>
/// and goes on. For a fault of the system it throws <see cref="RetriableException"/>: the worker commits what <see cref="PreCommitAsync"/>
/// allows of the earlier batches, disposes the task, and starts a new instance from the committed offsets. For a schema that
/// does not fit the destination it throws <see cref="MismatchException"/>. Any other exception fails the task.
/// </remarks>
public abstract class SinkTask : IAsyncDisposable
{
    /// <summary>Connects to the other system.</summary>
    public abstract ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation);

    /// <summary>Prepares for partitions that this task has been assigned, before their first records.</summary>
    public virtual ValueTask OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation) => default;

    /// <summary>
    /// Writes records, which are in order within each partition. While none arrive, it is called with an empty list at least once a second. The
    /// task may keep the records, but not the list.
    /// </summary>
    public abstract ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation);

    /// <summary>
    /// Returns the offsets to commit: for each partition, that of the first record which is not yet durable in the other system. The default
    /// suits a task whose records are durable when <see cref="PutAsync"/> returns.
    /// </summary>
    /// <param name="offsets">For each partition, the offset after the last record that was put, filtered or skipped.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public virtual ValueTask<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken cancellation
    ) => new(offsets);

    /// <summary>
    /// Makes the records of a partition that were put durable now. The worker calls it before it waits at a record that does not fit, so that
    /// the commit can reach that record.
    /// </summary>
    public virtual ValueTask FlushAsync(TopicPartition partition, CancellationToken cancellation) => default;

    /// <summary>Forgets partitions that this task no longer owns, after their last commit. Their next owner gets the uncommitted records again.</summary>
    public virtual ValueTask CloseAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation) => default;

    /// <summary>Releases what the task holds. It is also called after a start that has failed.</summary>
    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }
}

using Moldau.Client;
using Moldau.Connect.Configuration;

namespace Moldau.Connect.Sources;

/// <summary>Represents a task that reads records from another system.</summary>
/// <remarks>
/// Calls do not overlap, except that <see cref="CommitAsync"/> and <see cref="RequestSnapshotAsync"/> may run while a poll waits.
/// After a <see cref="RetriableException"/> from any
/// method the worker disposes the task, and starts a new instance from the committed offsets. Any other exception fails the task.
/// </remarks>
public abstract class SourceTask : IAsyncDisposable
{
    /// <summary>Connects to the other system, and continues from <see cref="ISourceTaskContext.ReadOffsetAsync"/>.</summary>
    public abstract ValueTask StartAsync(ConnectConfig config, ISourceTaskContext context, CancellationToken cancellation);

    /// <summary>
    /// Waits until there are records, and returns those that are at hand, up to a bound of the task's choice. The list may be empty. The worker
    /// is done with the list when it polls again.
    /// </summary>
    /// <param name="cancellation">Is cancelled only when the task is stopped. No poll follows.</param>
    public abstract ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellation);

    /// <summary>Tells the task that Kafka has stored these offsets and all records up to them, so that the other system may discard those.</summary>
    /// <param name="committed">The latest offset of each partition that has moved, as the instance that the task has returned.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public virtual ValueTask CommitAsync(IReadOnlyList<SourcePosition> committed, CancellationToken cancellation) => default;

    /// <summary>
    /// Asks the connector's first task to read tables again. The next poll must return an offset that records the request; the user gets
    /// the answer when that is committed.
    /// </summary>
    /// <exception cref="ConfigException">The task refuses the request, and goes on. By default it refuses each.</exception>
    public virtual ValueTask RequestSnapshotAsync(SnapshotRequest request, CancellationToken cancellation) =>
        throw new ConfigException("connector.class", "this connector takes no snapshots on request");

    /// <summary>Releases what the task holds. It is also called after a start that has failed.</summary>
    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }
}

/// <summary>Represents the worker, as a source task sees it.</summary>
public interface ISourceTaskContext : ITaskContext
{
    /// <summary>Gets a number that changes each time the connector's configuration is saved, or null if that is not known.</summary>
    long? ConfigRevision => null;

    /// <summary>Returns the committed offset of a partition, or null if there is none. With exactly-once, earlier instances are fenced by then.</summary>
    ValueTask<IReadOnlyDictionary<string, object?>?> ReadOffsetAsync(
        IReadOnlyDictionary<string, object?> partition,
        CancellationToken cancellation
    );

    /// <summary>Sets the states of all tables that the task captures. The worker shows them in the task's status, and counts them in gauges.</summary>
    void ReportTables(IReadOnlyList<TableStatus> tables) { }

    /// <summary>Sets what the task is waiting for, which its status shows. Null says that the wait is over.</summary>
    void ReportWait(string? cause) { }

    /// <summary>
    /// Returns what would become of a record. It applies the transformations to the record and may ask Kafka, so it is for rare records
    /// such as a truncation. Call it only within a poll.
    /// </summary>
    ValueTask<RecordDestination> FindDestinationAsync(SourceRecord record, CancellationToken cancellation) => new(new RecordDestination());

    /// <summary>
    /// Returns a new client for a source that reads Kafka, which the task disposes. It connects as the consumer of a sink would: with the
    /// worker's <c>consumer.*</c> and the connector's <c>consumer.override.*</c> properties.
    /// </summary>
    /// <exception cref="NotSupportedException">The context has no cluster.</exception>
    KafkaClient CreateClient() => throw new NotSupportedException("this context has no cluster");
}

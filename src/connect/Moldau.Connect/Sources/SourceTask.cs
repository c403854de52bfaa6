using Moldau.Connect.Configuration;

namespace Moldau.Connect.Sources;

/// <summary>Represents a task that reads records from another system.</summary>
/// <remarks>
/// Calls do not overlap, except that <see cref="CommitAsync"/> may run while a poll waits. After a <see cref="RetriableException"/> from any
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
    /// <summary>Returns the committed offset of a partition, or null if there is none. With exactly-once, earlier instances are fenced by then.</summary>
    ValueTask<IReadOnlyDictionary<string, object?>?> ReadOffsetAsync(
        IReadOnlyDictionary<string, object?> partition,
        CancellationToken cancellation
    );
}

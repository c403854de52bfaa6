using Moldau.Protocol;

namespace Moldau.Connect.Sinks;

/// <summary>Represents the worker, as a sink task sees it.</summary>
public interface ISinkTaskContext : ITaskContext
{
    /// <summary>Gets the consumer group that has the sink's offsets.</summary>
    string GroupId { get; }

    /// <summary>
    /// Reports a record that the other system will never take. It must be one of those that <see cref="SinkTask.PutAsync"/> is handling.
    /// With <c>errors.tolerance=all</c> the record is logged or sent to the dead letter topic before its offset is committed, and the task
    /// goes on. A second report of a record has no effect.
    /// </summary>
    /// <exception cref="ConnectException">Errors are not tolerated. The task lets this exception pass.</exception>
    ValueTask ReportAsync(SinkRecord record, DataException fault, CancellationToken cancellation);

    /// <summary>Reports a record as <see cref="ReportAsync"/> does, for a fault that one of the sink's own keys tolerates.</summary>
    ValueTask SkipAsync(SinkRecord record, DataException fault, CancellationToken cancellation);

    /// <summary>
    /// Waits until Kafka has the dead letters. Call it before storing, in the other system, an offset that lies after them.
    /// </summary>
    ValueTask FlushDeadLettersAsync(CancellationToken cancellation);

    /// <summary>
    /// Makes the worker commit after the current call, instead of at the end of <c>offset.flush.interval.ms</c>. While more records are
    /// waiting, it commits at most ten times a second.
    /// </summary>
    void RequestCommit();

    /// <summary>
    /// Commits offsets now, with their notes. A success proves that this task still owned the partitions when it made the call.
    /// </summary>
    /// <exception cref="RetriableException">The commit has failed. The task lets this exception pass.</exception>
    ValueTask CommitAsync(IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken cancellation);

    /// <summary>
    /// Sets a short text that all further commits of a partition carry to its next owner, or removes it. Call it only within a call of the
    /// worker.
    /// </summary>
    void SetNote(TopicPartition partition, string? note);

    /// <summary>
    /// Returns what the worker has read about a partition of this task, before it called <see cref="SinkTask.OpenAsync"/>. A task gets no
    /// record of a topic with another id.
    /// </summary>
    SinkAssignment AssignmentOf(TopicPartition partition);

    /// <summary>Asks the cluster for the present state of a topic.</summary>
    ValueTask<SinkTopic> DescribeTopicAsync(string topic, CancellationToken cancellation);

    /// <summary>Asks the cluster for the offset after the last record of a partition.</summary>
    ValueTask<long> FindEndOffsetAsync(TopicPartition partition, CancellationToken cancellation);

    /// <summary>
    /// Reads a partition from an offset to its present end, with converters and transformations, and without the records that these refuse.
    /// It changes no position, and may run beside the calls of the worker.
    /// </summary>
    /// <returns>No record if some may be missing: the partition begins after the offset, or its topic is known to be compacted.</returns>
    IAsyncEnumerable<SinkRecord> ReadAsync(TopicPartition partition, long offset, CancellationToken cancellation);

    /// <summary>
    /// Makes the worker continue a partition of this task at an offset, for a sink that keeps its offsets in the other system.
    /// </summary>
    void Seek(TopicPartition partition, long offset);
}

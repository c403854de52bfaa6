using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Streams.Contract;

/// <summary>Identifies one partition of one sub-topology. The numbers of sub-topologies can change with the topology; names of stores do not.</summary>
internal readonly record struct TaskId(int SubTopology, int Partition)
{
    public override string ToString() => $"{SubTopology}_{Partition}";
}

/// <summary>Represents the next offset to read in a partition, and the clocks of the task in the format of Kafka Streams.</summary>
internal readonly record struct TaskOffset(TopicPartition Partition, long Offset, string? Metadata);

/// <summary>Describes where an input partition ends.</summary>
/// <param name="Known">An offset below which all records existed before the end was looked up.</param>
/// <param name="End">The high watermark. Records of open transactions lie before it.</param>
/// <param name="AsOfMs">The wall time before the lookup.</param>
internal readonly record struct PartitionEnd(long Known, long End, long AsOfMs);

/// <summary>
/// Processes one partition of each source topic of a sub-topology. It has no thread, clock or I/O, and is called by one thread at a time,
/// never from within a call of its <see cref="ITaskHost"/>.
/// </summary>
/// <remarks>
/// <para>
/// The shell restores the stores, reads the committed offsets and calls <see cref="Topology.CreateTask"/>. Then it repeats: <see cref="Add"/>
/// what it has polled, <see cref="SetPosition"/> for each partition, <see cref="AdvanceWallTime"/>, <see cref="Complete"/> for calls that have
/// ended, and <see cref="Process"/>.
/// </para>
/// <para>
/// To commit, it calls <see cref="Flush"/>, and while that returns false completes a call, if one runs, and flushes again. It commits
/// <see cref="TakeOffsets"/> with all that was sent, and then the stores. Between the last flush and the commit of the stores it calls only
/// <see cref="Add"/> and <see cref="SetPosition"/>, unless it keeps later writes and records apart for the next transaction.
/// </para>
/// <para>
/// After an abort, or any exception, the task is void: the shell drops it with its uncommitted writes and running calls, and creates another
/// one from the committed offsets. A task holds nothing that must be closed. It throws <see cref="ProcessingException"/>,
/// <see cref="SerdeNotReadyException"/>, and unchanged whatever its host and stores throw.
/// </para>
/// </remarks>
internal interface IStreamTask
{
    TaskId Id { get; }

    /// <summary>Gets the input partitions. A source topic with fewer partitions than the sub-topology has tasks is missing in some.</summary>
    IReadOnlyList<TopicPartition> Partitions { get; }

    TaskCounters Counters { get; }

    /// <summary>Gets the highest event time that was processed, in milliseconds since 1970; -1 before the first record.</summary>
    long StreamTimeMs { get; }

    /// <summary>Gets the highest time that any operator has seen. Idle clocks and their timers can be ahead of <see cref="StreamTimeMs"/>.</summary>
    long HighestTimeMs { get; }

    /// <summary>Gets whether offsets, clocks, state or output have changed since <see cref="TakeOffsets"/>, also by timers alone.</summary>
    bool NeedsCommit { get; }

    /// <summary>Gets the wall time at which <see cref="AdvanceWallTime"/> has work; <see cref="long.MaxValue"/> if it has none.</summary>
    long NextWakeMs { get; }

    /// <summary>Gets whether an idle time has passed, and the task waits for <see cref="ConfirmRead"/>.</summary>
    bool AwaitsConfirmation { get; }

    /// <summary>Gets whether a watermark waits for other tasks, and the task for <see cref="Follow"/>.</summary>
    bool AwaitsProgress { get; }

    /// <summary>Gets whether a record waits for <see cref="ConfirmEnd"/>, because another partition may have an earlier one by now.</summary>
    bool AwaitsEnds { get; }

    /// <summary>Gets whether an operator has paused its calls. The task cannot be committed until a probe succeeds.</summary>
    bool HasPausedCalls { get; }

    /// <summary>Gets whether the task is between two parts of final results. <see cref="Process"/> sends the next one.</summary>
    bool HasUnsentResults { get; }

    /// <summary>Gets why calls are paused or keep failing, and which input is awaited for long.</summary>
    IEnumerable<string> Problems { get; }

    /// <summary>Gets which input has lost records that results depend on.</summary>
    IEnumerable<string> Losses { get; }

    /// <summary>Gets the clocks of the operators.</summary>
    IEnumerable<WatermarkReport> Watermarks { get; }

    /// <summary>Gets the number of calls that were started and not completed.</summary>
    int RunningCalls { get; }

    /// <summary>Returns whether a store is still being filled from existing data, so that queries would miss rows.</summary>
    bool IsFilling(StoreDescription store);

    /// <summary>Buffers a record; those of a partition come in their order. The shell bounds the buffer by pausing the partition.</summary>
    void Add(in ConsumedRecord record);

    /// <summary>Returns the number of records of a partition that wait to be processed.</summary>
    int Buffered(TopicPartition partition);

    /// <summary>Returns whether the task cannot go on without further records of a partition, although it has buffered ones.</summary>
    bool NeedsRecords(TopicPartition partition);

    /// <summary>Tells how far a partition has been read, after its records were added.</summary>
    /// <param name="partition">An input partition.</param>
    /// <param name="position">The position of the consumer, which is also behind markers and aborted records; null if it is unknown.</param>
    /// <param name="atEnd">
    /// Whether the broker had no more records to read; false at first. Records are processed in the order of their times, so the task waits
    /// while a partition has no buffered record and is not at its end.
    /// </param>
    void SetPosition(TopicPartition partition, long? position, bool atEnd);

    /// <summary>Tells that a partition lacked records, after those around the gap were added and before any is processed.</summary>
    void NoteGap(TopicPartition partition, LogGap gap);

    /// <summary>
    /// Returns once the offset from which a partition has to be read next; null if it is read on. The shell asks after <see cref="Process"/>, before
    /// it adds further records. A task has one after a gap, and when it is created if it fills a store.
    /// </summary>
    long? TakeSeek(TopicPartition partition);

    /// <summary>Confirms that all records which were on their way to the task at a wall time have been added. Idle clocks run up to that time.</summary>
    /// <param name="asOfMs">The wall time.</param>
    /// <param name="afterOutage">Whether the brokers were out of reach before. Producers may have been cut off too, and get another idle time.</param>
    void ConfirmRead(long asOfMs, bool afterOutage = false);

    /// <summary>Takes the latest progress of the other tasks, and advances the watermarks.</summary>
    void Follow(UpstreamProgress progress);

    /// <summary>Tells where a partition ends. The shell calls it for all partitions of the task together.</summary>
    void ConfirmEnd(TopicPartition partition, PartitionEnd end);

    /// <summary>Processes buffered records, after the next part of a burst of timers or results of joins, if one has begun.</summary>
    /// <returns>Their number, or the maximum if a burst goes on; below the maximum if the task waits for records or for calls.</returns>
    int Process(int recordsMax);

    /// <summary>Sets the wall time in milliseconds since 1970, fires timers and closes idle windows. Cheap if nothing is due.</summary>
    void AdvanceWallTime(long nowMs);

    /// <summary>Continues with the outcome of a call whose <see cref="AsyncCall.RunAsync"/> has ended. This may start other calls.</summary>
    void Complete(AsyncCall call);

    /// <summary>Writes the caches to the stores, the changelogs and the operators after them.</summary>
    /// <returns>True if the task can be committed; false if calls are running, or if more results follow.</returns>
    bool Flush();

    /// <summary>
    /// Returns what to commit, directly after <see cref="Flush"/> has returned true: each partition whose position is known, without the records
    /// that are still buffered. Once they are committed, a repartition topic may be purged below these offsets.
    /// </summary>
    IReadOnlyList<TaskOffset> TakeOffsets();
}

/// <summary>Represents asynchronous work that a task hands out: a delegate of the application, or a serializer that asks its registry.</summary>
internal abstract class AsyncCall
{
    /// <summary>Gets the name of the operator, for logs.</summary>
    public abstract string Operator { get; }

    /// <summary>Gets the time after which a running call is reported.</summary>
    public virtual TimeSpan WarnAfter => TimeSpan.FromSeconds(30);

    /// <summary>Gets whether the delegate of the application has failed in the latest run.</summary>
    public virtual bool HasFailed => false;

    /// <summary>Gets whether the call is a retry or a probe, which has a <see cref="Delay"/>.</summary>
    public virtual bool IsRepeated => false;

    /// <summary>Returns how long the shell waits before it runs the call, which may be a retry or the probe of a pause.</summary>
    public virtual TimeSpan Delay(IScheduler scheduler) => TimeSpan.Zero;

    /// <summary>Runs the call, on any thread and beside the task. Never throws: the call keeps its result or exception for the task.</summary>
    /// <param name="services">The services of the application; null if it has none.</param>
    /// <param name="clock">The clock of the time limit.</param>
    /// <param name="cancellation">Cancelled only when the task is dropped; the call is not completed then.</param>
    public abstract Task RunAsync(IServiceProvider? services, TimeProvider clock, CancellationToken cancellation);
}

/// <summary>Counts what a task has done since it was created, committed or not. Written by the thread of the task.</summary>
internal sealed class TaskCounters
{
    /// <summary>Gets or sets the input records that were processed.</summary>
    public long Processed { get; set; }

    /// <summary>Gets or sets the records that were sent to output and repartition topics.</summary>
    public long Produced { get; set; }

    public long ChangelogRecords { get; set; }

    public long TimersFired { get; set; }

    public long CacheHits { get; set; }

    public long CacheMisses { get; set; }

    /// <summary>Gets the number of incidents of each <see cref="IncidentKind"/>, by its number.</summary>
    public long[] Incidents { get; } = new long[Enum.GetValues<IncidentKind>().Length];
}

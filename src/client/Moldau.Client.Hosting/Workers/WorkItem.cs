using Moldau.Protocol.Batches;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Represents a record from its poll until it is done, and then another one: a <see cref="WorkQueue{T}"/> uses its items again. Guarded by the
/// owner of the queue.
/// </summary>
/// <typeparam name="T">The type of the record.</typeparam>
internal sealed class WorkItem<T>
{
    /// <summary>Gets the partition.</summary>
    public required WorkPartition<T> Partition { get; set; }

    /// <summary>Gets the place of the record in the order in which the worker has read its records, from all partitions.</summary>
    public long Number { get; set; }

    /// <summary>Gets the offset. It is lower than that of an earlier record if the log was truncated or created again in between.</summary>
    public long Offset { get; set; }

    public int LeaderEpoch { get; set; }

    public required T Record { get; set; }

    /// <summary>Gets the key.</summary>
    public NullableBytes Key { get; set; }

    /// <summary>Gets the size of key, value and headers.</summary>
    public long Bytes { get; set; }

    /// <summary>Gets the records with the same key, which are handled one after the other; null until a handler may need the record.</summary>
    public WorkLane<T>? Lane { get; set; }

    /// <summary>Gets or sets the next record with the same key.</summary>
    public WorkItem<T>? NextOfKey { get; set; }

    /// <summary>Gets or sets the number of the last batch with the record; 0 if it has not started.</summary>
    public long Batch { get; set; }

    /// <summary>Gets or sets the time before which the record must not start, in milliseconds of the monotonic clock; 0 for none.</summary>
    public long DueMs { get; set; }

    /// <summary>Gets or sets until when the record waits for others to fill its batch, like <see cref="DueMs"/>.</summary>
    public long WindowEndMs { get; set; }

    /// <summary>Gets or sets how often the handler has failed.</summary>
    public int Failures { get; set; }

    /// <summary>Gets or sets since when the record waits for a retry or for its output, as a timestamp of the worker's clock.</summary>
    public long? HeldSince { get; set; }

    /// <summary>Gets or sets the <see cref="WorkPause.Successes"/> when the record has last paused the worker; null if it never has.</summary>
    public long? PausedAt { get; set; }

    /// <summary>Gets or sets how often the record has paused the worker again, although others had succeeded in between.</summary>
    public int Relapses { get; set; }

    /// <summary>Gets or sets the trace context of the first attempt, for a record that has none of its own and has failed.</summary>
    public string? TraceParent { get; set; }

    /// <summary>Gets or sets what a share group acknowledges the record with; null in a consumer group.</summary>
    public object? Delivery { get; set; }

    /// <summary>Gets or sets the last exception of a record that only waits until it is released; null for any other record.</summary>
    public Exception? LastFailure { get; set; }

    /// <summary>Gets or sets whether the record starts without others, because a batch with it has failed.</summary>
    public bool IsAlone { get; set; }

    /// <summary>Gets or sets whether nothing is left to do for the record, so that it can be committed.</summary>
    public bool IsDone { get; set; }

    /// <summary>Gets or sets whether records that the handler has enqueued are not in the log yet, which holds back the commit.</summary>
    public bool AwaitsOutput { get; set; }

    /// <summary>Gets or sets whether the log has another record at the offset now, so that this one cannot be committed.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>Gets or sets whether the partition counts the record as open.</summary>
    public bool IsOpen { get; set; }
}

/// <summary>Represents the records of a partition with the same key that are not done, in the order of their offsets.</summary>
/// <typeparam name="T">The type of the record.</typeparam>
internal sealed class WorkLane<T>
{
    /// <summary>Gets or sets the first record.</summary>
    public WorkItem<T>? First { get; set; }

    /// <summary>Gets or sets the last record.</summary>
    public WorkItem<T>? Last { get; set; }

    /// <summary>Gets or sets how many of the records are in work. The others wait until it is 0.</summary>
    public int Running { get; set; }
}

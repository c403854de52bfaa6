namespace Moldau.Connect.Sources;

/// <summary>Represents a record that a source has read, with its position in the other system.</summary>
/// <remarks>
/// Partitions and offsets are stored as JSON, so their values are strings, numbers, booleans or null. They come back with integers as
/// <see cref="long"/> and other numbers as <see cref="double"/>. The worker reads an offset's entries only when it stores that offset.
/// </remarks>
public sealed record SourceRecord : ConnectRecord
{
    /// <summary>Initializes a record without key and value.</summary>
    /// <param name="sourcePartition">What was read, such as a file or a database. Share one instance among its records.</param>
    /// <param name="sourceOffset">Where to continue after this record, or null if the record does not move the position.</param>
    /// <param name="topic">The topic to write to.</param>
    public SourceRecord(
        IReadOnlyDictionary<string, object?> sourcePartition,
        IReadOnlyDictionary<string, object?>? sourceOffset,
        string topic
    )
        : base(topic)
    {
        SourcePartition = sourcePartition;
        SourceOffset = sourceOffset;
    }

    /// <summary>Gets what was read, such as a file or a database.</summary>
    public IReadOnlyDictionary<string, object?> SourcePartition { get; }

    /// <summary>Gets where to continue after this record. It is stored when Kafka has this record and all before it.</summary>
    public IReadOnlyDictionary<string, object?>? SourceOffset { get; }

    /// <summary>Gets whether this record only moves the position: it is neither transformed nor sent.</summary>
    public bool IsOffsetOnly { get; private init; }

    /// <summary>Gets what happens to the open transaction after this record, with exactly-once and <c>transaction.boundary=connector</c>.</summary>
    public TransactionEnd TransactionEnd { get; init; }

    /// <summary>
    /// Gets what returns the record to send in place of this one, given the reason, if a broker refuses this one as invalid or too large.
    /// Without it, a refusal fails the task. The worker calls it between two polls, and not with <c>transaction.boundary=connector</c>.
    /// </summary>
    /// <remarks>The worker waits for the records of such a poll before the next one. The offset of this record holds for its substitute.</remarks>
    public Func<string, SourceRecord>? Substitute { get; init; }

    /// <summary>Returns a record that only moves the position, for a source that has read past data which it does not capture.</summary>
    public static SourceRecord OffsetOnly(
        IReadOnlyDictionary<string, object?> sourcePartition,
        IReadOnlyDictionary<string, object?> sourceOffset
    ) => new(sourcePartition, sourceOffset, topic: "") { IsOffsetOnly = true };
}

/// <summary>How a source ends a transaction of Kafka.</summary>
public enum TransactionEnd
{
    /// <summary>The transaction stays open.</summary>
    None,

    /// <summary>The transaction is committed, with this record.</summary>
    Commit,

    /// <summary>The transaction is aborted, with this record and its offset.</summary>
    Abort,
}

/// <summary>Represents the position of a source in one of its partitions.</summary>
/// <param name="Partition">See <see cref="SourceRecord.SourcePartition"/>.</param>
/// <param name="Offset">See <see cref="SourceRecord.SourceOffset"/>. When offsets are altered, null removes the partition's offset.</param>
public readonly record struct SourcePosition(IReadOnlyDictionary<string, object?> Partition, IReadOnlyDictionary<string, object?>? Offset);

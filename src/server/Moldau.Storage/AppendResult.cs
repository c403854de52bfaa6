using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Storage;

/// <summary>
/// Represents the result of an append. On success the records are in the page cache; <see cref="PartitionLog.FlushedOffset"/> tells when
/// they are durable.
/// </summary>
public readonly record struct AppendResult
{
    /// <summary>Gets NONE, or the error for which nothing was appended.</summary>
    public ErrorCode Error { get; init; }

    /// <summary>Gets the offset of the first record, or that of the first append if the batch is a duplicate; -1 on failure.</summary>
    public Offset BaseOffset { get; init; }

    /// <summary>Gets the offset of the last record; -1 on failure.</summary>
    public Offset LastOffset { get; init; }

    /// <summary>Gets the append time if <c>message.timestamp.type</c> is LogAppendTime, else -1.</summary>
    public long LogAppendTimeMs { get; init; }

    /// <summary>Gets the time at which the leader has written the batch; 0 if it has written nothing.</summary>
    public long AppendedMs { get; init; }

    /// <summary>Gets the largest timestamp of the batch that the leader has written; 0 if it has written nothing.</summary>
    public long MaxTimestampMs { get; init; }

    /// <summary>Gets the start offset of the log.</summary>
    public Offset LogStartOffset { get; init; }

    /// <summary>Gets the leader epoch of an append as the leader.</summary>
    public LeaderEpoch LeaderEpoch { get; init; }

    /// <summary>Gets whether the batch was in the log already.</summary>
    public bool IsDuplicate { get; init; }

    /// <summary>Gets whether <see cref="AppendContext.Check"/> has refused the batch with an objection that is not final.</summary>
    public bool IsUndecided { get; init; }

    /// <summary>Gets the records that caused the error; empty if the batch as a whole did.</summary>
    public IReadOnlyList<RecordError> RecordErrors { get; init; }

    /// <summary>Gets the error message for the response; null if Kafka sends none.</summary>
    public string? ErrorMessage { get; init; }

    /// <summary>Gets a description of the error for the node's log; null on success.</summary>
    public string? Reason { get; init; }

    /// <summary>Returns the result of an append that was refused before it reached the log.</summary>
    public static AppendResult Refusal(ErrorCode error) => Fail(error, reason: null, Offset.None);

    internal static AppendResult Fail(ErrorCode error, string? reason, Offset logStart) =>
        new()
        {
            Error = error,
            BaseOffset = Offset.None,
            LastOffset = Offset.None,
            LogAppendTimeMs = -1,
            LogStartOffset = logStart,
            RecordErrors = [],
            Reason = reason,
        };

    internal static AppendResult Fail(ProduceFailure failure, Offset logStart) =>
        Fail(failure.Error, failure.Reason, logStart) with
        {
            RecordErrors = failure.RecordErrors,
            ErrorMessage = failure.ErrorMessage,
        };
}

namespace Moldau.Protocol.Batches;

/// <summary>The reason why a batch is refused. No part of a refused batch is appended.</summary>
public sealed class ProduceFailure
{
    internal ProduceFailure(ErrorCode error, string reason)
    {
        Error = error;
        Reason = reason;
    }

    /// <summary>Gets the error code of the partition's response.</summary>
    public ErrorCode Error { get; }

    /// <summary>Gets the reason, for the log.</summary>
    public string Reason { get; }

    /// <summary>
    /// Gets the error message of the response. As in Kafka it is null, except for record errors and when the records do not start with a
    /// batch.
    /// </summary>
    public string? ErrorMessage => InResponse ? Reason : null;

    /// <summary>
    /// Gets the errors of single records, <see cref="Limits.RecordErrors"/> at most; empty if the whole batch is invalid.
    /// </summary>
    public IReadOnlyList<RecordError> RecordErrors { get; internal init; } = [];

    /// <summary>Gets the rule that refuses the batch, if Apache Kafka would store it or answer UNKNOWN_SERVER_ERROR.</summary>
    public StricterRule Stricter { get; internal init; }

    internal bool InResponse { get; init; }

    internal static ProduceFailure Invalid(string reason, StricterRule stricter = StricterRule.None) =>
        new(ErrorCode.InvalidRecord, reason) { Stricter = stricter };

    internal static ProduceFailure Corrupt(string reason, StricterRule stricter = StricterRule.None, bool inResponse = false) =>
        new(ErrorCode.CorruptMessage, reason) { Stricter = stricter, InResponse = inResponse };
}

/// <summary>An error of one record, because of which its batch is refused.</summary>
/// <param name="BatchIndex">Index of the record in the batch.</param>
/// <param name="Message">The reason.</param>
public readonly record struct RecordError(int BatchIndex, string Message);

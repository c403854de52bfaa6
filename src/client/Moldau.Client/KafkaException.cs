using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Client;

/// <summary>
/// The exception for operations that a broker has refused, or that could not reach a broker. <see cref="Code"/> gives the reason as a Kafka
/// error code.
/// </summary>
public class KafkaException : Exception
{
    /// <summary>Initializes an exception with an error code and a message.</summary>
    public KafkaException(ErrorCode code, string message, Exception? inner = null)
        : base(message, inner) => Code = code;

    /// <summary>
    /// Gets the error code. The client itself uses <see cref="ErrorCode.NetworkException"/> and <see cref="ErrorCode.RequestTimedOut"/> for
    /// its connections.
    /// </summary>
    public ErrorCode Code { get; }

    /// <summary>Gets whether the same operation may succeed later.</summary>
    public virtual bool IsRetriable => Code.IsRetriable();

    /// <summary>
    /// Gets whether a deserializer that has thrown this exception has failed because of a service, such as a schema registry that is down or
    /// refuses the login. Otherwise the record is the cause, for example with an id that the registry does not know.
    /// </summary>
    public bool IsServiceFailure => AsFailureOfService("") is not null;

    /// <summary>
    /// Returns what to throw if a deserializer has thrown this exception because a service that it needs has failed; null if the record is
    /// the cause.
    /// </summary>
    /// <param name="place">The partition and offset of the record.</param>
    internal virtual KafkaException? AsFailureOfService(string place) => IsRetriable ? this : null;

    /// <summary>
    /// Converts an exception from background work for the caller. Any exception other than <see cref="KafkaException"/> is a bug in the
    /// client.
    /// </summary>
    internal static KafkaException ToCaller(Exception failure, string what) =>
        failure as KafkaException
        ?? new KafkaException(
            ErrorCode.UnknownServerError,
            $"{what} failed with an internal error of the client: {failure.Message}",
            failure
        );

    internal static KafkaException Of(ErrorCode code, string what, string? brokerSays = null, Exception? cause = null) =>
        new(code, brokerSays is null ? $"{what}: {code.KafkaName()}" : $"{what}: {code.KafkaName()} ({brokerSays})", cause);

    /// <summary>
    /// Returns the exception for an error in the response of an API. If the caller lacks a permission, the message names it: few responses
    /// have a field for that, and brokers of Apache Kafka only repeat the error there.
    /// </summary>
    internal static KafkaException Of(ErrorCode code, string what, ApiKey api, string? brokerSays = null, Exception? cause = null)
    {
        bool repeatsError =
            brokerSays is null
            || brokerSays == code.KafkaName()
            || brokerSays.EndsWith("authorization failed.", StringComparison.OrdinalIgnoreCase);
        return Of(code, what, repeatsError ? AccessErrors.NeedOf(code, api) ?? brokerSays : brokerSays, cause);
    }
}

/// <summary>
/// The exception for connections that could not be opened, or were closed before the response arrived. In the latter case the broker may
/// have executed the request.
/// </summary>
public sealed class KafkaConnectionException : KafkaException
{
    /// <summary>Initializes an exception with the code <see cref="ErrorCode.NetworkException"/>.</summary>
    public KafkaConnectionException(string message, Exception? inner = null)
        : this(ErrorCode.NetworkException, message, inner) { }

    /// <summary>Initializes an exception for a connection that the broker has refused, although the next one may succeed.</summary>
    internal KafkaConnectionException(ErrorCode code, string message, Exception? inner = null)
        : base(code, message, inner) { }

    /// <inheritdoc/>
    public override bool IsRetriable => !IsPermanent;

    /// <summary>Gets whether retries cannot help, because the server is not a Kafka broker or requires an encrypted connection.</summary>
    internal bool IsPermanent { get; init; }
}

/// <summary>
/// The exception for operations that have timed out. <see cref="Exception.InnerException"/> is the last failure before the timeout, if
/// there was one.
/// </summary>
public sealed class KafkaTimeoutException(string message, Exception? inner = null)
    : KafkaException(ErrorCode.RequestTimedOut, message, inner);

/// <summary>
/// The exception for a transaction that cannot be committed. None of its records is returned to consumers with read_committed, and none of
/// its offsets is committed: repeat its work in a new transaction. <see cref="Exception.InnerException"/> is the first failure.
/// </summary>
public sealed class TransactionFailedException : KafkaException
{
    private readonly bool isFinal;

    internal TransactionFailedException(string transactionalId, Exception? cause)
        : base(
            ErrorCode.TransactionAbortable,
            cause is null
                ? $"the transaction of '{transactionalId}' was aborted"
                : $"the transaction of '{transactionalId}' has failed and takes no effect; repeat its work in a new one. The reason: {cause.Message}",
            cause
        ) { }

    /// <summary>Initializes the exception for work that has failed too often to be repeated.</summary>
    internal TransactionFailedException(Exception cause, string message)
        : base(ErrorCode.TransactionAbortable, message, cause) => isFinal = true;

    /// <summary>
    /// Gets whether the same work may succeed in a new transaction. False also if the brokers have refused all transactions of the producer
    /// for five minutes, for example because each of them takes too long.
    /// </summary>
    public override bool IsRetriable =>
        !isFinal
        && InnerException is KafkaException cause
        && (
            cause.IsRetriable
            || cause.Code
                is ErrorCode.TransactionAbortable
                    or ErrorCode.InvalidTxnState
                    or ErrorCode.InvalidProducerEpoch
                    or ErrorCode.InvalidProducerIdMapping
                    or ErrorCode.UnknownProducerId
                    or ErrorCode.OutOfOrderSequenceNumber
                    or ErrorCode.IllegalGeneration
                    or ErrorCode.StaleMemberEpoch
                    or ErrorCode.FencedMemberEpoch
                    or ErrorCode.UnknownMemberId
                    or ErrorCode.RebalanceInProgress
        );
}

/// <summary>
/// The exception for a transactional producer that cannot continue, because another one with the same
/// <see cref="Producing.ProducerOptions.TransactionalId"/> has started since. Close the producer. If both belong to a service with several
/// instances, give each of them a transactional id of its own.
/// </summary>
public sealed class ProducerFencedException : KafkaException
{
    internal ProducerFencedException(string transactionalId, Exception? inner = null)
        : base(
            ErrorCode.ProducerFenced,
            $"the producer cannot continue: another one with TransactionalId '{transactionalId}' has started, or a transaction was open for longer than TransactionTimeout (transaction.timeout.ms). Close it, and create a new producer if this instance shall continue",
            inner
        ) { }
}

/// <summary>The exception for operations whose API the broker does not support in a suitable version.</summary>
public sealed class UnsupportedApiException(ApiKey api, string message) : KafkaException(ErrorCode.UnsupportedVersion, message)
{
    /// <summary>Gets the API.</summary>
    public ApiKey Api { get; } = api;
}

/// <summary>
/// The exception for damaged records. The consumer stays at their offset, and throws again, until the caller moves it past them with
/// <c>Seek</c>.
/// </summary>
public sealed class CorruptRecordsException(TopicPartition partition, long offset, long nextOffset, string message, Exception? inner = null)
    : KafkaException(ErrorCode.CorruptMessage, message, inner)
{
    /// <summary>Gets the partition.</summary>
    public TopicPartition Partition { get; } = partition;

    /// <summary>Gets the offset of the first damaged record.</summary>
    public long Offset { get; } = offset;

    /// <summary>Gets the offset after the damaged batch, at which reading can continue.</summary>
    public long NextOffset { get; } = nextOffset;

    /// <inheritdoc/>
    public override bool IsRetriable => false;
}

/// <summary>The exception for a consumer position that is not in the log, or is missing, while <c>auto.offset.reset</c> is none.</summary>
public sealed class OffsetOutOfRangeException(TopicPartition partition, long offset, string message)
    : KafkaException(ErrorCode.OffsetOutOfRange, message)
{
    /// <summary>Gets the partition.</summary>
    public TopicPartition Partition { get; } = partition;

    /// <summary>Gets the position; -1 if there is none.</summary>
    public long Offset { get; } = offset;
}

using Moldau.Protocol;

namespace Moldau.Client.Producing;

/// <summary>Defines what happens to a batch after a response.</summary>
internal enum BatchAction
{
    /// <summary>Complete the deliveries: the batch is in the log.</summary>
    Deliver,

    /// <summary>Send the batch again with the same sequence number.</summary>
    Retry,

    /// <summary>Send the batch again with another sequence number: it is not in the log, and the broker refuses its number.</summary>
    Resequence,

    /// <summary>Send the records in two smaller batches.</summary>
    Split,

    /// <summary>Fail the deliveries.</summary>
    Fail,
}

/// <summary>Maps the errors of produce requests to actions.</summary>
internal static class OutcomeRules
{
    /// <summary>Returns what to do with a batch after an error.</summary>
    /// <param name="error">The error code of the partition.</param>
    /// <param name="isOldest">Whether all older batches of the partition are complete.</param>
    /// <param name="mayBeWritten">Whether an earlier attempt may have succeeded.</param>
    /// <param name="isFinal">Whether the refusal of a sequence number can be believed.</param>
    public static BatchAction Decide(ErrorCode error, bool isOldest, bool mayBeWritten, bool isFinal) =>
        error switch
        {
            ErrorCode.None or ErrorCode.DuplicateSequenceNumber => BatchAction.Deliver,
            // If an older batch is incomplete, the broker has to refuse this one. And a former leader that is cut off refuses what follows
            // the batches of its successor.
            _ when RefusesSequence(error) && !(isOldest && isFinal) => BatchAction.Retry,
            // A batch that may be in the log is never written under another number. The broker may no longer remember it: after a restart,
            // Apache Kafka knows only the last one of each producer.
            _ when RefusesSequence(error) => mayBeWritten ? BatchAction.Fail : BatchAction.Resequence,
            _ => error.IsRetriable() ? BatchAction.Retry : BatchAction.Fail,
        };

    /// <summary>
    /// Returns what to do with a batch of a transaction. It cannot get another sequence number, since only the coordinator raises the epoch:
    /// the transaction fails instead.
    /// </summary>
    /// <param name="error">The error code of the partition.</param>
    /// <param name="isOldest">Whether all older batches of the partition are complete.</param>
    /// <param name="isFinal">Whether the refusal of a sequence number can be believed.</param>
    public static BatchAction DecideInTransaction(ErrorCode error, bool isOldest, bool isFinal) =>
        error switch
        {
            ErrorCode.InvalidProducerEpoch => BatchAction.Fail,
            _ when RefusesSequence(error) => isOldest && isFinal ? BatchAction.Fail : BatchAction.Retry,
            _ => Decide(error, isOldest, mayBeWritten: true, isFinal),
        };

    /// <summary>Returns whether the broker refuses the sequence number, epoch or id of the producer.</summary>
    public static bool RefusesSequence(ErrorCode error) =>
        error is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId or ErrorCode.InvalidProducerEpoch;

    /// <summary>
    /// Returns whether the broker refuses the records themselves. It would have done so at an earlier attempt, too, so that they are not in
    /// the log.
    /// </summary>
    public static bool RefusesRecords(ErrorCode error) =>
        error
            is ErrorCode.InvalidRecord
                or ErrorCode.MessageTooLarge
                or ErrorCode.RecordListTooLarge
                or ErrorCode.UnsupportedCompressionType
                or ErrorCode.UnsupportedForMessageFormat;

    /// <summary>Returns whether an error requires a metadata refresh.</summary>
    public static bool NeedsMetadata(ErrorCode error) =>
        RefusesSequence(error)
        || error
            is ErrorCode.NotLeaderOrFollower
                or ErrorCode.LeaderNotAvailable
                or ErrorCode.UnknownTopicOrPartition
                or ErrorCode.UnknownTopicId
                or ErrorCode.InconsistentTopicId
                or ErrorCode.FencedLeaderEpoch
                or ErrorCode.UnknownLeaderEpoch
                or ErrorCode.KafkaStorageError
                or ErrorCode.ReplicaNotAvailable
                or ErrorCode.NetworkException
                or ErrorCode.RequestTimedOut;

    /// <summary>
    /// Returns whether the broker may have appended the batch in spite of an error. A leader returns NOT_LEADER_OR_FOLLOWER also for a
    /// batch that waits for its commit when another leader is elected.
    /// </summary>
    public static bool MayBeWritten(ErrorCode error) =>
        error
            is ErrorCode.NetworkException
                or ErrorCode.RequestTimedOut
                or ErrorCode.NotLeaderOrFollower
                or ErrorCode.NotEnoughReplicasAfterAppend
                or ErrorCode.UnknownServerError
                or ErrorCode.KafkaStorageError;
}

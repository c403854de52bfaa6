using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Streams.Instances;

/// <summary>Holds why parts of an instance wait, for its status, and logs that at growing intervals. Thread-safe.</summary>
internal sealed class ProblemBoard(string applicationId, ILogger logger, TimeProvider time)
{
    private readonly Dictionary<object, (string Text, LogThrottle Log)> problems = [];

    public IReadOnlyList<string> All
    {
        get
        {
            lock (problems)
                return [.. problems.Values.Select(static problem => problem.Text).Distinct()];
        }
    }

    /// <summary>Returns whether work that has failed can succeed later, if need be from the last commit and with a new producer.</summary>
    public static bool IsTemporary(KafkaException failure) =>
        failure.IsRetriable
        || IsFaultOfBroker(failure.GetBaseException())
        || (failure is TransactionFailedException { InnerException: KafkaException cause } && IsTemporary(cause))
        || failure.Code
            is ErrorCode.ProducerFenced
                or ErrorCode.InvalidProducerEpoch
                or ErrorCode.InvalidProducerIdMapping
                or ErrorCode.UnknownProducerId
                or ErrorCode.OutOfOrderSequenceNumber
                or ErrorCode.InvalidTxnState
                or ErrorCode.IllegalGeneration
                or ErrorCode.UnknownMemberId
                or ErrorCode.RebalanceInProgress
                or ErrorCode.GroupIdNotFound
                or ErrorCode.BrokerNotAvailable
        || (failure.Code == ErrorCode.TransactionAbortable && failure is not TransactionFailedException);

    /// <summary>Notes the problem of a part, instead of its last one.</summary>
    public void Raise(object part, string text)
    {
        LogThrottle log;
        lock (problems)
        {
            log = problems.GetValueOrDefault(part).Log ?? new LogThrottle(time);
            problems[part] = (text, log);
        }

        if (log.ShouldLog())
            logger.ProblemLasts(applicationId, text);
    }

    /// <summary>Notes that a part works, or has ended.</summary>
    public void Clear(object part, bool isSolved = true)
    {
        (string Text, LogThrottle) problem;
        lock (problems)
        {
            if (!problems.Remove(part, out problem))
                return;
        }

        if (isSolved)
            logger.ProblemEnded(applicationId, problem.Text);
    }

    // Apache Kafka has this answer for some requests while a node is away. Defects of the client and refusals of a registry have the same
    // code, but another type or cause.
    private static bool IsFaultOfBroker(Exception cause) =>
        cause.GetType() == typeof(KafkaException) && cause is KafkaException { Code: ErrorCode.UnknownServerError };
}

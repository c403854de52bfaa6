using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Coordinators.Transactions;

/// <summary>Creates the events of transactions.</summary>
internal static class TransactionEvents
{
    /// <summary>Number of partitions that an event names.</summary>
    private const int NamedPartitions = 5;

    public static Occurrence TimedOut(Transaction transaction, long nowMs) =>
        Of(EventCatalog.TransactionTimedOut, transaction)
            .With(EventField.Partitions, TextOf(transaction.Partitions))
            .With(EventField.DurationMs, nowMs - transaction.StartMs)
            .With(EventField.Setting, "transaction.timeout.ms")
            .With(EventField.Limit, transaction.TimeoutMs);

    public static Occurrence Replaced(Transaction transaction) =>
        Of(EventCatalog.ProducerFenced, transaction)
            .With(EventField.Partitions, TextOf(transaction.Partitions))
            .With(
                EventField.Reason,
                "another producer or an administrator has taken its transactional id, and its open transaction is aborted"
            );

    public static Occurrence MarkerFailing(
        Transaction transaction,
        IReadOnlyCollection<TopicPartition> partitions,
        ErrorCode error,
        long durationMs
    ) =>
        Of(EventCatalog.MarkerFailing, transaction)
            .With(EventField.Partitions, TextOf(partitions))
            .With(EventField.Error, error.KafkaName())
            .With(EventField.DurationMs, durationMs);

    private static Occurrence Of(EventKind kind, Transaction transaction) =>
        kind.Of(transaction.Id).With(EventField.ProducerId, transaction.Producer.Value).With(EventField.Epoch, transaction.Epoch);

    private static string TextOf(IReadOnlyCollection<TopicPartition> partitions)
    {
        IEnumerable<string> first = partitions
            .OrderBy(static each => each.Topic, StringComparer.Ordinal)
            .ThenBy(static each => each.Partition)
            .Take(NamedPartitions)
            .Select(static each => $"{each.Topic}-{each.Partition}");
        return partitions.Count == 0
            ? "no partition"
            : string.Join(", ", first) + (partitions.Count > NamedPartitions ? $" and {partitions.Count - NamedPartitions} more" : "");
    }
}

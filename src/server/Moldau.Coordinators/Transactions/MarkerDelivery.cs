using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Transactions;

/// <summary>
/// Has the markers of decided transactions written to their partitions, and completes the transactions then. Everything is repeated until it
/// succeeds: a partition without a marker holds back its readers.
/// </summary>
internal sealed class MarkerDelivery(TransactionTable table, TransactionWaits waits, IShardContext context)
{
    /// <summary>Pause before markers are sent again to partitions that did not take them.</summary>
    private const long RetryMs = 100;

    /// <summary>
    /// How long a marker may fail before that is reported, and the pause between reports. A change of the leader takes less time.
    /// </summary>
    private const long ReportMs = 15_000;

    /// <summary>How long a commit may have waited for its markers before a hold does not wait for it.</summary>
    private const long StuckMs = 1_000;

    private readonly Dictionary<string, Delivery> deliveries = new(StringComparer.Ordinal);
    private readonly HashSet<string> withoutLeader = new(StringComparer.Ordinal),
        uncompleted = new(StringComparer.Ordinal);

    // Decisions from this offset on wait.
    private (long Id, long From, bool IsQuiet)? hold;

    /// <summary>Gets the number of transactions with a marker for a partition that has no leader.</summary>
    public int WithoutLeader { get; private set; }

    /// <summary>Gets the number of transactions whose last record could not be written.</summary>
    public int Uncompleted { get; private set; }

    /// <summary>Begins with the transactions whose decision is committed now.</summary>
    public CoordinatorResult? Begin(long nowMs, long committed)
    {
        CoordinatorResult? result = null;
        while (table.TakeDecided(Math.Min(committed, hold?.From ?? committed)) is { } transaction)
        {
            result ??= new CoordinatorResult(nowMs);
            var delivery = new Delivery(transaction, nowMs);
            deliveries[transaction.Id] = delivery;
            Continue(delivery, result);
        }

        return result;
    }

    /// <summary>Holds the markers of later decisions, unless that is done already. Returns the state of the earlier ones.</summary>
    public MarkerHold Hold(long id, long forMs, CoordinatorResult result)
    {
        if (hold is null)
            result.SetTimer(new MarkerHoldTimer(), forMs);
        else if (hold?.Id != id)
            return MarkerHold.Stuck;
        long from = hold?.From ?? Math.Max(table.Committed, table.LoadedEnd);
        long? sinceMs = deliveries
            .Values.Where(each => each.Transaction.Status == TransactionStatus.PrepareCommit && !each.IsDone && IsCurrent(each))
            .Min(static each => (long?)each.StartMs);
        bool isQuiet = sinceMs is null && table.Committed >= from;
        hold = (id, from, isQuiet);
        return isQuiet ? MarkerHold.Quiet
            : result.NowMs - sinceMs > StuckMs ? MarkerHold.Stuck
            : MarkerHold.Draining;
    }

    /// <summary>Ends the hold with an id, or any hold if that is null.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="id">The id.</param>
    /// <param name="wasQuiet">Whether no marker of a commit has been sent since <see cref="Hold"/> has returned that it is quiet.</param>
    public CoordinatorResult Release(long nowMs, long? id, out bool wasQuiet)
    {
        wasQuiet = hold is { IsQuiet: true } && hold?.Id == id;
        if (id is null || hold?.Id == id)
            hold = null;
        return Begin(nowMs, table.Committed) ?? new CoordinatorResult(nowMs);
    }

    /// <summary>Repeats what has failed.</summary>
    public void Retry(string transactionalId, CoordinatorResult result)
    {
        if (deliveries.TryGetValue(transactionalId, out Delivery? delivery))
            Continue(delivery, result);
    }

    /// <summary>Returns the partitions of a transaction that have no marker yet.</summary>
    public IReadOnlySet<TopicPartition> Unwritten(Transaction transaction) =>
        deliveries.TryGetValue(transaction.Id, out Delivery? delivery) && IsCurrent(delivery) ? delivery.Unwritten : transaction.Partitions;

    private bool IsCurrent(Delivery delivery) => ReferenceEquals(table.Find(delivery.Transaction.Id), delivery.Transaction);

    private void Continue(Delivery delivery, CoordinatorResult result)
    {
        if (!IsCurrent(delivery))
        {
            WithoutLeader = Mark(withoutLeader, delivery, false);
            Uncompleted = Mark(uncompleted, delivery, false);
            return;
        }

        Transaction transaction = delivery.Transaction;
        var end = new TransactionEnd(
            transaction.Producer,
            transaction.Epoch,
            context.LeaderEpoch,
            transaction.Status == TransactionStatus.PrepareCommit,
            transaction.ClientVersion
        );
        bool isMissingLeader = false;
        foreach (IGrouping<BrokerId, TopicPartition> leader in delivery.TakeUnsent().GroupBy(LeaderOf).OrderBy(static group => group.Key))
        {
            TopicPartition[] partitions = [.. leader];
            if (leader.Key != BrokerId.None)
            {
                result.Ask(new WriteMarker(leader.Key, end, partitions), (now, outcome) => Answered(delivery, partitions, outcome, now));
                continue;
            }

            foreach (TopicPartition partition in partitions)
                delivery.Answered(partition, isWritten: IsDeleted(partition));
            isMissingLeader |= delivery.HasUnsent;
        }

        WithoutLeader = Mark(withoutLeader, delivery, isMissingLeader);
        if (isMissingLeader)
            Repeat(delivery, ErrorCode.LeaderNotAvailable, result);
        if (delivery.IsDone)
            Complete(delivery, result);
    }

    // The sizes are kept in fields of their own, which metrics read on other threads.
    private static int Mark(HashSet<string> ids, Delivery delivery, bool isIn)
    {
        _ = isIn ? ids.Add(delivery.Transaction.Id) : ids.Remove(delivery.Transaction.Id);
        return ids.Count;
    }

    private static void Repeat(Delivery delivery, ErrorCode error, CoordinatorResult result)
    {
        result.SetTimer(new MarkerTimer(delivery.Transaction.Id), RetryMs);
        if (error == ErrorCode.None || result.NowMs - delivery.ReportedMs < ReportMs)
            return;
        delivery.ReportedMs = result.NowMs;
        result.Report(TransactionEvents.MarkerFailing(delivery.Transaction, delivery.Unsent, error, result.NowMs - delivery.StartMs));
    }

    // Its topic may have been created again, with fewer partitions.
    private bool IsDeleted(TopicPartition partition) =>
        context.Cluster.Find(partition.Topic) is not { } topic || partition.Partition >= topic.PartitionCount;

    private BrokerId LeaderOf(TopicPartition partition) =>
        context.Cluster.Find(partition.Topic)?.LeaderOf(partition.Partition) ?? BrokerId.None;

    private CoordinatorResult Answered(
        Delivery delivery,
        TopicPartition[] partitions,
        Outcome<IReadOnlyList<ErrorCode>> outcome,
        long nowMs
    )
    {
        var result = new CoordinatorResult(nowMs);
        ErrorCode failure = outcome.Error;
        for (int i = 0; i < partitions.Length; i++)
        {
            bool isWritten = outcome.Error == ErrorCode.None && IsFinal(outcome.Value![i]);
            delivery.Answered(partitions[i], isWritten);
            if (!isWritten && failure == ErrorCode.None)
                failure = outcome.Value![i];
        }

        if (delivery.HasUnsent)
            Repeat(delivery, failure, result);
        if (delivery.IsDone)
            Complete(delivery, result);
        return result;
    }

    // INVALID_PRODUCER_EPOCH: a later marker of the producer has ended the transaction. Apache Kafka gives up the whole transaction then,
    // and its other partitions stay without a marker.
    private static bool IsFinal(ErrorCode error) =>
        error is ErrorCode.None or ErrorCode.InvalidProducerEpoch or ErrorCode.UnsupportedForMessageFormat or ErrorCode.UnsupportedVersion;

    private void Complete(Delivery delivery, CoordinatorResult result)
    {
        Transaction transaction = delivery.Transaction;
        result.Append(
            TransactionEnding
                .AfterMarkers(transaction, result.NowMs)
                .ToRecord(context.Cluster.FeatureLevel(TransactionVersions.FeatureName))
        );
        waits.OnCompleted(transaction.Id, result);
        result.WhenCompleted(
            (_, next) =>
            {
                Uncompleted = Mark(uncompleted, delivery, IsCurrent(delivery));
                if (IsCurrent(delivery))
                    next.SetTimer(new MarkerTimer(transaction.Id), RetryMs);
                else if (deliveries.GetValueOrDefault(transaction.Id) == delivery)
                    deliveries.Remove(transaction.Id);
            }
        );
    }

    /// <summary>Represents the partitions of a transaction that have no marker yet.</summary>
    private sealed class Delivery(Transaction transaction, long startMs)
    {
        private readonly HashSet<TopicPartition> unwritten = [.. transaction.Partitions];
        private readonly List<TopicPartition> unsent =
        [
            .. transaction.ByTopic().SelectMany(static topic => topic.OrderBy(static partition => partition.Partition)),
        ];

        public Transaction Transaction { get; } = transaction;

        public long StartMs { get; } = startMs;

        /// <summary>Gets or sets when a failure was last reported; at first, when the delivery began.</summary>
        public long ReportedMs { get; set; } = startMs;

        public IReadOnlySet<TopicPartition> Unwritten => unwritten;

        public IReadOnlyCollection<TopicPartition> Unsent => unsent;

        public bool HasUnsent => unsent.Count > 0;

        public bool IsDone => unwritten.Count == 0;

        public TopicPartition[] TakeUnsent()
        {
            TopicPartition[] taken = [.. unsent];
            unsent.Clear();
            return taken;
        }

        public void Answered(TopicPartition partition, bool isWritten)
        {
            if (isWritten)
                unwritten.Remove(partition);
            else
                unsent.Add(partition);
        }
    }
}

/// <summary>Repeats the markers of a transaction.</summary>
internal sealed record MarkerTimer(string TransactionalId) : TransactionTimer;

using Moldau.Broker.Metrics;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Client;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Transactions;

/// <summary>
/// Asks the transaction coordinator whether a transaction has the partitions that are written to, or adds them (KIP-890). Without that, a
/// late request could begin a transaction that nobody ends. Thread-safe.
/// </summary>
/// <param name="coordinator">The coordinator of this node.</param>
/// <param name="metadata">Knows which node coordinates a transactional id.</param>
/// <param name="self">This node.</param>
/// <param name="brokers">The connections to the other coordinators.</param>
/// <param name="refused">Logs what the others refuse.</param>
/// <param name="scheduler">Measures the pauses between attempts.</param>
/// <param name="retry">
/// The pause before partitions are added again while the last transaction still ends. Apache Kafka's coordinators report that at once,
/// Moldau's only when it takes long.
/// </param>
/// <param name="retryMax">How long that is repeated. Clients would wait longer before they repeat their records.</param>
internal sealed class TransactionVerifier(
    TransactionCoordinator coordinator,
    MetadataCache metadata,
    BrokerId self,
    BrokerChannel brokers,
    RefusedRequests refused,
    IScheduler scheduler,
    TimeSpan retry,
    TimeSpan retryMax
) : RequestBatcher<TransactionVerifier.Question, IReadOnlyList<ErrorCode>>
{
    private long failures;

    /// <summary>Gets the number of partitions whose verification has ended with an error.</summary>
    public long Failures => Interlocked.Read(ref failures);

    /// <summary>Gets how long requests have waited for their verification.</summary>
    public RecentDurations Durations { get; } = new(scheduler.Time);

    /// <summary>Verifies or adds partitions. Returns an error for each, in their order.</summary>
    /// <param name="owner">The producer.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="adds">Whether to add them: from <c>transaction.version</c> 2 on, producers leave that to the brokers.</param>
    public async Task<IReadOnlyList<ErrorCode>> VerifyAsync(TransactionOwner owner, IReadOnlyList<TopicPartition> partitions, bool adds)
    {
        long start = scheduler.Time.GetTimestamp();
        while (true)
        {
            IReadOnlyList<ErrorCode> errors = await TryVerifyAsync(new Question(owner, partitions, adds));
            bool isRepeated = adds && errors.Contains(ErrorCode.ConcurrentTransactions) && scheduler.Time.GetElapsedTime(start) < retryMax;
            if (!isRepeated)
            {
                Durations.Add(scheduler.Time.GetElapsedTime(start));
                Interlocked.Add(ref failures, errors.Count(static error => error != ErrorCode.None));
                return errors;
            }

            await scheduler.Delay(retry);
        }
    }

    protected override async Task<IReadOnlyList<IReadOnlyList<ErrorCode>>> SendAsync(Route route, IReadOnlyList<Question> items)
    {
        var answers = new IReadOnlyList<ErrorCode>?[items.Count];
        while (Array.IndexOf(answers, null) >= 0)
        {
            // A request has one entry for each transactional id.
            int[] next =
            [
                .. Enumerable.Range(0, items.Count).Where(i => answers[i] is null).DistinctBy(i => items[i].Owner.TransactionalId),
            ];
            AddPartitionsToTxnResponse response = await brokers.SendAsync(route, ToRequest(next.Select(i => items[i])));
            if (response.ErrorCode != (short)ErrorCode.None)
                refused.Report(route.Broker, (ErrorCode)response.ErrorCode);
            foreach (int i in next)
                answers[i] = ErrorsOf(items[i], response);
        }

        return answers!;
    }

    private async Task<IReadOnlyList<ErrorCode>> TryVerifyAsync(Question question)
    {
        int partition = coordinator.Shards.PartitionOf(question.Owner.TransactionalId);
        int leader = metadata.Image.Topics.Find(TopicNames.TransactionState)?.Partition(partition)?.Leader ?? BrokerId.None;
        if (leader == BrokerId.None)
            return All(question, ErrorCode.CoordinatorNotAvailable);
        if (leader != self)
            return await AskOtherAsync(new BrokerId(leader), partition, question);
        return question.Adds
            ? All(question, await coordinator.AddAsync(question.Owner, question.Partitions, TransactionVersions.WithOwnEpochs))
            : await coordinator.VerifyAsync(question.Owner, question.Partitions);
    }

    private async Task<IReadOnlyList<ErrorCode>> AskOtherAsync(BrokerId broker, int shard, Question question)
    {
        try
        {
            return await AskAsync(broker, shard, question);
        }
        catch (KafkaException unreachable)
        {
            refused.Report(broker, unreachable.Message);
            return All(question, ErrorCode.NetworkException);
        }
    }

    private static ErrorCode[] All(Question question, ErrorCode error) => [.. question.Partitions.Select(_ => error)];

    private static IReadOnlyList<ErrorCode> ErrorsOf(Question question, AddPartitionsToTxnResponse response)
    {
        if (response.ErrorCode != (short)ErrorCode.None)
            return All(question, (ErrorCode)response.ErrorCode);
        var errors = new Dictionary<TopicPartition, ErrorCode>();
        foreach (AddPartitionsToTxnResponse.AddPartitionsToTxnResult result in response.ResultsByTransaction)
        {
            if (result.TransactionalId != question.Owner.TransactionalId)
                continue;
            foreach (AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult topic in result.TopicResults)
            {
                foreach (AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult partition in topic.ResultsByPartition)
                    errors[new TopicPartition(topic.Name, partition.PartitionIndex)] = (ErrorCode)partition.PartitionErrorCode;
            }
        }

        return [.. question.Partitions.Select(partition => errors.GetValueOrDefault(partition, ErrorCode.UnknownServerError))];
    }

    private static AddPartitionsToTxnRequest ToRequest(IEnumerable<Question> questions)
    {
        var request = new AddPartitionsToTxnRequest();
        foreach (Question question in questions)
        {
            AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction transaction = request.Transactions.Add();
            transaction.TransactionalId = question.Owner.TransactionalId;
            transaction.ProducerId = question.Owner.Producer;
            transaction.ProducerEpoch = question.Owner.Epoch;
            transaction.VerifyOnly = !question.Adds;
            foreach (IGrouping<string, int> topic in question.Partitions.GroupBy(static each => each.Topic, static each => each.Partition))
                transaction.Topics.Add(new() { Name = topic.Key, Partitions = [.. topic] });
        }

        return request;
    }

    /// <summary>Represents a question about one transaction.</summary>
    internal sealed record Question(TransactionOwner Owner, IReadOnlyList<TopicPartition> Partitions, bool Adds);
}

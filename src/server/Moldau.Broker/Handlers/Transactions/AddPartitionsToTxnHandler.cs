using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>AddPartitionsToTxn (key 24, v0-5): adds partitions to a transaction, or returns whether it has them.</summary>
/// <remarks>
/// v0-3 are for producers, with one transaction, from v4 on brokers ask for several at once (KIP-890). v2 PRODUCER_FENCED; v5
/// TRANSACTION_ABORTABLE. If a partition cannot be added, none is: the others get OPERATION_NOT_ATTEMPTED. Errors: INVALID_REQUEST,
/// UNKNOWN_TOPIC_OR_PARTITION, INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED (before v2 INVALID_PRODUCER_EPOCH), CONCURRENT_TRANSACTIONS,
/// NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
/// TOPIC_AUTHORIZATION_FAILED, and CLUSTER_AUTHORIZATION_FAILED for the whole request of a broker.
/// </remarks>
internal sealed class AddPartitionsToTxnHandler(TransactionCoordinator transactions, MetadataCache metadata, IScheduler scheduler)
    : ApiHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(ApiKey.AddPartitionsToTxn, 0, 5)
{
    private const short FencedSince = 2,
        ForBrokersSince = 4;

    /// <summary>
    /// How long the request of a broker waits for its records. Then they are answered with CONCURRENT_TRANSACTIONS, like their repetitions:
    /// Apache Kafka's brokers send the requests for all shards together, and one at a time.
    /// </summary>
    private static readonly TimeSpan BrokerWait = TimeSpan.FromSeconds(1);

    protected internal override async ValueTask HandleAsync(Context context)
    {
        AddPartitionsToTxnRequest request = context.Request;
        AddPartitionsToTxnResponse response = context.Response;
        if (context.Version < ForBrokersSince)
        {
            var owner = new TransactionOwner(
                request.V3AndBelowTransactionalId,
                new ProducerId(request.V3AndBelowProducerId),
                request.V3AndBelowProducerEpoch
            );
            TopicPartition[] partitions = PartitionsOf(request.V3AndBelowTopics);
            Fill(response.ResultsByTopicV3AndBelow, partitions, await AddForClientAsync(context, owner, partitions));
            return;
        }

        ErrorCode refusal = context.Check(ResourceType.Cluster, Access.ClusterName);
        if (refusal != ErrorCode.None)
        {
            response.ErrorCode = (short)refusal;
            return;
        }

        await AnswerBrokerAsync(request, response);
    }

    private async Task AnswerBrokerAsync(AddPartitionsToTxnRequest request, AddPartitionsToTxnResponse response)
    {
        // All begin before the first wait, so that one flush covers them.
        var running = new List<(string TransactionalId, TopicPartition[] Partitions, Task<List<ErrorCode>> Errors)>();
        foreach (AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction transaction in request.Transactions)
        {
            var owner = new TransactionOwner(
                transaction.TransactionalId,
                new ProducerId(transaction.ProducerId),
                transaction.ProducerEpoch
            );
            TopicPartition[] partitions = PartitionsOf(transaction.Topics);
            Task<List<ErrorCode>> errors = transaction.VerifyOnly
                ? transactions.VerifyAsync(owner, partitions)
                : AddAsync(owner, partitions, partitions.Select(Find), TransactionVersions.WithOwnEpochs);
            running.Add((owner.TransactionalId, partitions, errors));
        }

        long start = scheduler.Time.GetTimestamp();
        foreach ((string transactionalId, TopicPartition[] partitions, Task<List<ErrorCode>> errors) in running)
        {
            TimeSpan left = BrokerWait - scheduler.Time.GetElapsedTime(start);
            bool isDone = errors.IsCompleted || (left > TimeSpan.Zero && await errors.EndsWithinAsync(left, scheduler));
            AddPartitionsToTxnResponse.AddPartitionsToTxnResult result = response.ResultsByTransaction.Add();
            result.TransactionalId = transactionalId;
            Fill(
                result.TopicResults,
                partitions,
                isDone ? await errors : [.. partitions.Select(static _ => ErrorCode.ConcurrentTransactions)]
            );
        }
    }

    private async Task<List<ErrorCode>> AddForClientAsync(Context context, TransactionOwner owner, TopicPartition[] partitions)
    {
        ErrorCode refusal = context.Check(ResourceType.TransactionalId, owner.TransactionalId);
        if (refusal != ErrorCode.None)
            return [.. partitions.Select(_ => refusal)];
        Dictionary<string, ErrorCode> topics = partitions
            .Select(static partition => partition.Topic)
            .Distinct(StringComparer.Ordinal)
            .ToDictionary(
                static topic => topic,
                topic => TopicNames.IsInternal(topic) ? ErrorCode.TopicAuthorizationFailed : context.Check(ResourceType.Topic, topic),
                StringComparer.Ordinal
            );
        IEnumerable<ErrorCode> found = partitions.Select(partition =>
            topics[partition.Topic] is not ErrorCode.None and var forbidden ? forbidden : Find(partition)
        );
        List<ErrorCode> errors = await AddAsync(owner, partitions, found, clientVersion: 0);
        return errors.ConvertAll(error => TransactionErrors.For(error, context.Version >= FencedSince));
    }

    private async Task<List<ErrorCode>> AddAsync(
        TransactionOwner owner,
        TopicPartition[] partitions,
        IEnumerable<ErrorCode> found,
        short clientVersion
    )
    {
        List<ErrorCode> errors = [.. found];
        if (errors.Exists(static error => error != ErrorCode.None))
            return errors.ConvertAll(static error => error == ErrorCode.None ? ErrorCode.OperationNotAttempted : error);
        ErrorCode outcome =
            owner.TransactionalId.Length == 0 ? ErrorCode.InvalidRequest : await transactions.AddAsync(owner, partitions, clientVersion);
        return errors.ConvertAll(_ => outcome);
    }

    private ErrorCode Find(TopicPartition partition) =>
        metadata.Image.Topics.Find(partition.Topic)?.Partition(partition.Partition) is null
            ? ErrorCode.UnknownTopicOrPartition
            : ErrorCode.None;

    private static TopicPartition[] PartitionsOf(IEnumerable<AddPartitionsToTxnRequest.AddPartitionsToTxnTopic> topics) =>
        [.. topics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition)))];

    private static void Fill(
        MessageArray<AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult> results,
        TopicPartition[] partitions,
        List<ErrorCode> errors
    )
    {
        foreach (
            IGrouping<string, int> topic in Enumerable.Range(0, partitions.Length).GroupBy(i => partitions[i].Topic, StringComparer.Ordinal)
        )
        {
            AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult result = results.Add();
            result.Name = topic.Key;
            foreach (int i in topic)
            {
                AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult partition = result.ResultsByPartition.Add();
                partition.PartitionIndex = partitions[i].Partition;
                partition.PartitionErrorCode = (short)errors[i];
            }
        }
    }
}

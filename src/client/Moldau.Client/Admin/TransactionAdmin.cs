using System.Text.RegularExpressions;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Represents a transactional id in a listing.</summary>
/// <param name="Id">The transactional id.</param>
/// <param name="State">The state of its last transaction, for example <c>Ongoing</c> or <c>CompleteCommit</c>.</param>
/// <param name="ProducerId">The id of its producer.</param>
/// <param name="Coordinator">The node id of its coordinator.</param>
public sealed record TransactionListing(string Id, string State, long ProducerId, int Coordinator);

/// <summary>Selects transactional ids. Those that match all given conditions are listed.</summary>
public sealed record TransactionFilter
{
    /// <summary>Gets the states of the last transaction, for example <c>Ongoing</c>. Default all.</summary>
    public IReadOnlyCollection<string> States { get; init; } = [];

    /// <summary>Gets the producer ids. Default all.</summary>
    public IReadOnlyCollection<long> ProducerIds { get; init; } = [];

    /// <summary>Gets how long ago a transaction must have begun; null for any time (KIP-994).</summary>
    public TimeSpan? OlderThan { get; init; }

    /// <summary>Gets a regular expression for the whole transactional id, in the syntax of RE2; null for all (KIP-1152).</summary>
    public string? Pattern { get; init; }
}

/// <summary>Represents the state of a transactional id.</summary>
/// <param name="Id">The transactional id.</param>
/// <param name="State">The state of its last transaction, for example <c>Ongoing</c> or <c>CompleteCommit</c>.</param>
/// <param name="Coordinator">The node id of its coordinator.</param>
/// <param name="ProducerId">The id of its producer.</param>
/// <param name="ProducerEpoch">The epoch of its producer.</param>
/// <param name="Timeout">The time after which the coordinator aborts an open transaction.</param>
/// <param name="StartedAt">When the open transaction has begun; null if there is none.</param>
/// <param name="Partitions">The partitions of the open transaction, or those that still lack its marker.</param>
public sealed record TransactionDescription(
    string Id,
    string State,
    int Coordinator,
    long ProducerId,
    int ProducerEpoch,
    TimeSpan Timeout,
    DateTimeOffset? StartedAt,
    IReadOnlyList<TopicPartition> Partitions
);

/// <summary>Represents an open transaction in a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Producer">The producer that has written to it.</param>
public sealed record OpenTransaction(TopicPartition Partition, ActiveProducer Producer);

/// <summary>Lists, describes and aborts transactions (KIP-664). See <see cref="AdminClient"/>.</summary>
public sealed class TransactionAdmin
{
    private const short FirstListByAge = 1,
        FirstListByPattern = 2;

    /// <summary>
    /// The lowest producer id of the transactions that a mirror has copied (docs/design/mirrors-and-tables.md#copied-batches).
    /// </summary>
    internal const long FirstCopiedProducerId = 1L << 56;

    /// <summary>Ends a sentence about such a transaction.</summary>
    internal const string CopiedAdvice = "is a copy in a mirror topic. End it at the source, or abort it with 'moldau mirror failover'";

    private readonly Cluster cluster;
    private readonly AdminRequests requests;
    private readonly PartitionAdmin partitions;
    private readonly ConfigAdmin configs;
    private readonly LeaderRequests leaders;

    internal TransactionAdmin(Cluster cluster, AdminRequests requests, PartitionAdmin partitions, ConfigAdmin configs)
    {
        this.cluster = cluster;
        this.requests = requests;
        this.partitions = partitions;
        this.configs = configs;
        leaders = new LeaderRequests(cluster);
    }

    /// <summary>Returns the transactional ids of the cluster (ListTransactions).</summary>
    /// <exception cref="KafkaException">A state in the filter does not exist (INVALID_REQUEST), or a broker does not respond.</exception>
    /// <exception cref="UnsupportedApiException">A broker cannot select transactions by their age.</exception>
    public async Task<IReadOnlyList<TransactionListing>> ListAsync(
        TransactionFilter? filter = null,
        CancellationToken cancellation = default
    )
    {
        filter ??= new TransactionFilter();
        Regex? pattern = filter.Pattern is { } text ? Compile(text) : null;
        List<TransactionListing> found = [];
        foreach (BrokerEndpoint broker in await requests.BrokersAsync(cancellation))
        {
            // Older brokers do not know the pattern.
            found.AddRange((await ListAtAsync(broker.Id, filter, cancellation)).Where(each => pattern?.IsMatch(each.Id) != false));
        }

        return [.. found.OrderBy(static each => each.Id, StringComparer.Ordinal)];
    }

    /// <summary>Returns the state of a transactional id (DescribeTransactions).</summary>
    /// <exception cref="KafkaException">TRANSACTIONAL_ID_NOT_FOUND: the coordinator does not know the id.</exception>
    public async Task<TransactionDescription> DescribeAsync(string transactionalId, CancellationToken cancellation = default)
    {
        CoordinatorKey key = CoordinatorKey.Transaction(transactionalId);
        DescribeTransactionsResponse response = await requests.CoordinatorAsync(
            $"{key}",
            key,
            ApiKey.DescribeTransactions,
            _ =>
            {
                var request = new DescribeTransactionsRequest();
                request.TransactionalIds.Add(transactionalId);
                return request;
            },
            static response =>
                response.TransactionStates.Count == 1 ? (ErrorCode)response.TransactionStates[0].ErrorCode : ErrorCode.UnknownServerError,
            cancellation
        );
        DescribeTransactionsResponse.TransactionStateEntry state = response.TransactionStates[0];
        return new TransactionDescription(
            transactionalId,
            state.TransactionState,
            (await cluster.Coordinators.FindAsync(key, cancellation)).Id,
            state.ProducerId,
            state.ProducerEpoch,
            TimeSpan.FromMilliseconds(state.TransactionTimeoutMs),
            state.TransactionStartTimeMs >= 0 ? DateTimeOffset.FromUnixTimeMilliseconds(state.TransactionStartTimeMs) : null,
            [.. state.Topics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition)))]
        );
    }

    /// <summary>
    /// Aborts the open transaction of a transactional id and excludes its producer, like a new producer with the same id (InitProducerId).
    /// </summary>
    /// <exception cref="KafkaException">The coordinator refuses the request or does not respond.</exception>
    public async Task TerminateAsync(string transactionalId, CancellationToken cancellation = default)
    {
        CoordinatorKey key = CoordinatorKey.Transaction(transactionalId);
        await requests.CoordinatorAsync(
            $"{key}",
            key,
            ApiKey.InitProducerId,
            _ => new InitProducerIdRequest { TransactionalId = transactionalId, TransactionTimeoutMs = requests.TimeoutMs },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
    }

    /// <summary>
    /// Returns transactions that nobody will end: they are open in a partition, but their coordinator does not know of it. Consumers with
    /// read_committed do not get past them until <see cref="AbortAsync"/>.
    /// </summary>
    /// <param name="searched">The partitions to search.</param>
    /// <param name="idle">The time since the last record after which a transaction counts, or null. With a time that is longer than
    /// <c>transaction.max.timeout.ms</c> of the brokers, coordinators are asked about few transactions.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">A partition cannot be searched.</exception>
    public async Task<IReadOnlyList<OpenTransaction>> FindHangingAsync(
        IReadOnlyCollection<TopicPartition> searched,
        TimeSpan? idle,
        CancellationToken cancellation = default
    )
    {
        long before = idle is { } time ? (cluster.Scheduler.Time.GetUtcNow() - time).ToUnixTimeMilliseconds() : long.MaxValue;
        List<OpenTransaction> candidates =
        [
            .. from partition in await partitions.DescribeProducersAsync(searched, cancellation)
            from producer in partition.Value
            where producer.TransactionStart >= 0 && producer.LastTimestampMs < before
            select new OpenTransaction(partition.Key, producer),
        ];
        candidates = await WithoutCopiedAsync(candidates, cancellation);
        if (candidates.Count == 0)
            return [];
        Dictionary<long, IReadOnlyList<TopicPartition>> known = await KnownPartitionsAsync(
            [.. candidates.Select(static each => each.Producer.ProducerId).Distinct()],
            cancellation
        );
        return
        [
            .. candidates
                .Where(each => !known.GetValueOrDefault(each.Producer.ProducerId, []).Contains(each.Partition))
                .OrderBy(static each => each.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(static each => each.Partition.Partition),
        ];
    }

    /// <summary>
    /// Writes an abort marker for a hanging transaction to its partition (WriteTxnMarkers). Do not use this for a transaction that its
    /// coordinator knows: the other partitions of the transaction could still be committed.
    /// </summary>
    /// <exception cref="KafkaException">INVALID_PRODUCER_EPOCH: the producer has written with a later epoch. TRANSACTION_COORDINATOR_FENCED:
    /// a coordinator with a later epoch has written a marker. POLICY_VIOLATION: a mirror has copied the transaction.</exception>
    public async Task AbortAsync(OpenTransaction transaction, CancellationToken cancellation = default)
    {
        (TopicPartition partition, ActiveProducer producer) = transaction;
        Dictionary<TopicPartition, ErrorCode> errors = await leaders.RunAsync(
            [partition],
            "abort marker",
            cluster.Options.OperationTimeout,
            async (connection, _, token) =>
            {
                var request = new WriteTxnMarkersRequest();
                WriteTxnMarkersRequest.WritableTxnMarker marker = request.Markers.Add();
                marker.ProducerId = producer.ProducerId;
                marker.ProducerEpoch = (short)producer.Epoch;
                // No marker was written yet if the epoch is unknown. 0 is not later than that of any coordinator.
                marker.CoordinatorEpoch = Math.Max(producer.CoordinatorEpoch, 0);
                WriteTxnMarkersRequest.WritableTxnMarkerTopic topic = marker.Topics.Add();
                topic.Name = partition.Topic;
                topic.PartitionIndexes.Add(partition.Partition);
                WriteTxnMarkersResponse response = await connection.SendAsync(request, cancellation: token);
                short error = response.Markers[0].Topics[0].Partitions[0].ErrorCode;
                return [(partition, (ErrorCode)error)];
            },
            cancellation
        );
        if (errors[partition] == ErrorCode.PolicyViolation)
            throw new KafkaException(ErrorCode.PolicyViolation, $"the transaction in {partition} {CopiedAdvice}");
        if (errors[partition] != ErrorCode.None)
            throw KafkaException.Of(errors[partition], $"{partition}", ApiKey.WriteTxnMarkers);
    }

    /// <summary>
    /// Returns the transactions without those that a mirror will end, whose coordinators are at its source. A copied one counts only if its
    /// topic is known to have lost the write mode.
    /// </summary>
    internal async Task<List<OpenTransaction>> WithoutCopiedAsync(IReadOnlyList<OpenTransaction> open, CancellationToken cancellation)
    {
        static bool IsCopied(OpenTransaction each) => each.Producer.ProducerId >= FirstCopiedProducerId;
        string[] topics = [.. open.Where(IsCopied).Select(static each => each.Partition.Topic).Distinct()];
        if (topics.Length == 0)
            return [.. open];
        var modes = await configs.DescribeKeysAsync(topics, [OwnKeys.WriteMode], cancellation);
        return [.. open.Where(each => !IsCopied(each) || modes.GetValueOrDefault(each.Partition.Topic) is [])];
    }

    /// <summary>Returns the transactional ids that one broker coordinates (ListTransactions).</summary>
    internal async Task<IEnumerable<TransactionListing>> ListAtAsync(int broker, TransactionFilter filter, CancellationToken cancellation)
    {
        ListTransactionsResponse response = await requests.BrokerAsync(
            "transactions",
            broker,
            ApiKey.ListTransactions,
            version => Request(filter, version),
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        if (response.UnknownStateFilters.Count > 0)
            throw new KafkaException(
                ErrorCode.InvalidRequest,
                $"transactions have no state '{string.Join("', '", response.UnknownStateFilters)}'"
            );
        return response.TransactionStates.Select(each => new TransactionListing(
            each.TransactionalId,
            each.TransactionState,
            each.ProducerId,
            broker
        ));
    }

    private static Regex Compile(string pattern)
    {
        try
        {
            // First alone, because the message of the exception shows the pattern.
            _ = new Regex(pattern, RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
            return new Regex($@"\A(?:{pattern})\z", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new KafkaException(ErrorCode.InvalidRegularExpression, $"'{pattern}' is no regular expression: {e.Message}", e);
        }
    }

    private static ListTransactionsRequest Request(TransactionFilter filter, short version)
    {
        if (filter.OlderThan is not null && version < FirstListByAge)
            throw new UnsupportedApiException(ApiKey.ListTransactions, "the broker cannot select transactions by their age");
        var request = new ListTransactionsRequest
        {
            DurationFilter = filter.OlderThan is { } age ? (long)age.TotalMilliseconds : -1,
            TransactionalIdPattern = version >= FirstListByPattern ? filter.Pattern : null,
        };
        foreach (string state in filter.States)
            request.StateFilters.Add(state);
        foreach (long producer in filter.ProducerIds)
            request.ProducerIdFilters.Add(producer);
        return request;
    }

    // The partitions in which coordinators will still write the markers of producers.
    private async Task<Dictionary<long, IReadOnlyList<TopicPartition>>> KnownPartitionsAsync(
        long[] producers,
        CancellationToken cancellation
    )
    {
        Dictionary<long, IReadOnlyList<TopicPartition>> known = [];
        foreach (TransactionListing each in await ListAsync(new TransactionFilter { ProducerIds = producers }, cancellation))
        {
            try
            {
                known[each.ProducerId] = (await DescribeAsync(each.Id, cancellation)).Partitions;
            }
            catch (KafkaException e) when (e.Code == ErrorCode.TransactionalIdNotFound)
            {
                // It has expired since.
            }
        }

        return known;
    }
}

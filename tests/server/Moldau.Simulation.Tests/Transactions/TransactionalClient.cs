using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Transactions;

/// <summary>
/// Writes transactions with plain requests, in one of Kafka's two protocols: commits, aborts, gives up in the middle, and goes on with a
/// new producer of the same transactional id. Now and then it is so slow that the coordinator ends its transaction. Whatever the network
/// does, it repeats a request until it has an answer.
/// </summary>
internal sealed class TransactionalClient(
    SimulatedProcess process,
    SimulatedCluster cluster,
    TransactionLedger ledger,
    string topic,
    int partitions,
    bool hasOwnEpochs
)
{
    private static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(8);

    private readonly ClusterRoutes routes = new(process, cluster);
    private readonly Dictionary<string, WireConnection> connections = [];
    private readonly Dictionary<int, int> sequences = [];
    private readonly HashSet<((long Id, short Epoch) Producer, int Partition)> begunWithOneRecord = [];
    private (long Id, short Epoch)? session,
        former;
    private (string Id, int Epoch) member = ("", -1);

    /// <summary>Gets the transactional id. Two clients with the same one fence each other.</summary>
    public string TransactionalId { get; init; } = process.Host.Name;

    /// <summary>Gets how long a transaction may take.</summary>
    public int TimeoutMs { get; init; } = 20_000;

    /// <summary>Gets whether the client commits its offsets as the member of a consumer group (KIP-848).</summary>
    public bool IsMember { get; init; }

    /// <summary>Gets after how many of 1000 batches the client does nothing for seconds.</summary>
    public int StallPermille { get; init; } = 20;

    private string Name => process.Host.Name;

    private SeededRandom Random => process.Random;

    public static string GroupOf(string client) => $"offsets-of-{client}";

    public async Task RunAsync(int transactions)
    {
        for (int i = 1; i <= transactions; i++)
        {
            ProducedTransaction transaction = ledger.Begin(Name, i);
            try
            {
                if (session is null)
                    await BeginSessionAsync();
                await WriteAsync(transaction);
                await EndAsync(transaction, commits: Random.Chance(700));
            }
            catch (EndedTransactionException)
            {
                (former, session) = (session ?? former, null);
            }

            await PauseAsync();
        }
    }

    private async Task BeginSessionAsync()
    {
        sequences.Clear();
        InitProducerIdResponse given = await AskAsync<InitProducerIdResponse>(
            () => routes.CoordinatorOfTransactionAsync(TransactionalId),
            new InitProducerIdRequest { TransactionalId = TransactionalId, TransactionTimeoutMs = TimeoutMs },
            4,
            static answer => (ErrorCode)answer.ErrorCode
        );
        session = (given.ProducerId, given.ProducerEpoch);
    }

    private async Task WriteAsync(ProducedTransaction transaction)
    {
        for (int i = Random.Below(5); i >= 0; i--)
        {
            int partition = Random.Below(partitions);
            if (!hasOwnEpochs)
                await AddAsync(partition);
            await ProduceAsync(transaction, partition, session!.Value);
            if (Random.Chance(50))
                throw new EndedTransactionException("the client gives up");
            if (former is { } fenced && Random.Chance(50))
                await ProduceAsFormerAsync(transaction.Number, partition, fenced);
            if (Random.Chance(300))
                await PauseAsync();
            if (Random.Chance(StallPermille))
                await process.Scheduler.Delay(Random.Between(TimeSpan.Zero, LongestStall));
        }

        if (!Random.Chance(600))
            return;
        if (IsMember)
            await BeatAsync();
        await CommitOffsetAsync(transaction.Number);
        transaction.HasOffset = true;
    }

    private Task AddAsync(int partition)
    {
        var request = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = TransactionalId,
            V3AndBelowProducerId = session!.Value.Id,
            V3AndBelowProducerEpoch = session.Value.Epoch,
        };
        AddPartitionsToTxnRequest.AddPartitionsToTxnTopic added = request.V3AndBelowTopics.Add();
        added.Name = topic;
        added.Partitions.Add(partition);
        return AskAsync<AddPartitionsToTxnResponse>(
            () => routes.CoordinatorOfTransactionAsync(TransactionalId),
            request,
            3,
            static answer => (ErrorCode)answer.ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode
        );
    }

    private async Task ProduceAsync(ProducedTransaction transaction, int partition, (long Id, short Epoch) producer)
    {
        string[] values = [.. Enumerable.Range(0, 1 + Random.Below(3)).Select(_ => transaction.Add(partition))];
        int sequence = sequences.GetValueOrDefault(partition);
        sequences[partition] = sequence + values.Length;
        if (sequence == 0 && values.Length == 1)
            begunWithOneRecord.Add((producer, partition));
        await SendAsync(values, partition, producer, sequence);
    }

    // Nothing that a replaced producer writes may become visible.
    private async Task ProduceAsFormerAsync(int number, int partition, (long Id, short Epoch) producer)
    {
        ProducedTransaction late = ledger.Begin($"{Name}-former", number);
        try
        {
            await SendAsync([late.Add(partition)], partition, producer, 0);
        }
        catch (EndedTransactionException)
        {
            return;
        }

        // A partition that has not seen the new epoch takes the batch for a repetition of the first one, and appends nothing.
        if (!begunWithOneRecord.Contains((producer, partition)))
            throw new BrokenPromiseException($"{Name} writes {late} with epoch {producer.Epoch}, which was replaced");
    }

    private Task SendAsync(string[] values, int partition, (long Id, short Epoch) producer, int sequence)
    {
        var options = new RecordBatchOptions
        {
            ProducerId = new ProducerId(producer.Id),
            ProducerEpoch = producer.Epoch,
            BaseSequence = sequence,
            IsTransactional = true,
        };
        long nowMs = process.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var at = new Partition(topic, partition);
        ProduceRequest request = Requests.Produce(at, Requests.Batch(values, 10, nowMs, options));
        request.TransactionalId = TransactionalId;
        return AskAsync<ProduceResponse>(
            () => routes.LeaderOfAsync(at),
            request,
            hasOwnEpochs ? (short)12 : (short)11,
            static answer => (ErrorCode)answer.Responses[0].PartitionResponses[0].ErrorCode
        );
    }

    // One heartbeat before each commit is enough to stay in the group.
    private async Task BeatAsync()
    {
        try
        {
            bool joins = member.Epoch < 1;
            if (joins)
                member = ($"{Name}-{Random.Next():x}", 0);
            ConsumerGroupHeartbeatResponse response = await AskAsync<ConsumerGroupHeartbeatResponse>(
                () => routes.CoordinatorOfAsync(GroupOf(Name)),
                new ConsumerGroupHeartbeatRequest
                {
                    GroupId = GroupOf(Name),
                    MemberId = member.Id,
                    MemberEpoch = member.Epoch,
                    RebalanceTimeoutMs = joins ? TimeoutMs : -1,
                    SubscribedTopicNames = joins ? [topic] : null,
                    TopicPartitions = joins ? [] : null,
                },
                0,
                static answer => (ErrorCode)answer.ErrorCode
            );
            member.Epoch = response.MemberEpoch;
        }
        catch (EndedTransactionException)
        {
            // The session has ended.
            member.Epoch = -1;
            throw;
        }
    }

    private async Task CommitOffsetAsync(long offset)
    {
        (long id, short epoch) = session!.Value;
        if (!hasOwnEpochs)
            await AskAsync<AddOffsetsToTxnResponse>(
                () => routes.CoordinatorOfTransactionAsync(TransactionalId),
                new AddOffsetsToTxnRequest
                {
                    TransactionalId = TransactionalId,
                    ProducerId = id,
                    ProducerEpoch = epoch,
                    GroupId = GroupOf(Name),
                },
                3,
                static answer => (ErrorCode)answer.ErrorCode
            );
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = TransactionalId,
            GroupId = GroupOf(Name),
            ProducerId = id,
            ProducerEpoch = epoch,
            MemberId = member.Id,
            GenerationIdOrMemberEpoch = member.Epoch,
        };
        TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic committed = request.Topics.Add();
        committed.Name = topic;
        TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition partition = committed.Partitions.Add();
        (partition.PartitionIndex, partition.CommittedOffset, partition.CommittedMetadata) = (0, offset, "");
        await AskAsync<TxnOffsetCommitResponse>(
            () => routes.CoordinatorOfAsync(GroupOf(Name)),
            request,
            hasOwnEpochs ? (short)5 : (short)4,
            static answer => (ErrorCode)answer.Topics[0].Partitions[0].ErrorCode
        );
    }

    private async Task EndAsync(ProducedTransaction transaction, bool commits)
    {
        if (commits)
            transaction.Outcome = Outcome.Unknown;
        bool givesUp = Random.Chance(100);
        (long id, short epoch) = session!.Value;
        EndTxnResponse ended = await AskAsync<EndTxnResponse>(
            () => routes.CoordinatorOfTransactionAsync(TransactionalId),
            new EndTxnRequest
            {
                TransactionalId = TransactionalId,
                ProducerId = id,
                ProducerEpoch = epoch,
                Committed = commits,
            },
            hasOwnEpochs ? (short)5 : (short)4,
            static answer => (ErrorCode)answer.ErrorCode,
            attempts: givesUp ? 1 : int.MaxValue
        );
        if (commits)
            transaction.Outcome = Outcome.Committed;
        if (!hasOwnEpochs)
            return;
        session = (ended.ProducerId, ended.ProducerEpoch);
        sequences.Clear();
    }

    private async Task<TResponse> AskAsync<TResponse>(
        Func<Task<string>> route,
        IRequest<TResponse> request,
        short version,
        Func<TResponse, ErrorCode> errorOf,
        int attempts = int.MaxValue
    )
        where TResponse : IResponse, new()
    {
        string? node = null;
        for (int i = 0; i < attempts; i++)
        {
            try
            {
                node = await route();
                TResponse response = await (await ConnectAsync(node)).AskAsync(request, version);
                ErrorCode error = errorOf(response);
                process.Note($"is told {error.KafkaName()} for {request.Key}");
                if (error == ErrorCode.None)
                    return response;
                if (!Requests.IsTransient(error) && error != ErrorCode.ConcurrentTransactions)
                    throw new EndedTransactionException(error.KafkaName());
            }
            catch (IOException)
            {
                if (node is not null && connections.Remove(node, out WireConnection? broken))
                    await broken.DisposeAsync();
            }

            await PauseAsync();
        }

        throw new EndedTransactionException("no answer");
    }

    private async Task<WireConnection> ConnectAsync(string node)
    {
        if (!connections.TryGetValue(node, out WireConnection? connection))
            connections[node] = connection = await WireConnection.OpenAsync(process, node, SimulatedNode.Port);
        return connection;
    }

    private Task PauseAsync() => process.Scheduler.Delay(Random.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(300)));

    /// <summary>The producer cannot go on with its transaction.</summary>
    private sealed class EndedTransactionException(string reason) : Exception(reason);
}

using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Transactions;

/// <summary>
/// Sends the requests of a transactional producer to the coordinators of its transactional id and of groups. Retries them after temporary
/// errors, for up to <see cref="ClientOptions.OperationTimeout"/>.
/// </summary>
internal sealed class TransactionRequests(Cluster cluster, ProducerOptions options)
{
    private const short FirstInitOfKnownProducer = 3,
        LastAddPartitionsOfClients = 3,
        FirstEndWithOwnEpochs = 5,
        FirstOffsetsWithOwnEpochs = 5;

    private readonly string id = options.TransactionalId!;
    private readonly int owner = cluster.NextOwner();

    private CoordinatorKey Coordinator => CoordinatorKey.Transaction(id);

    /// <summary>
    /// Obtains the epoch for the next transaction (InitProducerId). Fences earlier producers with the same transactional id, and aborts an
    /// open transaction.
    /// </summary>
    /// <param name="former">The id and epoch of this producer, which is fenced if another one has replaced it since;
    /// <see cref="ProducerIdentity.None"/> for a new producer.</param>
    /// <param name="cancellation">Stops the attempts.</param>
    /// <exception cref="ProducerFencedException">Another producer has replaced this one.</exception>
    public async Task<TransactionSession> InitAsync(ProducerIdentity former, CancellationToken cancellation)
    {
        bool hasOwnEpochs = false;
        InitProducerIdResponse response = await SendAsync(
            Coordinator,
            ApiKey.InitProducerId,
            former == ProducerIdentity.None ? (short)0 : FirstInitOfKnownProducer,
            short.MaxValue,
            connection =>
            {
                hasOwnEpochs = TransactionSession.SupportsOwnEpochs(connection.Versions);
                return new InitProducerIdRequest
                {
                    TransactionalId = id,
                    TransactionTimeoutMs = (int)options.TransactionTimeout.TotalMilliseconds,
                    ProducerId = former.Id,
                    ProducerEpoch = former.Epoch,
                };
            },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return new TransactionSession(new ProducerIdentity(response.ProducerId, response.ProducerEpoch), hasOwnEpochs);
    }

    /// <summary>Adds partitions to the transaction (AddPartitionsToTxn).</summary>
    public async Task AddPartitionsAsync(
        TransactionSession session,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellation
    )
    {
        var request = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = id,
            V3AndBelowProducerId = session.Identity.Id,
            V3AndBelowProducerEpoch = session.Identity.Epoch,
        };
        foreach (IGrouping<string, TopicPartition> group in partitions.GroupBy(static partition => partition.Topic))
        {
            AddPartitionsToTxnRequest.AddPartitionsToTxnTopic topic = request.V3AndBelowTopics.Add();
            topic.Name = group.Key;
            foreach (TopicPartition partition in group)
                topic.Partitions.Add(partition.Partition);
        }

        await SendAsync(
            Coordinator,
            ApiKey.AddPartitionsToTxn,
            0,
            LastAddPartitionsOfClients,
            _ => request,
            static response =>
                FirstError(
                    response
                        .ResultsByTopicV3AndBelow.SelectMany(static topic => topic.ResultsByPartition)
                        .Select(static partition => partition.PartitionErrorCode)
                ),
            cancellation
        );
    }

    /// <summary>Commits offsets of a group with the transaction (AddOffsetsToTxn, TxnOffsetCommit).</summary>
    public async Task CommitOffsetsAsync(
        TransactionSession session,
        CommittingMember member,
        IReadOnlyCollection<CommittedOffset> offsets,
        CancellationToken cancellation
    )
    {
        if (!session.HasOwnEpochs)
            await SendAsync(
                Coordinator,
                ApiKey.AddOffsetsToTxn,
                0,
                short.MaxValue,
                _ => new AddOffsetsToTxnRequest
                {
                    TransactionalId = id,
                    ProducerId = session.Identity.Id,
                    ProducerEpoch = session.Identity.Epoch,
                    GroupId = member.Group,
                },
                static response => (ErrorCode)response.ErrorCode,
                cancellation
            );
        await SendAsync(
            CoordinatorKey.Group(member.Group),
            ApiKey.TxnOffsetCommit,
            session.HasOwnEpochs ? FirstOffsetsWithOwnEpochs : (short)0,
            // The next version has topic ids instead of names.
            session.HasOwnEpochs
                ? FirstOffsetsWithOwnEpochs
                : (short)(FirstOffsetsWithOwnEpochs - 1),
            _ => OffsetsRequest(session, member, offsets),
            static response =>
                FirstError(response.Topics.SelectMany(static topic => topic.Partitions).Select(static partition => partition.ErrorCode)),
            cancellation
        );
    }

    /// <summary>Commits or aborts the transaction (EndTxn).</summary>
    /// <param name="session">The id and epoch of the transaction.</param>
    /// <param name="commits">Whether to commit it.</param>
    /// <param name="sending">Called before each attempt.</param>
    /// <param name="cancellation">Stops the attempts. The coordinator may still carry out the last one.</param>
    /// <returns>The id and epoch of the next transaction, and the protocol that the cluster supports by now.</returns>
    /// <exception cref="ProducerFencedException">Another producer has replaced this one.</exception>
    public async Task<TransactionSession> EndAsync(TransactionSession session, bool commits, Action sending, CancellationToken cancellation)
    {
        bool hasOwnEpochs = false;
        EndTxnResponse response = await SendAsync(
            Coordinator,
            ApiKey.EndTxn,
            session.HasOwnEpochs ? FirstEndWithOwnEpochs : (short)0,
            session.HasOwnEpochs ? short.MaxValue : (short)(FirstEndWithOwnEpochs - 1),
            connection =>
            {
                hasOwnEpochs = TransactionSession.SupportsOwnEpochs(connection.Versions);
                sending();
                return new EndTxnRequest
                {
                    TransactionalId = id,
                    ProducerId = session.Identity.Id,
                    ProducerEpoch = session.Identity.Epoch,
                    Committed = commits,
                };
            },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return new TransactionSession(
            response.ProducerId >= 0 ? new ProducerIdentity(response.ProducerId, response.ProducerEpoch) : session.Identity,
            hasOwnEpochs
        );
    }

    /// <summary>Closes the connections.</summary>
    public Task CloseAsync() => cluster.Links.CloseAsync(owner);

    private TxnOffsetCommitRequest OffsetsRequest(
        TransactionSession session,
        CommittingMember member,
        IReadOnlyCollection<CommittedOffset> offsets
    )
    {
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = id,
            GroupId = member.Group,
            ProducerId = session.Identity.Id,
            ProducerEpoch = session.Identity.Epoch,
            GenerationIdOrMemberEpoch = member.Generation.Id,
            MemberId = member.Generation.MemberId,
            GroupInstanceId = member.Generation.Id >= 0 ? member.InstanceId : null,
        };
        foreach (IGrouping<string, CommittedOffset> group in offsets.GroupBy(static each => each.Partition.Topic))
        {
            TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic topic = request.Topics.Add();
            topic.Name = group.Key;
            foreach (CommittedOffset offset in group)
            {
                TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition partition = topic.Partitions.Add();
                partition.PartitionIndex = offset.Partition.Partition;
                partition.CommittedOffset = offset.Offset;
                partition.CommittedLeaderEpoch = offset.LeaderEpoch;
                partition.CommittedMetadata = offset.Metadata ?? "";
            }
        }

        return request;
    }

    private Task<TResponse> SendAsync<TResponse>(
        CoordinatorKey coordinator,
        ApiKey api,
        short lowest,
        short highest,
        Func<KafkaConnection, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() =>
        cluster.Retries.RunAsync(
            $"{api} of transactional id '{id}'",
            cluster.Options.OperationTimeout,
            async token =>
            {
                try
                {
                    return await SendOnceAsync(coordinator, api, lowest, highest, make, error, token);
                }
                catch (KafkaException e)
                {
                    cluster.Coordinators.HandleError(coordinator, e.Code);
                    throw;
                }
            },
            cancellation
        );

    private async Task<TResponse> SendOnceAsync<TResponse>(
        CoordinatorKey coordinator,
        ApiKey api,
        short lowest,
        short highest,
        Func<KafkaConnection, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new()
    {
        for (int attempt = 1; ; attempt++)
        {
            KafkaConnection connection = await cluster.Coordinators.ConnectAsync(coordinator, LinkPurpose.General, owner, cancellation);
            short version = connection.VersionOf(api, lowest, highest);
            TResponse response = await connection.SendAsync(make(connection), version: version, cancellation: cancellation);
            ErrorCode code = error(response);
            if (code == ErrorCode.None)
                return response;
            // The markers of the previous transaction are still being written. Apache Kafka does not wait for them.
            if (code == ErrorCode.ConcurrentTransactions && attempt < Limits.ConcurrentTransactionAttempts)
            {
                await cluster.Scheduler.Delay(Limits.ConcurrentTransactionPause, cancellation);
                continue;
            }

            bool isFenced =
                coordinator.Type == CoordinatorType.Transaction && code is (ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch);
            throw isFenced ? new ProducerFencedException(id) : KafkaException.Of(code, $"{coordinator}", api);
        }
    }

    // The error of the others is only that they were not attempted.
    private static ErrorCode FirstError(IEnumerable<short> errors)
    {
        ErrorCode first = ErrorCode.None;
        foreach (short error in errors)
        {
            if (first is ErrorCode.None or ErrorCode.OperationNotAttempted && error != (short)ErrorCode.None)
                first = (ErrorCode)error;
        }

        return first;
    }
}

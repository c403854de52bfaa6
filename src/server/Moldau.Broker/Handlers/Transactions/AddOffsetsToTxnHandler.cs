using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>AddOffsetsToTxn (key 25, v0-4): adds the offsets of a group to a transaction, before TxnOffsetCommit.</summary>
/// <remarks>
/// What is added is the group's partition of <c>__consumer_offsets</c>. v2 PRODUCER_FENCED. Errors: those of AddPartitionsToTxn for a single
/// transaction, and GROUP_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class AddOffsetsToTxnHandler(
    TransactionCoordinator transactions,
    GroupCoordinator groups,
    CoordinatorTopicCreation topics,
    StalledOffsets stalled
) : ApiHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(ApiKey.AddOffsetsToTxn, 0, 4)
{
    private const short FencedSince = 2;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        AddOffsetsToTxnRequest request = context.Request;
        ErrorCode error = context.Check(ResourceType.TransactionalId, request.TransactionalId);
        if (error == ErrorCode.None)
            error = context.Check(ResourceType.Group, request.GroupId);
        if (error == ErrorCode.None && request.TransactionalId.Length == 0)
            error = ErrorCode.InvalidRequest;
        // Java producers look for the coordinator of the group only after this. Before the topic exists, the number of its partitions is
        // not known.
        if (error == ErrorCode.None && !await topics.EnsureAsync(TopicNames.ConsumerOffsets, context.Cancellation))
            error = ErrorCode.CoordinatorNotAvailable;
        if (error == ErrorCode.None)
        {
            var owner = new TransactionOwner(request.TransactionalId, new ProducerId(request.ProducerId), request.ProducerEpoch);
            var offsets = new TopicPartition(TopicNames.ConsumerOffsets, groups.Shards.PartitionOf(request.GroupId));
            error = await transactions.AddAsync(owner, [offsets], clientVersion: 0);
            if (error == ErrorCode.None)
                stalled.Expect(context.Connection, owner, transactions.Shards.PartitionOf(owner.TransactionalId), offsets.Partition);
        }

        context.Response.ErrorCode = (short)TransactionErrors.For(error, context.Version >= FencedSince);
    }
}

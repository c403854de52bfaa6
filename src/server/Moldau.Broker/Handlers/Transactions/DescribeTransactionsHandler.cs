using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>DescribeTransactions (key 65, v0): returns the producer, state and partitions of transactional ids (KIP-664).</summary>
/// <remarks>
/// Topics that the client may not describe are left out. Errors by id: TRANSACTIONAL_ID_NOT_FOUND, INVALID_REQUEST (an empty id),
/// NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, TRANSACTIONAL_ID_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class DescribeTransactionsHandler(TransactionCoordinator transactions)
    : ApiHandler<DescribeTransactionsRequest, DescribeTransactionsResponse>(ApiKey.DescribeTransactions, 0, 0)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        ILookup<ErrorCode, string> asked = context.Request.TransactionalIds.ToLookup(id => context.Check(ResourceType.TransactionalId, id));
        context.Response.TransactionStates.AddRange(Refusals(asked, Failed));

        DescribeTransactionsResponse.TransactionStateEntry[] states = await transactions.Shards.ExecuteForEachAsync(
            [.. asked[ErrorCode.None]],
            ids => (shard, now, token) => shard.DescribeTransactions(now, ids, token),
            Failed
        );
        Access access = context.Access with { IsQuiet = true };
        foreach (DescribeTransactionsResponse.TransactionStateEntry state in states)
        {
            state.Topics = [.. state.Topics.Where(topic => access.Check(Key, ResourceType.Topic, topic.Topic) == ErrorCode.None)];
            context.Response.TransactionStates.Add(state);
        }
    }

    private static DescribeTransactionsResponse.TransactionStateEntry Failed(string transactionalId, ErrorCode error) =>
        new() { TransactionalId = transactionalId, ErrorCode = (short)error };
}

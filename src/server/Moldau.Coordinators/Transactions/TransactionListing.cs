using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Transactions;

/// <summary>Describes transactions for administrators (KIP-664).</summary>
internal sealed class TransactionListing(TransactionTable table, MarkerDelivery markers)
{
    /// <summary>Returns the transactions that match all filters of a request, except that for names.</summary>
    public List<ListTransactionsResponse.TransactionStateEntry> List(ListTransactionsRequest request, long nowMs) =>
        [
            .. table
                .Ordered.Where(FilterOf(request, nowMs))
                .Select(static transaction => new ListTransactionsResponse.TransactionStateEntry
                {
                    TransactionalId = transaction.Id,
                    ProducerId = transaction.Producer,
                    TransactionState = transaction.Status.ToString(),
                }),
        ];

    public DescribeTransactionsResponse.TransactionStateEntry Describe(string transactionalId)
    {
        if (transactionalId.Length == 0)
            return Failed(transactionalId, ErrorCode.InvalidRequest);
        if (table.Find(transactionalId) is not { } transaction)
            return Failed(transactionalId, ErrorCode.TransactionalIdNotFound);
        var state = new DescribeTransactionsResponse.TransactionStateEntry
        {
            TransactionalId = transactionalId,
            TransactionState = transaction.Status.ToString(),
            TransactionTimeoutMs = transaction.TimeoutMs,
            TransactionStartTimeMs = transaction.StartMs,
            ProducerId = transaction.Producer,
            ProducerEpoch = transaction.Epoch,
        };
        // While markers are written, the partitions that still lack theirs: the one that holds up the transaction is among them.
        foreach (IGrouping<string, TopicPartition> topic in Transaction.ByTopic(markers.Unwritten(transaction)))
        {
            DescribeTransactionsResponse.TopicData entry = state.Topics.Add();
            entry.Topic = topic.Key;
            foreach (int partition in topic.Select(static partition => partition.Partition).Order())
                entry.Partitions.Add(partition);
        }

        return state;
    }

    public static DescribeTransactionsResponse.TransactionStateEntry Failed(string transactionalId, ErrorCode error) =>
        new() { TransactionalId = transactionalId, ErrorCode = (short)error };

    // Numbers are no names, although the type would accept them.
    public static IEnumerable<string> UnknownStates(IEnumerable<string> filters) => filters.Except(Enum.GetNames<TransactionStatus>());

    private static Func<Transaction, bool> FilterOf(ListTransactionsRequest request, long nowMs)
    {
        HashSet<long> producers = [.. request.ProducerIdFilters];
        HashSet<string> states = [.. request.StateFilters];
        return transaction =>
            (producers.Count == 0 || producers.Contains(transaction.Producer))
            && (states.Count == 0 || states.Contains(transaction.Status.ToString()))
            && (request.DurationFilter < 0 || nowMs - transaction.StartMs > request.DurationFilter);
    }
}

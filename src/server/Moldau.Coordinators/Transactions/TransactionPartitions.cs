using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Transactions;

/// <summary>Adds partitions to transactions, and tells their leaders whether a transaction has them (AddPartitionsToTxn, AddOffsetsToTxn).</summary>
internal sealed class TransactionPartitions(TransactionTable table, IShardContext context)
{
    /// <summary>Adds partitions, with which the transaction may begin. Answered with an <see cref="ErrorCode"/> for all of them.</summary>
    public void Add(
        in TransactionOwner owner,
        IReadOnlyCollection<TopicPartition> added,
        short clientVersion,
        ReplyToken token,
        CoordinatorResult result
    )
    {
        // Before the producer is checked: it has the id and epoch of its next transaction already when it is told that the last one was
        // decided, and the id changes only when the markers are written.
        Transaction? current = table.Find(owner.TransactionalId);
        ErrorCode error = current is { IsPrepared: true } ? ErrorCode.ConcurrentTransactions : Check(owner, current);
        bool isOngoing = current?.Status == TransactionStatus.Ongoing;
        if (error != ErrorCode.None || (isOngoing && added.All(current!.Partitions.Contains)))
        {
            result.Answer(token, table.IsPending(current) ? table.PendingError : error);
            return;
        }

        Transaction next = current! with
        {
            Status = TransactionStatus.Ongoing,
            Previous = current.Producer,
            Partitions = new HashSet<TopicPartition>(current.Partitions.Concat(added)),
            StartMs = isOngoing ? current.StartMs : result.NowMs,
            UpdatedMs = result.NowMs,
            ClientVersion = clientVersion,
        };
        result.Append(next.ToRecord(context.Cluster.FeatureLevel(TransactionVersions.FeatureName)));
        result.AnswerWhenCommitted(token, ErrorCode.None, static failure => failure);
    }

    /// <summary>
    /// Returns whether a transaction has partitions. Answered at once with a list of errors in their order: TRANSACTION_ABORTABLE for one
    /// that was not added.
    /// </summary>
    public void Verify(in TransactionOwner owner, IReadOnlyList<TopicPartition> partitions, ReplyToken token, CoordinatorResult result)
    {
        Transaction? current = table.Find(owner.TransactionalId);
        ErrorCode error = Check(owner, current);
        IReadOnlySet<TopicPartition>? known = error == ErrorCode.None ? current!.Partitions : null;
        ErrorCode otherwise = error == ErrorCode.None ? ErrorCode.TransactionAbortable : error;
        if (table.IsPending(current))
            (known, otherwise) = (error == ErrorCode.None ? current!.SettledPartitions : null, table.PendingError);
        result.Answer(token, partitions.Select(partition => known?.Contains(partition) == true ? ErrorCode.None : otherwise).ToList());
    }

    private static ErrorCode Check(in TransactionOwner owner, Transaction? current)
    {
        if (current is null || current.Producer != owner.Producer)
            return ErrorCode.InvalidProducerIdMapping;
        if (current.Epoch != owner.Epoch)
            return ErrorCode.ProducerFenced;
        return current.IsPrepared ? ErrorCode.ConcurrentTransactions : ErrorCode.None;
    }
}

/// <summary>Represents who a request says that it comes from.</summary>
public readonly record struct TransactionOwner(string TransactionalId, ProducerId Producer, short Epoch);

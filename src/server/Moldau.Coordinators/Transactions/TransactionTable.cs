using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Transactions;

/// <summary>Represents the durable state of a shard: the transactional ids of its partition. Only replayed records change it.</summary>
internal sealed class TransactionTable
{
    private readonly UndoLog undo;
    private readonly IShardContext context;
    private readonly ReplayedDictionary<string, Transaction> transactions;
    private readonly LinkedList<(long Offset, string Id)> decided = new();

    // Kafka's records do not have the epoch before the last one. After a reload a producer that repeats its InitProducerId is refused.
    private readonly Dictionary<string, (ProducerId Producer, short Epoch, short Former)> formerEpochs = new(StringComparer.Ordinal);
    private long lastOffset = -1;

    public TransactionTable(UndoLog undo, IShardContext context)
    {
        this.undo = undo;
        this.context = context;
        transactions = new ReplayedDictionary<string, Transaction>(undo, StringComparer.Ordinal, static (id, transaction) =>
            StateSizes.Entry + StateSizes.Of(id) + (long)StateSizes.Element * transaction.Partitions.Count
        );
    }

    /// <summary>Gets the transactional ids in no particular order.</summary>
    public IEnumerable<Transaction> All => transactions.Entries.Values;

    /// <summary>Gets the transactional ids in ordinal order.</summary>
    public IEnumerable<Transaction> Ordered =>
        transactions.Entries.OrderBy(static entry => entry.Key, StringComparer.Ordinal).Select(static entry => entry.Value);

    /// <summary>Gets an estimate of the memory that the transactional ids take.</summary>
    public long Bytes => transactions.Bytes;

    public Transaction? Find(string id) => transactions.Entries.GetValueOrDefault(id);

    /// <summary>Gets or sets the offset below which the records are committed.</summary>
    public long Committed { get; set; }

    /// <summary>Gets the offset after the loaded records. A former coordinator may have written markers for any of them.</summary>
    public long LoadedEnd { get; private set; }

    /// <summary>
    /// Gets the error for a request that depends on a record which is not committed. The request is repeated
    /// (<see cref="TransactionWaits"/>): a fatal error could follow from a record that is lost.
    /// </summary>
    public ErrorCode PendingError => context.HasEnoughReplicas ? ErrorCode.ConcurrentTransactions : ErrorCode.CoordinatorNotAvailable;

    /// <summary>Returns whether there is a state whose record is not committed.</summary>
    public bool IsPending(Transaction? transaction) => transaction?.Offset >= Committed;

    /// <summary>
    /// Fences the producers so far: the records that were given up may have replaced them, and have handed out any later epoch.
    /// </summary>
    public void ReplayGap()
    {
        foreach (Transaction each in All.ToArray())
            transactions.Set(each.Id, each.IsPrepared ? each with { PrecedesGap = true } : each with { Epoch = Transaction.FencingEpoch });
    }

    public void Replay(long offset, CoordinatorRecord record)
    {
        lastOffset = offset;
        string id = ((TransactionLogKey)record.Key).TransactionalId;
        if (record.Value is not TransactionLogValue value)
        {
            transactions.Remove(id);
            formerEpochs.Remove(id);
            return;
        }

        Transaction transaction = Transaction.From(id, value) with { Offset = offset };
        if (transaction.Status == TransactionStatus.Ongoing && Find(id) is { Status: TransactionStatus.Ongoing } open)
            transaction = transaction with { SettledPartitions = IsPending(open) ? open.SettledPartitions : open.Partitions };
        // The former epoch follows from the earlier record, which this one replaces. It is still needed if the next transaction ends in the
        // older protocol, because that does not raise the epoch.
        if (Find(id) is { HasOwnEpochs: true, IsIdle: true } earlier)
            formerEpochs[id] = (earlier.Producer, earlier.Epoch, FormerEpochOf(earlier));
        transactions.Set(id, transaction);
        if (!undo.IsRecording || !transaction.IsPrepared)
            return;
        decided.AddLast((offset, id));
        undo.Add(decided.RemoveLast);
    }

    /// <summary>
    /// Called after the load: the former coordinator has left transactions without markers. Their records count as committed with the last
    /// one of the log.
    /// </summary>
    public void Loaded()
    {
        LoadedEnd = lastOffset + 1;
        foreach (Transaction transaction in Ordered)
        {
            if (transaction.IsPrepared)
                decided.AddLast((lastOffset, transaction.Id));
        }
    }

    /// <summary>Takes the next transaction that was decided below an offset; null if there is none.</summary>
    public Transaction? TakeDecided(long committed)
    {
        while (decided.First is { } first && first.Value.Offset < committed)
        {
            decided.RemoveFirst();
            if (Find(first.Value.Id) is { IsPrepared: true } transaction)
                return transaction;
        }

        return null;
    }

    /// <summary>Remembers the epoch of a producer before the one that it has got, unless the record of that was not written.</summary>
    public void Remember(Transaction next, short former)
    {
        if (Find(next.Id) is { } current && (current.Producer, current.Epoch) == (next.Producer, next.Epoch))
            formerEpochs[next.Id] = (next.Producer, next.Epoch, former);
    }

    /// <summary>
    /// Returns the epoch that a producer had before its current one; -1 if another producer had it, or if it is unknown. A producer that has
    /// missed an answer still uses it.
    /// </summary>
    public short FormerEpochOf(Transaction transaction)
    {
        if (
            formerEpochs.TryGetValue(transaction.Id, out var known)
            && (known.Producer, known.Epoch) == (transaction.Producer, transaction.Epoch)
        )
            return known.Former;
        bool isAfterTransaction = transaction.HasOwnEpochs && transaction.IsIdle && transaction.Status != TransactionStatus.Empty;
        return isAfterTransaction && transaction.Epoch != Transaction.FencingEpoch ? transaction.EpochBeforeEnd : (short)-1;
    }
}

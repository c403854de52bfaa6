using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;
using Moldau.Storage.Producers;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Tracks transactions while a log is read from its beginning: which batches belong to aborted transactions, and which markers end a
/// transaction without remaining records. Reports the entries that stay in the transaction index. Batches are passed once, in the order of
/// the log.
/// </summary>
internal sealed class CleanedTransactions
{
    private readonly PriorityQueue<AbortedTransaction, long> ahead = new();
    private readonly Dictionary<long, Ongoing> aborted = [];
    private readonly HashSet<long> committed = [];

    /// <summary>Gets or sets the action that receives aborted transactions that still have records: they stay in the index.</summary>
    public Action<AbortedTransaction>? Kept { get; set; }

    /// <summary>Adds the aborted transactions of the segments that are read next. Known ones are ignored.</summary>
    public void AddAborted(List<AbortedTransaction> transactions)
    {
        foreach (AbortedTransaction transaction in transactions)
            ahead.Enqueue(transaction, transaction.FirstOffset);
    }

    /// <summary>Processes a batch of records. Returns whether it belongs to an aborted transaction.</summary>
    public bool IsAborted(in RecordBatchHeader batch)
    {
        StartTransactionsUpTo(batch.LastOffset);
        if (!batch.IsTransactional)
            return false;
        if (aborted.TryGetValue(batch.ProducerId, out Ongoing? transaction))
        {
            transaction.HasBatches = true;
            return true;
        }

        committed.Add(batch.ProducerId);
        return false;
    }

    /// <summary>
    /// Processes a control batch. Returns whether nothing depends on it: its transaction has no batches left, or it is empty already.
    /// </summary>
    /// <exception cref="RecordFormatException">The marker and the transaction index contradict each other.</exception>
    public bool IsObsoleteMarker(in RecordBatchHeader header, ReadOnlyMemory<byte> batch)
    {
        StartTransactionsUpTo(header.LastOffset);
        if (header.Count == 0)
            return true;
        if (!header.HasProducerId || TransactionMarker.Read(batch) is not { } marker)
            return false;
        if (marker.Commit)
            return !committed.Remove(header.ProducerId);
        if (!aborted.Remove(header.ProducerId, out Ongoing? transaction))
            return true;
        long indexed = transaction.Entry.LastOffset,
            offset = header.LastOffset;
        // With a damaged entry, committed records of the producer would count as aborted.
        if (indexed != offset)
            throw new RecordFormatException(
                RecordFormatError.Record,
                $"the transaction index has offset {indexed} for the abort marker at {offset}"
            );
        if (!transaction.HasBatches)
            return true;
        Kept?.Invoke(transaction.Entry);
        return false;
    }

    private void StartTransactionsUpTo(long offset)
    {
        while (ahead.TryPeek(out AbortedTransaction next, out long first) && first <= offset)
        {
            ahead.Dequeue();
            aborted.TryAdd(next.ProducerId, new Ongoing(next));
        }
    }

    private sealed record Ongoing(AbortedTransaction Entry)
    {
        public bool HasBatches { get; set; }
    }
}

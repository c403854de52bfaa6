using Moldau.Protocol;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Tells which batches of a read belong to aborted transactions. A read may cover far more than a member takes, so the transactions are looked
/// up as the batches come, for twice as many offsets each time.
/// </summary>
/// <param name="find">Returns the aborted transactions between an offset and one after it, ordered by their markers; null if it cannot.</param>
/// <param name="offsets">The number of offsets for the first lookup.</param>
internal sealed class AbortedBatches(Func<long, long, IReadOnlyList<AbortedTransaction>?> find, long offsets)
{
    private readonly Dictionary<ProducerId, Queue<AbortedTransaction>> byProducer = [];
    private long knownBefore;

    /// <summary>Returns whether a batch of a transaction was aborted; null if that cannot be looked up. Offsets must ascend.</summary>
    public bool? Contains(ProducerId producer, long offset)
    {
        if (offset >= knownBefore && !LookUp(offset))
            return null;
        if (!byProducer.TryGetValue(producer, out Queue<AbortedTransaction>? aborted))
            return false;
        while (aborted.Count > 0 && aborted.Peek().LastOffset < offset)
            aborted.Dequeue();
        return aborted.Count > 0 && aborted.Peek().FirstOffset <= offset;
    }

    private bool LookUp(long offset)
    {
        if (find(offset, offset + offsets) is not { } found)
            return false;
        knownBefore = offset + offsets;
        offsets *= 2;
        byProducer.Clear();
        foreach (AbortedTransaction transaction in found)
        {
            if (!byProducer.TryGetValue(transaction.ProducerId, out Queue<AbortedTransaction>? aborted))
                byProducer.Add(transaction.ProducerId, aborted = new Queue<AbortedTransaction>());
            aborted.Enqueue(transaction);
        }

        return true;
    }
}

using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Broker.Partitions;

/// <summary>Represents who has written a transactional batch, as its header says before it is validated.</summary>
internal readonly record struct TransactionalBatch(ProducerId Producer, short Epoch, int Sequence)
{
    /// <summary>Reads the first batch of a partition in a Produce request; null if it does not belong to a transaction.</summary>
    public static TransactionalBatch? Read(ReadOnlyMemory<byte> records)
    {
        if (!UnvalidatedBatch.IsTransactional(records.Span))
            return null;
        var header = new RecordBatchHeader(records.Span);
        return new TransactionalBatch(header.ProducerId, header.ProducerEpoch, header.BaseSequence);
    }
}

using Moldau.Protocol.Batches;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Identifies the last batch of each producer: the batch with its last sequence number or, if only a marker is known, a control batch of
/// its epoch. Without these batches, recovery from the log alone would forget the producers.
/// </summary>
internal sealed class LastBatches
{
    private readonly Dictionary<long, (long LastOffset, short Epoch)> producers = [];

    /// <summary>Gets an instance without producers.</summary>
    public static LastBatches None { get; } = new();

    /// <summary>Creates an instance from the current producers of a log.</summary>
    public static LastBatches Of(LogState log)
    {
        var last = new LastBatches();
        lock (log.Gate)
        {
            foreach (ProducerState producer in log.Producers.Ordered())
                last.producers[producer.Id.Value] = (producer.Last?.LastOffset ?? -1, producer.Epoch);
        }

        return last;
    }

    /// <summary>Returns whether a batch is the last one of its producer.</summary>
    public bool Has(in RecordBatchHeader batch)
    {
        if (!batch.HasProducerId || !producers.TryGetValue(batch.ProducerId.Value, out (long LastOffset, short Epoch) last))
            return false;
        return last.LastOffset >= 0 ? batch.LastOffset == last.LastOffset : batch.IsControl && batch.ProducerEpoch == last.Epoch;
    }
}

using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Consuming;

/// <summary>
/// Warns once when a consumer without a stated isolation level fetches records of a transaction. Confluent.Kafka has the other default, so
/// that its users would read aborted records without knowing. Used by the consumer's caller only.
/// </summary>
internal sealed class IsolationWarning(ILogger logger, ConsumerOptions options)
{
    private bool isNeeded = options.StatedIsolation is null;

    /// <summary>Checks the headers of fetched batches.</summary>
    public void Check(TopicPartition partition, ReadOnlySpan<byte> batches)
    {
        while (isNeeded && RecordBatch.Probe(batches, out int size) == BatchScan.Batch)
        {
            RecordBatchHeader header = new(batches[..size]);
            if (!header.IsLegacy && header.IsTransactional && !header.IsControl)
            {
                isNeeded = false;
                logger.IsolationNotStated(partition);
            }

            batches = batches[size..];
        }
    }
}

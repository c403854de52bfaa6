using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>
/// Repeats one idempotent batch long after it has left the disks. A leader that began from the tier knows it from the store only.
/// </summary>
internal sealed class LateRepeater(SimulatedProcess process, ClusterLedger ledger, Partition partition, TieredLedger log)
    : NodeClient(process, ledger)
{
    /// <summary>Repeats while a condition holds, and the batch cannot have been deleted.</summary>
    public async Task RunAsync(Func<bool> goesOn)
    {
        (long id, short epoch) = await InitProducerIdAsync();
        string[] values = [ProducedValue.Of(Name, 0)];
        long timestampMs = NowMs;
        RecordBatchOptions options = new()
        {
            ProducerId = new ProducerId(id),
            ProducerEpoch = epoch,
            BaseSequence = 0,
        };
        byte[] batch = Requests.Batch(values, 0, timestampMs, options);
        long first = await SendAsync(batch);
        Ledger.Of(partition).Acknowledge(first, values);
        while (goesOn())
        {
            await PauseAsync();
            long offset = await SendAsync(batch);
            if (log.MayBeDeleted(first, timestampMs))
                return;
            if (offset != first)
                throw new BrokenPromiseException(
                    $"{partition} has forgotten the producer of offset {first}, and takes its batch again at {offset}"
                );
        }
    }

    private async Task<long> SendAsync(byte[] batch)
    {
        long offset = -1;
        await AttemptAsync(async () =>
        {
            var answer = (await AskAsync(Requests.Produce(partition, batch), Requests.ProduceVersion)).Responses[0].PartitionResponses[0];
            var error = (ErrorCode)answer.ErrorCode;
            if (Requests.IsTransient(error))
                throw new IOException(error.KafkaName());
            offset =
                error == ErrorCode.None
                    ? answer.BaseOffset
                    : throw new BrokenPromiseException($"{partition} refuses {Name}: {error.KafkaName()}");
        });
        return offset;
    }
}

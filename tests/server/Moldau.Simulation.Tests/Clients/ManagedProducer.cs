using System.Text;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Clients;

/// <summary>
/// The managed client's producer, idempotent and pipelined: whatever happens to node and network, each of its records comes to be in the
/// log once, in its order.
/// </summary>
internal sealed class ManagedProducer(SimulatedProcess process, ClusterLedger ledger, string topic)
{
    private readonly SortedDictionary<int, int> next = [];
    private readonly List<Task> settling = [];

    /// <summary>The longest time between two records.</summary>
    public TimeSpan LongestPause { get; init; } = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(int records, int partitions)
    {
        SeededRandom random = process.Random;
        await using KafkaClient client = ManagedClient.On(process, ledger.Servers);
        var options = new ProducerOptions
        {
            DeliveryTimeout = ManagedClient.Patience,
            BlockTimeout = ManagedClient.Patience,
            BatchBytes = random.Pick([1, 200, 16_384]),
        };
        await using var producer = new Producer(client, options);
        for (int i = 0; i < partitions; i++)
            ledger.Of(new Partition(topic, i)).AddIdempotent(process.Host.Name);
        for (int i = 0; i < records; i++)
        {
            int partition = random.Below(partitions);
            int number = next.GetValueOrDefault(partition);
            next[partition] = number + 1;
            string value = ProducedValue.Of(process.Host.Name, number);
            Delivery delivery = await producer.EnqueueAsync(
                new ProducerRecord(topic, Encoding.UTF8.GetBytes(value)) { Partition = partition }
            );
            settling.Add(SettleAsync(delivery, new Partition(topic, partition), value));
            if (random.Chance(400))
                await process.Scheduler.Delay(random.Between(TimeSpan.Zero, LongestPause));
        }

        await Task.WhenAll(settling);
    }

    private async Task SettleAsync(Delivery delivery, Partition partition, string value)
    {
        DeliveryReport report;
        try
        {
            report = await delivery;
        }
        catch (KafkaException refused) when (refused.Code == ErrorCode.OutOfOrderSequenceNumber && ledger.Of(partition).IsTrimmed)
        {
            // Several batches arrived without the producer hearing of it, and were deleted before it repeated them: a node that has started
            // again knows only the last one, as Kafka does. The producer says so to its user, and begins a new sequence with what was under
            // way.
            ledger.Of(partition).RemoveIdempotent(process.Host.Name);
            return;
        }

        // A repeated batch that the node remembers as an older one comes back without its offset.
        if (report.Offset >= 0)
            ledger.Of(partition).Acknowledge(report.Offset, [value]);
    }
}

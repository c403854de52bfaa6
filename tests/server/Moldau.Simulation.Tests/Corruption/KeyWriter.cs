using System.Text;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Writes keys, one record at a time.</summary>
internal sealed class KeyWriter(SimulatedProcess process, SimulatedCluster cluster, CorruptionPlan plan)
{
    private const int WritesMax = 120;

    /// <summary>Gets the writes since <see cref="CorruptionPlan.Passing"/> was last created.</summary>
    public KeyLedger? Life { get; private set; }

    private SeededRandom Random => process.Random;

    /// <summary>Overwrites and deletes the keys of the compacted topic. Some are rarely written, so that old segments keep records.</summary>
    public Task OverwriteAsync(KeyLedger ledger, Func<bool> goesOn) =>
        WriteAsync(
            CorruptionPlan.Table,
            ledger,
            i => i < WritesMax && goesOn(),
            i => ($"key{Random.Below(Random.Pick([3, 30]))}", Random.Chance(200) ? "" : $"write {i}")
        );

    /// <summary>Creates and fills a topic several times under one name. Records of all lives have the same sizes and offsets.</summary>
    public async Task RecreateAsync(int lives)
    {
        for (int life = 1; life <= lives; life++)
        {
            await using KafkaClient client = ManagedClient.On(process, cluster.Servers);
            if (life > 1)
                await TopicKeeper.DeleteAsync(process, client, CorruptionPlan.Passing.Topic);
            // A node that was paused may forward the deletion once more, which names no topic id and takes the new topic too.
            do
            {
                await TopicKeeper.CreateAsync(process, client, plan.Topic(CorruptionPlan.Passing));
                // A node that still has the former topic would acknowledge records for that one.
                while (cluster.FindTrouble() is not null)
                    await process.Scheduler.Delay(TimeSpan.FromMilliseconds(200));
            } while (
                life > 1
                && cluster.Nodes.Any(static node => node.Running!.Context.Metadata.Image.Topics.Find(CorruptionPlan.Passing.Topic) is null)
            );
            int writes = 1 + Random.Below(12);
            Life = new KeyLedger(CorruptionPlan.Passing, keepsTombstones: true);
            await WriteAsync(CorruptionPlan.Passing, Life, i => i < writes, i => ($"key{i}", $"life {life}"));
        }
    }

    private async Task WriteAsync(Partition partition, KeyLedger ledger, Func<int, bool> goesOn, Func<int, (string, string)> draw)
    {
        await using KafkaClient client = ManagedClient.On(process, cluster.Servers);
        var options = new ProducerOptions { DeliveryTimeout = ManagedClient.Patience, BlockTimeout = ManagedClient.Patience };
        await using var producer = new Producer(client, options);
        for (int i = 0; goesOn(i); i++)
        {
            (string key, string text) = draw(i);
            string value = text.Length == 0 ? "" : text.PadRight(100);
            ledger.Send(key, value);
            var record = new ProducerRecord(partition.Topic, value.Length == 0 ? default : Encoding.UTF8.GetBytes(value))
            {
                Partition = partition.Index,
                Key = Encoding.UTF8.GetBytes(key),
            };
            ledger.Acknowledge((await producer.ProduceAsync(record)).Offset);
            await process.Scheduler.Delay(Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(Random.Pick([50, 1000]))));
        }
    }
}

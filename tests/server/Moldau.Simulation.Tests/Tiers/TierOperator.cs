using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>Deletes records, switches copying and tiering off and on, and deletes a tiered topic and creates it again.</summary>
internal sealed class TierOperator(SimulatedProcess process, SimulatedCluster cluster, TierPlan plan)
{
    /// <summary>Gets the value of all records of the topic that comes and goes; null while there is no such topic.</summary>
    public string? Life { get; private set; }

    private SeededRandom Random => process.Random;

    /// <summary>Deletes records and pauses copying. Copying is on in the end.</summary>
    public async Task ChangeAsync(IReadOnlyDictionary<Partition, TieredLedger> logs, int changes)
    {
        await using KafkaClient client = ManagedClient.On(process, cluster.Servers);
        for (int i = 0; i < changes; i++)
        {
            await PauseAsync();
            Partition partition = Random.Pick(plan.Lasting);
            if (Random.Chance(600))
            {
                await TrimAsync(client, partition, logs[partition]);
                continue;
            }

            await AlterAsync(client, partition.Topic, plan.Copying(isOn: false));
            await PauseAsync();
            await AlterAsync(client, partition.Topic, plan.Copying(isOn: true));
        }
    }

    /// <summary>Creates, fills and deletes a topic several times. The last one may stay.</summary>
    public async Task RecreateAsync(int lives)
    {
        for (int life = 1; life <= lives; life++)
        {
            // A client that remembers the old topic learns of the new one in its own time.
            await using KafkaClient client = ManagedClient.On(process, cluster.Servers);
            await TopicKeeper.CreateAsync(process, client, plan.Topic(TierPlan.Passing));
            Life = $"life {life}";
            await FillAsync(client);
            if (Random.Chance(400))
            {
                await SwitchAsync(client, isTiered: false);
                await SwitchAsync(client, isTiered: true);
                await FillAsync(client);
            }

            if (life == lives && Random.Chance(500))
                return;
            await TopicKeeper.DeleteAsync(process, client, TierPlan.Passing);
            Life = null;
        }
    }

    private async Task TrimAsync(KafkaClient client, Partition partition, TieredLedger log)
    {
        long before = Random.Between(0, log.End);
        log.AskTrim(before);
        process.Note($"deletes the records of {partition} before {before}");
        Dictionary<TopicPartition, long> request = new() { [new TopicPartition(partition.Topic, partition.Index)] = before };
        ErrorCode error = (await ManagedClient.AskAsync(process, () => client.Admin.Partitions.DeleteRecordsAsync(request))).Single().Error;
        // The high watermark of a new leader may be below what was read.
        if (error is not (ErrorCode.None or ErrorCode.OffsetOutOfRange) && !Requests.IsTransient(error))
            throw new BrokenPromiseException($"{partition}: the records before {before} are not deleted: {error.KafkaName()}");
    }

    private async Task FillAsync(KafkaClient client)
    {
        var options = new ProducerOptions { DeliveryTimeout = ManagedClient.Patience, BlockTimeout = ManagedClient.Patience };
        await using var producer = new Producer(client, options);
        byte[] value = Encoding.UTF8.GetBytes(Life!.PadRight(200));
        for (int i = 3 + Random.Below(10); i > 0; i--)
            await producer.ProduceAsync(new ProducerRecord(TierPlan.Passing, value) { Partition = 0 });
        await PauseAsync();
    }

    private async Task SwitchAsync(KafkaClient client, bool isTiered)
    {
        ConfigChange[] changes =
        [
            new("remote.storage.enable", ConfigOperation.Set, isTiered ? "true" : "false"),
            new("remote.log.delete.on.disable", ConfigOperation.Set, "true"),
        ];
        await AlterAsync(client, TierPlan.Passing, changes);
        await PauseAsync();
    }

    private Task<bool> AlterAsync(KafkaClient client, string topic, ConfigChange[] changes) => ManagedClient.AskAsync(process, async () =>
        {
            process.Note($"sets {changes[0].Name}={changes[0].Value} for {topic}");
            await client.Admin.Configs.AlterAsync(new ConfigResource(ConfigResourceType.Topic, topic), changes);
            return true;
        });

    private Task PauseAsync() => process.Scheduler.Delay(Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(Random.Pick([1, 8]))));
}

using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Transactions;

/// <summary>Runs scenarios with transactions on a simulated node, with both protocols.</summary>
internal static class TransactionPlay
{
    public const string Topic = "orders";

    /// <summary>Gets whether each transaction has an epoch of its own (<c>transaction.version</c> 2).</summary>
    public static TheoryData<bool> Protocols => [true, false];

    public static void Run(bool ownEpochs, Func<SimulatedCluster, KafkaClient, Task> scenario, ulong seed = 1) =>
        SimulatedCluster.Run(
            async cluster =>
            {
                await using KafkaClient client = cluster.Client();
                if (!ownEpochs)
                    await client.Admin.Features.UpdateAsync([new FeatureUpdate("transaction.version", 1, FeatureMove.SafeDowngrade)]);
                await client.Admin.Topics.CreateAsync([new NewTopic(Topic, 2, 1)]);
                await scenario(cluster, client);
            },
            seed
        );

    public static Producer Producer(KafkaClient client, string id = "tests") => new(client, new ProducerOptions { TransactionalId = id });

    public static ProducerRecord Record(string value, int partition = 0) =>
        new(Topic, Encoding.ASCII.GetBytes(value)) { Partition = partition };

    /// <summary>Returns a record that the broker refuses because of its timestamp.</summary>
    public static ProducerRecord Refused(int partition = 0) =>
        Record("refused", partition) with
        {
            Timestamp = DateTimeOffset.FromUnixTimeSeconds(99_999_999_999),
        };

    /// <summary>Returns the values that a consumer with read_committed gets, up to the current end of the topic.</summary>
    public static async Task<List<string>> ReadCommittedAsync(KafkaClient client, string topic = Topic)
    {
        var options = new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted };
        await using var consumer = new Consumer(client, options);
        TopicPartition[] partitions = [new(topic, 0), new(topic, 1)];
        Dictionary<TopicPartition, long> ends = (
            await client.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest)
        ).ToDictionary(static end => end.Partition, static end => end.Offset);
        consumer.Assign(partitions);
        List<string> values = [];
        while (partitions.Any(partition => (consumer.Position(partition) ?? -1) < ends[partition]))
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
                values.Add(Encoding.ASCII.GetString(record.Value.Span));
        }

        return values;
    }
}

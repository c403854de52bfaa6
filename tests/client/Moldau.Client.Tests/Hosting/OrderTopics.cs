using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Serialization;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Writes the records that workers get, and reads those that they write.</summary>
internal static class OrderTopics
{
    public static async Task ProduceAsync(KafkaClient client, string topic, params int[] numbers)
    {
        await using var producer = new Producer(client);
        var orders = new Producer<string, Order>(producer, topic, SimulatedWorkers.Serdes);
        foreach (int number in numbers)
            await orders.ProduceAsync($"{number}", new Order(number));
    }

    public static async Task<List<ConsumedRecord>> ReadAsync(KafkaClient client, string topic, int count)
    {
        await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([new TopicPartition(topic, 0)]);
        List<ConsumedRecord> read = [];
        await foreach (ConsumedRecord record in consumer.ReadAsync())
        {
            read.Add(record);
            if (read.Count == count)
                break;
        }

        return read;
    }

    /// <summary>Returns the number of records in the first partition of a topic that exists.</summary>
    public static async Task<long> CountAsync(KafkaClient client, string topic) =>
        Assert.Single(await client.Admin.Partitions.ListOffsetsAsync([new TopicPartition(topic, 0)], OffsetSpec.Latest)).Offset;

    /// <summary>Returns the values of all headers with a name.</summary>
    public static string[] HeadersOf(ConsumedRecord record, string name) =>
        [.. record.Headers.ToArray().Where(each => each.KeyText == name).Select(static each => Encoding.UTF8.GetString(each.Value.Span))];
}

using Moldau.Client;
using Moldau.Client.Serialization;
using Moldau.Client.Sharing;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/share-groups.md.</summary>
internal static class ShareGroupSamples
{
    public static async Task ConsumeAsync()
    {
        await using KafkaClient client = KafkaClient.Create("127.0.0.1:9092");
        await using var consumer = new ShareConsumer(client, new ShareConsumerOptions { GroupId = "billing" });
        consumer.Subscribe(["orders"]);
        await foreach (SharedRecord record in consumer.ReadAsync())
            Console.WriteLine($"{record.Partition} {record.Offset}, delivery {record.DeliveryCount}");
    }

    public static async Task TypedAsync(KafkaClient client, ShareConsumerOptions options)
    {
        await using var orders = new ShareConsumer<string, Order>(client, options, SerdeSet.Default.WithJson(ShopJson.Default));
        orders.Subscribe(["orders"]);
        await foreach (SharedRecord<string, Order> order in orders.ReadAsync())
            Console.WriteLine(order.Value.Number);
    }

    public static ShareConsumerOptions OneAtATime() =>
        new ShareConsumerOptions
        {
            GroupId = "billing",
            AcquireMode = AcquireMode.RecordLimit,
            PollRecordsMax = 1,
        };
}

using Microsoft.Extensions.DependencyInjection;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/reference/workers.md.</summary>
internal static class WorkerReferenceSamples
{
    public static Action<WorkerBuilder> Middleware() =>
        worker =>
            worker.Use(
                async (context, next) =>
                {
                    context.Services.GetRequiredService<Tenant>().Name = context.Records[0].Headers.GetText("tenant");
                    await next();
                }
            );

    public static async Task SubscribeByPatternAsync()
    {
        await using KafkaClient client = KafkaClient.Create("127.0.0.1:9092");
        var options = new ConsumerOptions
        {
            GroupId = "audit",
            GroupProtocol = GroupProtocol.Consumer,
            OffsetReset = OffsetReset.Earliest,
        };
        await using var consumer = new Consumer(client, options);
        consumer.SubscribePattern("orders.*");
        await foreach (ConsumedRecord record in consumer.ReadAsync())
            Console.WriteLine($"{record.Partition} {record.Offset}");
    }

    internal sealed class Tenant
    {
        public string? Name { get; set; }
    }
}

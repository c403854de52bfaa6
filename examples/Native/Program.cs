// Writes an order, which a worker bills and a stream application counts, and prints both results. Works with Native AOT:
//   dotnet publish examples/Native -c Release -p:PublishAot=true -o native && native/Native 127.0.0.1:9092
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Protocol;
using Moldau.Streams;

HostApplicationBuilder builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Configuration["ConnectionStrings:kafka"] = args is [var servers] ? servers : "127.0.0.1:9092";
DirectoryInfo state = Directory.CreateTempSubdirectory("native-");
builder.Configuration["Streams:StateDirectory"] = state.FullName;
builder
    .AddKafka("kafka")
    .UseJson(ShopJson.Default)
    .AddProducer<string, Order>("native.orders")
    .AddProducer<string, Invoice>("native.invoices")
    .AddWorker<string, Order, Billing>("native.orders", group: "native.billing")
    .AddStreams("native", app =>
        app.Stream<string, Order>("native.orders")
            .GroupBy(order => order.Number, name: "by-number")
            .Window(Windowing.Tumbling(TimeSpan.FromMilliseconds(100), grace: TimeSpan.Zero))
            .Aggregate("tallies", new Tally(0), (tally, _) => new Tally(tally.Orders + 1))
            .WhenClosed(idle: TimeSpan.FromMilliseconds(100))
            .KeyBy((window, _) => $"{window.Key}")
            .To("native.tallies")
    );
using IHost host = builder.Build();

using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
await host.Services.GetRequiredService<Producer<string, Order>>().ProduceAsync("42", new Order(42), limit.Token);
await host.StartAsync();
Console.WriteLine($"order {(await FirstAsync<Invoice>("native.invoices")).Order} is billed");
Tally counted = await FirstAsync<Tally>("native.tallies");
Console.WriteLine($"its window has closed with {counted.Orders} order");
await host.StopAsync();
state.Delete(recursive: true);
return counted.Orders == 1 ? Environment.ExitCode : 1;

async Task<T> FirstAsync<T>(string topic)
{
    await using var consumer = new Consumer<string, T>(
        host.Services.GetRequiredService<KafkaClient>(),
        new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted },
        SerdeSet.Default.WithJson(ShopJson.Default)
    );
    consumer.Untyped.Assign([new TopicPartition(topic, 0)]);
    return (await consumer.ReadAsync(limit.Token).FirstAsync(limit.Token)).Value;
}

internal sealed record Order(int Number);

internal sealed record Invoice(int Order);

internal sealed record Tally(int Orders);

[JsonSerializable(typeof(Order)), JsonSerializable(typeof(Invoice)), JsonSerializable(typeof(Tally))]
internal sealed partial class ShopJson : JsonSerializerContext;

internal sealed class Billing(Producer<string, Invoice> invoices) : IRecordHandler<string, Order>
{
    public Task HandleAsync(ConsumedRecord<string, Order> order, CancellationToken cancellation) =>
        invoices.ProduceAsync(order.Key, new Invoice(order.Value.Number), cancellation);
}

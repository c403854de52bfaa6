using System.ComponentModel.DataAnnotations;
using System.Data.Common;
using System.Net;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/workers.md.</summary>
internal static class WorkerSamples
{
    public static async Task RunAsync(string[] args)
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
        builder
            .AddKafka("kafka")
            .UseJson(ShopJson.Default)
            .AddProducer<string, Invoice>("invoices")
            .AddWorker<string, Order, Billing>("orders", group: "billing", worker =>
                worker.InParallel(8).Retry(3, TimeSpan.FromSeconds(1)).DeadLetters("orders.failed")
            );
        await builder.Build().RunAsync();
    }

    public static void AddWorkerByType(HostApplicationBuilder builder)
    {
        builder
            .AddKafka("kafka")
            .UseJson(ShopJson.Default)
            .AddWorkerByType<string>("orders", group: "billing", header: "type", types =>
                types.On<Order, Billing>("order").On<Paid, Receipts>("payment")
            );
    }

    public static Action<WorkerBuilder> Pause() =>
        worker =>
            worker
                .PauseOn<DbException>(e => e.IsTransient)
                .PauseOn<HttpRequestException>(e => e.StatusCode is null or >= HttpStatusCode.InternalServerError)
                .PauseWhenMostFail()
                .DeadLetters("orders.failed");

    public static void CheckHealth(HostApplicationBuilder builder, WebApplication app)
    {
        builder.AddKafka("kafka").AddReadinessCheck();
        // ...
        app.MapHealthChecks("/live", new() { Predicate = check => !check.Tags.Contains("ready") });
        app.MapHealthChecks("/ready", new() { Predicate = check => check.Tags.Contains("ready") });
    }

    public static void AddShareWorker(HostApplicationBuilder builder)
    {
        builder
            .AddKafka("kafka")
            .UseJson(ShopJson.Default)
            .AddShareWorker<string, Order, Billing>("orders", group: "billing", worker =>
                worker.InParallel(8).SkipRetriesOn<ValidationException>()
            );
    }

    public static async Task CommitEachAsync()
    {
        await using KafkaClient client = KafkaClient.Create("127.0.0.1:9092");
        var options = new ConsumerOptions
        {
            GroupId = "billing",
            AutoCommit = false,
            CommitStart = true, // with OffsetReset.Latest, a restart before the first commit would otherwise skip records
            OffsetReset = OffsetReset.Earliest,
        };
        await using var consumer = new Consumer<string, string>(client, options);
        consumer.Subscribe(["orders"]);
        await foreach (ConsumedRecord<string, string> record in consumer.ReadAsync())
        {
            Console.WriteLine(record.Value);
            await consumer.CommitAsync(record);
        }
    }

    public static async Task PollAsync(
        Consumer<string, string> consumer,
        Func<ConsumedRecord<string, string>, CancellationToken, ValueTask> HandleAsync,
        CancellationToken stopping
    )
    {
        while (true)
        {
            IReadOnlyList<ConsumedRecord<string, string>> records = await consumer.PollAsync(TimeSpan.FromSeconds(1), stopping);
            await Parallel.ForEachAsync(records, stopping, HandleAsync);
            await consumer.CommitAsync(stopping);
        }
    }
}

// The samples of other pages use this handler too.
internal sealed class Billing(Producer<string, Invoice> invoices, ILogger<Billing> logger) : IRecordHandler<string, Order>
{
    public async Task HandleAsync(ConsumedRecord<string, Order> order, CancellationToken cancellation)
    {
        await invoices.ProduceAsync(order.Key, new Invoice(order.Value.Number), cancellation);
        logger.LogInformation("Billed order {Number}", order.Value.Number);
    }
}

internal sealed class Receipts : IRecordHandler<string, Paid>
{
    public Task HandleAsync(ConsumedRecord<string, Paid> record, CancellationToken cancellation) => Task.CompletedTask;
}

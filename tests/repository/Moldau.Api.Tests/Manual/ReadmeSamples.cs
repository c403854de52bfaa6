using Microsoft.Extensions.Hosting;
using Moldau.Client.Hosting;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of README.md.</summary>
internal static class ReadmeSamples
{
    public static void AddWorker(HostApplicationBuilder builder)
    {
        builder
            .AddKafka("kafka")
            .UseJson(ShopJson.Default)
            .AddProducer<string, Invoice>("invoices")
            .AddWorker<string, Order, Billing>("orders", group: "billing", worker =>
                worker.InParallel(8).Retry(3, TimeSpan.FromSeconds(1)).DeadLetters("orders.failed")
            );
    }
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Moldau.Client;
using Moldau.Client.Producing;

namespace Moldau.Aspire.Hosting.Tests;

/// <summary>Checks that a service with <c>AddKafka</c> needs nothing but the connection string that Aspire sets.</summary>
internal static class ClientCheck
{
    public static async Task RunAsync(string connection, int partitions, CancellationToken cancellation)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = connection;
        builder.AddKafka("kafka");
        using IHost host = builder.Build();
        await host.StartAsync(cancellation);
        HealthReport health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(cancellation);
        Assert.Equal(("kafka", HealthStatus.Healthy), (Assert.Single(health.Entries).Key, health.Status));
        await host.Services.GetRequiredService<Producer>().ProduceAsync(new ProducerRecord("orders", "tea"u8.ToArray()), cancellation);
        Assert.Equal(
            partitions,
            (await host.Services.GetRequiredService<KafkaClient>().Admin.Topics.DescribeAsync(["orders"], cancellation))[0].Partitions.Count
        );
        await host.StopAsync(cancellation);
    }
}

using Microsoft.Extensions.Hosting;
using Moldau.Testing;
using Xunit;

namespace Sales.Tests;

/// <summary>Tests the whole service on a cluster in the process of the test.</summary>
public sealed class ServiceTests : IDisposable
{
    private readonly DirectoryInfo state = Directory.CreateTempSubdirectory("sales-");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_revenue_is_exact_after_a_restart_and_the_loss_of_a_node()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Nodes = 3, Timeout = TimeSpan.FromMinutes(2) });
        foreach (string topic in new[] { "customers", "orders", "suspicious", "revenue" })
            await kafka.CreateTopicAsync(topic, partitions: 2);
        DateTimeOffset placed = DateTimeOffset.UtcNow.AddHours(-1);

        using (IHost shop = await StartShopAsync(kafka))
        {
            await kafka.ProduceAsync("customers", "ada", new Customer("north"));
            // The orders are older than this record, and would be joined before it if both were waiting.
            await kafka.WaitUntilIdleAsync("shop");
            await kafka.ProduceAsync("orders", "1", new Order("ada", 5000, placed));
            Assert.Equal(new Sale(5000, "north"), (await kafka.NextAsync<Score>("suspicious")).Sale);
            await shop.StopAsync(Cancellation);
        }

        kafka.Kill(node: 2);
        using (IHost shop = await StartShopAsync(kafka))
        {
            await kafka.ProduceAsync("orders", "1", new Order("ada", 30, placed));
            await kafka.ProduceAsync("orders", "1", new Order("ada", 1, placed.AddMinutes(10)));
            Assert.Equal(5030, await kafka.NextAsync<decimal>("revenue"));
            await shop.StopAsync(Cancellation);
        }

        Assert.Single(await kafka.ReadAllAsync("suspicious"));
    }

    public void Dispose() => state.Delete(recursive: true);

    private async Task<IHost> StartShopAsync(TestKafka kafka)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
        builder.Configuration["Streams:StateDirectory"] = state.FullName;
        builder.AddShop();
        IHost shop = builder.Build();
        await shop.StartAsync(Cancellation);
        return shop;
    }
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Testing;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/testing.md.</summary>
internal static class TestingSamples
{
    public static async Task WithSecurityAsync()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions
            {
                Tls = true,
                Users = new Dictionary<string, string> { ["shop"] = "secret" },
            }
        );
        await using KafkaClient client = KafkaClient.Create(ClientOptions.For(kafka.BootstrapServers) with { Security = kafka.Security });
    }

    public static async Task WithSchemasAsync()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { SchemaRegistry = true });
        using var registry = new SchemaRegistryClient(kafka.SchemaRegistryUrl);
    }

    public static async Task AdvanceAsync(TestKafka kafka)
    {
        await kafka.AdvanceAsync(TimeSpan.FromDays(8));
        Assert.Empty(await kafka.ReadAllAsync("orders"));
    }

    public static async Task RetryLaterAsync(HostApplicationBuilder builder, TestKafka kafka)
    {
        builder.Services.AddSingleton<TimeProvider>(kafka.Clock);
        builder.Configuration["Kafka:session.timeout.ms"] = "1800000"; // the worker stays in its group while up to 30 minutes pass
        builder
            .AddKafka("kafka")
            .AddWorker<string, Order, Billing>("orders", group: "billing", worker =>
                worker.Retry(0, TimeSpan.Zero).RetryTopic("orders.later", TimeSpan.FromMinutes(10))
            );
        // Start the host, and write an order that fails.
        await kafka.NextAsync("orders.later");
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(10)); // the worker handles it again
    }

    public static async Task WithOptionsAsync()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions
            {
                Nodes = 3,
                Configuration = new Dictionary<string, string> { ["num.partitions"] = "3" },
            }
        );
    }

    // xUnit does not discover the tests below, because the enclosing class is internal.
    public sealed class OrderTests
    {
        [Fact]
        public async Task An_order_leads_to_an_invoice()
        {
            await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
            await using TestShop shop = TestShop.Start(kafka.BootstrapServers); // the service under test
            await kafka.ProduceAsync("orders", "42", new Order(42));
            kafka.Kill(node: 2);
            Assert.Equal(42, (await kafka.NextAsync<Invoice>("invoices")).Order);
        }
    }

    public sealed class FirstTests
    {
        [Fact]
        public async Task A_record_survives_the_loss_of_a_node()
        {
            await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
            await kafka.ProduceAsync("orders", "42", "tea");
            kafka.Kill(node: 2);
            Assert.Equal("tea", (await kafka.NextAsync("orders")).Value);
        }
    }

    // Stands in for the TestShop of examples/Shop.
    internal sealed class TestShop : IAsyncDisposable
    {
        public static TestShop Start(string bootstrapServers) => new();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}

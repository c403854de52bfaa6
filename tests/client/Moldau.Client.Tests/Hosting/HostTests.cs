using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Serialization;
using Moldau.Protocol.Compression;
using Moldau.Testing;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Tests applications with a host, as a newcomer writes them.</summary>
public sealed class HostTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void A_client_without_brokers_names_the_setting()
    {
        using IHost host = Build([]);
        InvalidOperationException missing = Assert.Throws<InvalidOperationException>(() => host.Services.GetRequiredService<KafkaClient>());
        Assert.Contains("ConnectionStrings:kafka", missing.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_connection_string_that_cannot_be_read_is_refused_without_its_content()
    {
        using IHost host = Build(new() { ["ConnectionStrings:kafka"] = "bootstrap.servers=a:1;sasl.jaas.config=\"secret" });
        FormatException malformed = Assert.Throws<FormatException>(() => host.Services.GetRequiredService<KafkaClient>());
        Assert.Contains("ConnectionStrings:kafka", malformed.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", malformed.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_second_client_with_the_same_name_is_refused()
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.AddKafka("kafka");
        Assert.Throws<ArgumentException>(() => builder.AddKafka("kafka"));
    }

    [Fact]
    public void Properties_of_the_client_replace_those_of_all_clients_and_the_connection_string_replaces_both()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(
                new Dictionary<string, string?>
                {
                    ["Kafka:linger.ms"] = "1",
                    ["Kafka:client.id"] = "all",
                    ["Kafka:CompressionType"] = "lz4",
                    ["Kafka:orders:client_id"] = "orders",
                    ["Kafka:archive:client.id"] = "archive",
                    ["ConnectionStrings:orders"] = "bootstrap.servers=a:1,b:2;linger.ms=3;sasl.jaas.config=\"x required username='a;b';\"",
                    ["ConnectionStrings:archive"] = "c:3",
                }
            )
            .Build();
        KafkaProperties orders = KafkaConfiguration.Read(configuration, "orders"),
            archive = KafkaConfiguration.Read(configuration, "archive");
        Assert.Equal(("a:1,b:2", "orders", "3"), (orders["bootstrap.servers"], orders["client.id"], orders["linger.ms"]));
        Assert.Equal("x required username='a;b';", orders["sasl.jaas.config"]);
        Assert.Equal(("c:3", "archive", "1"), (archive["bootstrap.servers"], archive["client.id"], archive["linger.ms"]));
        Assert.Equal(CompressionType.Lz4, archive.ApplyTo(new ProducerOptions()).Compression);
    }

    [Fact]
    public void An_empty_value_in_quotes_replaces_that_of_all_clients()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(
                new Dictionary<string, string?>
                {
                    ["Kafka:client.rack"] = "a",
                    ["ConnectionStrings:orders"] = "bootstrap.servers=a:1;client.rack=\"\";linger.ms=3",
                }
            )
            .Build();
        KafkaProperties orders = KafkaConfiguration.Read(configuration, "orders");
        Assert.Equal(("a:1", null, "3"), (orders["bootstrap.servers"], orders["client.rack"], orders["linger.ms"]));
    }

    [Fact]
    public async Task A_health_check_says_why_the_brokers_cannot_be_reached()
    {
        // The port belongs to this test, and refuses connections because the socket does not listen.
        using var deaf = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        deaf.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        string address = $"{deaf.LocalEndPoint}";
        using IHost host = Build(new() { ["ConnectionStrings:kafka"] = address });
        HealthReport report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancellation);
        Assert.Equal(HealthStatus.Degraded, report.Entries["kafka"].Status);
        Assert.Contains(address, report.Entries["kafka"].Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_readiness_check_is_unhealthy_without_a_broker_and_has_a_tag()
    {
        using var deaf = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        deaf.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = $"{deaf.LocalEndPoint}";
        builder.AddKafka("kafka").AddReadinessCheck();
        using IHost host = builder.Build();
        HealthReport report = await host
            .Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync(static check => check.Tags.Contains("ready"), Cancellation);
        Assert.Equal(("kafka-ready", HealthStatus.Unhealthy), (Assert.Single(report.Entries).Key, report.Status));
    }

    [Fact]
    public async Task The_program_of_the_README_bills_orders_also_if_a_node_is_killed()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions { Nodes = 3, Serdes = SerdeSet.Default.WithJson(ShopJson.Default) }
        );
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
        builder
            .AddKafka("kafka")
            .UseJson(ShopJson.Default)
            .AddProducer<string, Invoice>("invoices")
            .AddWorker<string, Order, Billing>("orders", group: "billing", worker =>
                worker.InParallel(8).Retry(3, TimeSpan.FromMilliseconds(10)).DeadLetters("orders.failed")
            );
        using IHost host = builder.Build();
        await host.StartAsync(Cancellation);
        await kafka.ProduceAsync("orders", "42", new Order(42));
        kafka.Kill(node: 2);
        Assert.Equal(42, (await kafka.NextAsync<Invoice>("invoices")).Order);
        await kafka.ProduceAsync("orders", "0", new Order(0));
        Assert.Equal(0, (await kafka.NextAsync<Order>("orders.failed")).Number);
        await kafka.WaitUntilIdleAsync("billing");
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync(Cancellation)).Status);
        await host.StopAsync(Cancellation);
    }

    private static IHost Build(Dictionary<string, string?> configuration)
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Configuration.AddInMemoryCollection(configuration);
        builder.AddKafka("kafka");
        return builder.Build();
    }

    private sealed class Billing(IProducer<string, Invoice> invoices) : IRecordHandler<string, Order>
    {
        public async Task HandleAsync(ConsumedRecord<string, Order> record, CancellationToken cancellation)
        {
            if (record.Value.Number == 0)
                throw new InvalidOperationException("no order has the number 0");
            await invoices.ProduceAsync(record.Key, new Invoice(record.Value.Number), cancellation);
        }
    }
}

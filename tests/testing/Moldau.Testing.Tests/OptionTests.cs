using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Protocol;

namespace Moldau.Testing.Tests;

/// <summary>Tests TLS and SASL, faults for one client, and the timestamps of records after the clock was moved.</summary>
public sealed class OptionTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, null, 1), InlineData(false, "PLAIN", 1), InlineData(true, "SCRAM-SHA-256", 1), InlineData(true, "SCRAM-SHA-512", 3)]
    public async Task Clients_need_the_security_of_the_options(bool tls, string? mechanism, int nodes)
    {
        Dictionary<string, string> users = mechanism is null ? [] : new() { ["alice"] = "a \"b\" \\;", ["bob"] = "c" };
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions
            {
                Tls = tls,
                Users = users,
                Nodes = nodes,
                SchemaRegistry = nodes > 1,
            }
        );
        ClientOptions options = new KafkaProperties(kafka.ClientProperties).ApplyTo(ClientOptions.For(kafka.BootstrapServers));
        SaslOptions login = kafka.Security.Sasl with { Mechanism = mechanism ?? "PLAIN" };
        await WriteAsync(options);
        await WriteAsync(options with { Security = kafka.Security with { Sasl = login } });
        ClientSecurity wrong = mechanism is null
            ? kafka.Security with
            {
                Tls = new(),
            }
            : kafka.Security with
            {
                Sasl = login with { Password = "c" },
            };
        Assert.False((await Assert.ThrowsAnyAsync<KafkaException>(() => WriteAsync(options with { Security = wrong }))).IsRetriable);
        Assert.Equal(2, (await kafka.ReadAllAsync("orders")).Count);
    }

    [Fact]
    public async Task A_fault_for_one_client_spares_the_others()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        ClientOptions shop = ClientOptions.For(kafka.BootstrapServers) with { ClientId = "shop" };
        kafka.FailNextOf("shop", ApiKey.Produce, ErrorCode.InvalidRecord);
        kafka.DelayAnswersTo("slow", TimeSpan.FromDays(1));
        await kafka.ProduceAsync("orders", null, "of the test");
        Assert.Equal(ErrorCode.InvalidRecord, (await Assert.ThrowsAsync<KafkaException>(() => WriteAsync(shop))).Code);
        await WriteAsync(shop);
        await using KafkaClient slow = KafkaClient.Create(shop with { ClientId = "slow", ConnectTimeout = TimeSpan.FromMilliseconds(100) });
        await Assert.ThrowsAsync<KafkaTimeoutException>(() => slow.ConnectAsync(Cancellation));
    }

    [Fact]
    public async Task Records_that_are_written_after_a_leap_of_the_clock_are_new()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", null, "old");
        await kafka.AdvanceAsync(TimeSpan.FromDays(8));
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
        builder.Services.AddSingleton<TimeProvider>(kafka.Clock).AddKafka("kafka");
        await using ServiceProvider services = builder.Services.BuildServiceProvider();
        await using var own = new Producer(kafka.Client);
        await kafka.ProduceAsync("of-the-test", null, 1);
        await own.ProduceAsync(new ProducerRecord("of-its-client", new byte[1]), Cancellation);
        await services.GetRequiredService<Producer>().ProduceAsync(new ProducerRecord("of-the-host", new byte[1]), Cancellation);
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(20));
        Assert.Empty(await kafka.ReadAllAsync("orders"));
        foreach (string topic in (string[])["of-the-test", "of-its-client", "of-the-host"])
            Assert.Single(await kafka.ReadAllAsync(topic));
    }

    private static async Task WriteAsync(ClientOptions options)
    {
        await using KafkaClient client = KafkaClient.Create(options);
        await using var producer = new Producer(client);
        await producer.ProduceAsync(new ProducerRecord("orders", new byte[1]), Cancellation);
    }
}

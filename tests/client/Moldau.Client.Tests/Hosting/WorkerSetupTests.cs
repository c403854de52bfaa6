using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Schemas;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Testing;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Tests what a host makes of its configuration and its registrations.</summary>
public sealed class WorkerSetupTests : IDisposable
{
    private readonly LogCollector log = new();

    [Theory]
    [InlineData("group.id", "staging", false, "pass builder.Configuration[\"Kafka:group.id\"]")]
    [InlineData("GroupId", "staging", true, "the argument 'group' of AddShareWorker")]
    [InlineData("group.id", "billing", false, null)]
    [InlineData("enable.auto.commit", "false", false, "auto.commit.interval.ms")]
    [InlineData("share.acknowledgement.mode", "implicit", true, "share.acknowledgement.mode")]
    [InlineData("group.protocol", "consumer", true, "group.protocol")]
    [InlineData("schema.registry.url", "http://127.0.0.1:1", false, "schema.registry.url")]
    public async Task A_property_that_a_worker_ignores_is_named_in_a_warning(string key, string value, bool isShared, string? warning)
    {
        HostApplicationBuilder builder = NewBuilder();
        builder.Configuration[$"Kafka:{key}"] = value;
        KafkaBuilder kafka = builder.AddKafka("kafka");
        _ = isShared
            ? kafka.AddShareWorker<string, string, Noting>("orders", "billing")
            : kafka.AddWorker<string, string, Noting>("orders", "billing");
        await using ServiceProvider services = builder.Services.BuildServiceProvider();
        Assert.NotEmpty(services.GetServices<IHostedService>());
        Assert.Equal(warning is null ? 0 : 1, log.Lines.Count);
        Assert.All(log.Lines, line => Assert.Contains(warning!, line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Two_workers_of_a_group_that_share_a_retry_topic_do_not_start()
    {
        HostApplicationBuilder builder = NewBuilder();
        KafkaBuilder kafka = builder.AddKafka("kafka");
        foreach (string topic in (string[])["orders", "refunds"])
            kafka.AddWorker<string, string, Noting>(topic, "billing", static worker => worker.RetryTopic("later", TimeSpan.Zero));
        await using ServiceProvider services = builder.Services.BuildServiceProvider();
        Assert.Contains(
            "retry topic 'later'",
            Assert.Throws<InvalidOperationException>(services.GetServices<IHostedService>).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_registry_gets_its_settings_from_the_configuration()
    {
        HostApplicationBuilder builder = NewBuilder();
        // As Aspire sets it.
        builder.Configuration["Kafka:kafka:SchemaRegistryUrl"] = "http://127.0.0.1:1";
        builder.Configuration["Kafka:auto.register.schemas"] = "false";
        ISerde<Order>? added = null;
        builder
            .AddKafka("kafka")
            .UseSerdes(SchemaRegistryClient.Create, (registry, serdes) => serdes.With(added = registry.Json(ShopJson.Default.Order)));
        await using ServiceProvider services = builder.Services.BuildServiceProvider();
        Assert.Same(services.GetRequiredKeyedService<SerdeSet>("kafka").Get<Order>(), added);
        SchemaRegistryOptions options = services.GetRequiredService<SchemaRegistryClient>().Options;
        Assert.Equal((1, false), (options.Addresses[0].Port, options.AutoRegister));
        Assert.Empty(log.Lines);
    }

    [Fact]
    public Task Middleware_runs_in_order_around_each_attempt_in_the_scope_of_the_handler() =>
        SimulatedKafka.RunAsync(
            1,
            async kafka =>
            {
                List<string> calls = [];
                await kafka.ProduceAsync("orders", "key", "handled");
                await kafka.ProduceAsync("orders", "key", "skipped");
                HostApplicationBuilder builder = NewBuilder();
                builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
                builder.Services.AddSingleton(calls).AddScoped<Tenant>();
                KafkaBuilder client = builder
                    .AddKafka("kafka")
                    .AddWorker<string, string, Noting>("orders", "billing", worker => worker.Use(
                            (context, next) =>
                            {
                                context.Services.GetRequiredService<Tenant>().Name = context.Group;
                                return calls.Count == 1 ? throw new InvalidOperationException("once")
                                    : context.Records[0].Value is "skipped" ? Task.CompletedTask
                                    : next();
                            }
                        ))
                    .UseMiddleware(
                        async (context, next) =>
                        {
                            calls.Add($"before {context.Records[0].Offset}");
                            await next();
                            calls.Add("after");
                        }
                    );
                kafka.StartService("billing", service =>
                {
                    client.UseClient(service.CreateClient);
                    return service.RunHostAsync(builder.Build());
                });
                await kafka.WaitUntilIdleAsync("billing");
                Assert.Equal(["before 0", "before 0", "handled for billing", "after", "before 1", "after"], calls);
            },
            new SimulatedKafkaOptions { Nodes = 1, LosesConnections = false }
        );

    public void Dispose() => log.Dispose();

    private HostApplicationBuilder NewBuilder()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = "127.0.0.1:1";
        builder.Services.AddSingleton<ILoggerFactory>(log);
        return builder;
    }

    private sealed class Tenant
    {
        public string? Name { get; set; }
    }

    private sealed class Noting(List<string> calls, Tenant tenant) : IRecordHandler<string, string>
    {
        public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation)
        {
            calls.Add($"{record.Value} for {tenant.Name}");
            return Task.CompletedTask;
        }
    }
}

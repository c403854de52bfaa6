using System.Diagnostics;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry;
using Moldau.Protocol.Batches;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests;

public sealed partial class HostingTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, InlineData("Streams:Thraeds", "2"), InlineData("Streams:app:Threads", "many"), InlineData("Streams:CommitInterval", "100")]
    [InlineData("Streams:Skip", "in@1"), InlineData("Streams:TopicConfigs", "min.insync.replicas=2")]
    public async Task An_unknown_key_or_an_invalid_value_is_refused_by_its_path(string key, string value)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration[key] = value;
        builder.AddKafka("kafka").AddStreams("app", Counts);
        await using var host = (IAsyncDisposable)builder.Build();
        Mentions(Assert.Throws<FormatException>(((IHost)host).Services.GetRequiredService<StreamsInstance>).Message, key);
    }

    [Fact]
    public Task A_topology_is_built_with_services_and_gets_skipped_records_and_topic_configs_from_the_configuration() =>
        PlayAsync(async kafka =>
        {
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
            builder.Configuration["Streams:app:Skip"] = "my-orders-2@42, my-orders-0@7";
            builder.Configuration["Streams:TopicConfigs:min.insync.replicas"] = "2";
            builder.Services.AddSingleton("my-orders");
            StreamsOptions options = null!;
            builder
                .AddKafka("kafka")
                .UseClient(kafka.CreateClient)
                .AddStreams(
                    "app",
                    static (app, services) => app.Stream<string, string>(services.GetRequiredService<string>()).To("out"),
                    given => options = given
                );
            await using var host = (IAsyncDisposable)builder.Build();
            Mentions(((IHost)host).Services.GetRequiredService<StreamsInstance>().Topology.ToString(), "source my-orders");
            Assert.Equal([new(new("my-orders", 2), 42), new RecordPosition(new("my-orders", 0), 7)], options.Skip);
            Assert.Equal("2", options.TopicConfigs["min.insync.replicas"]);
        });

    [Fact]
    public Task A_hosted_topology_follows_the_configuration_and_reports_its_health() =>
        PlayAsync(async kafka =>
        {
            using var stopping = new CancellationTokenSource();
            IHost host = null!;
            SimulatedService service = kafka.StartService("one", service =>
            {
                HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
                builder.Configuration["ConnectionStrings:kafka"] = $"bootstrap.servers={kafka.BootstrapServers};group.id=others;acks=1";
                builder.Configuration["Streams:Threads"] = "3";
                builder.Configuration["Streams:app:Threads"] = "2";
                builder
                    .AddKafka("kafka")
                    .UseClient(service.CreateClient)
                    .AddStreams(
                        "app",
                        static app => app.Stream<string, string>("late").To("out"),
                        static options => options with { Storage = StateStorage.InMemory() }
                    );
                return service.RunHostAsync(host = builder.Build(), stopping.Token);
            });
            await kafka.WaitAsync(5);
            Assert.Equal(HealthStatus.Degraded, (await CheckAsync()).Status);
            Mentions((await CheckAsync()).Description!, "create them: late");
            await kafka.ProduceAsync("late", "a", "x");
            await kafka.NextAsync("out");
            await kafka.WaitAsync(10);
            Assert.Equal(HealthStatus.Healthy, (await CheckAsync()).Status);
            Assert.Equal(2, (await kafka.Client.Admin.Groups.DescribeAsync("app")).Members.Count);
            await kafka.ProduceAsync(new ProducerRecord("late", "x"u8.ToArray()) { Timestamp = kafka.Time.GetUtcNow().AddMinutes(10) });
            await kafka.WaitAsync(3);
            Assert.Equal(HealthStatus.Degraded, (await CheckAsync()).Status);
            Assert.StartsWith("Running", (await CheckAsync()).Description, StringComparison.Ordinal);
            Mentions((await CheckAsync()).Description!, "the time of a record is ahead");
            stopping.Cancel();
            await service.Ended;
            Assert.Equal(HealthStatus.Unhealthy, (await CheckAsync()).Status);

            // Not through HealthCheckService, which runs checks on the thread pool.
            Task<HealthCheckResult> CheckAsync()
            {
                HealthCheckRegistration check = host
                    .Services.GetRequiredService<Microsoft.Extensions.Options.IOptions<HealthCheckServiceOptions>>()
                    .Value.Registrations.Single(static each => each.Name == "streams:app");
                return check.Factory(host.Services).CheckHealthAsync(new HealthCheckContext { Registration = check });
            }
        });

    [Fact, Trait("category", "full")]
    public async Task An_application_on_sockets_and_files_keeps_its_totals_and_traces_through_a_restart_and_the_loss_of_a_node()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Nodes = 3, Timeout = TimeSpan.FromMinutes(2) });
        await kafka.CreateTopicAsync("orders", 4);
        DirectoryInfo state = Directory.CreateTempSubdirectory();
        var trace = ActivityTraceId.CreateRandom();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name is StreamsTelemetry.Name or ClientTelemetry.Name,
            Sample = (ref options) => options.Parent.TraceId == trace ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(listener);
        int traced = 0;
        try
        {
            for (int run = 1; run <= 2; run++)
            {
                using IHost host = NewShop(kafka, state, () => Interlocked.Add(ref traced, Activity.Current?.TraceId == trace ? 1 : 0));
                await host.StartAsync(Cancellation);
                await SendOrdersAsync(kafka, trace);
                if (run == 2)
                    kafka.Kill(node: 2);
                for (long total = 0; total != run * 500; )
                    Assert.InRange(total = (await kafka.NextAsync<Total>("totals")).Cents, 1, run * 500);
                await host.StopAsync(Cancellation);
                Assert.Equal(StreamsPhase.Stopped, host.Services.GetRequiredService<StreamsInstance>().Status.Phase);
            }

            Assert.Equal("""{"Cents":1000}""", (await kafka.ReadAllAsync("totals"))[^1].Value);
            Assert.InRange(traced, 1000, int.MaxValue);
            Assert.NotEmpty(state.GetFiles("*.table", SearchOption.AllDirectories));
        }
        finally
        {
            state.Delete(recursive: true);
        }
    }

    private static IHost NewShop(TestKafka kafka, DirectoryInfo state, Action seen)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
        builder.Configuration["Streams:StateDirectory"] = state.FullName;
        builder.Configuration["Streams:Threads"] = "2";
        builder.Configuration["Kafka:heartbeat.interval.ms"] = "200";
        builder
            .AddKafka("kafka")
            .UseJson(ShopJson.Default)
            .AddStreams("shop", app =>
                app.Stream<string, Total>("orders")
                    .Peek((_, _) => seen())
                    .GroupBy(static _ => "all", "all")
                    .Aggregate("totals", static (sum, order) => new Total(sum.Cents + order.Cents))
                    .ToStream()
                    .To("totals")
            );
        return builder.Build();
    }

    private static async Task SendOrdersAsync(TestKafka kafka, ActivityTraceId trace)
    {
        RecordHeader[] headers =
        [
            new("traceparent", System.Text.Encoding.ASCII.GetBytes($"00-{trace}-{ActivitySpanId.CreateRandom()}-01")),
        ];
        await using var producer = new Producer(kafka.Client);
        for (int i = 0; i < 500; i++)
            await producer.EnqueueAsync(
                new ProducerRecord("orders", """{"Cents":1}"""u8.ToArray()) { Partition = i % 4, Headers = headers },
                Cancellation
            );
        await producer.FlushAsync(Cancellation);
    }

    internal sealed record Total(long Cents);

    [JsonSerializable(typeof(Total))]
    internal sealed partial class ShopJson : JsonSerializerContext;
}

using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Testing;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Tests windows of batches, handlers by a header, pauses by the application, and the registration of clients.</summary>
public sealed class WorkerFeatureTests
{
    [Fact]
    public Task A_batch_starts_when_it_is_full_or_its_window_has_passed() =>
        RunAsync(
            static kafka =>
                kafka.AddBatchWorker<string, string, Recorder>("orders", "billing", batchMax: 5, static worker =>
                    worker.BatchWindow(TimeSpan.FromSeconds(20))
                ),
            async (kafka, _, seen) =>
            {
                for (int i = 0; i < 7; i++)
                {
                    await kafka.ProduceAsync("orders", $"{i % 2}", $"{i}");
                    await kafka.AdvanceAsync(TimeSpan.FromSeconds(2));
                }

                await kafka.AdvanceAsync(TimeSpan.FromSeconds(14));
                Assert.Equal(["0 1 2 3 4"], seen);
                await kafka.AdvanceAsync(TimeSpan.FromSeconds(3));
                Assert.Equal(["0 1 2 3 4", "5 6"], seen);
            }
        );

    [Fact]
    public void A_window_needs_batches() =>
        Assert.Throws<InvalidOperationException>(static () =>
            new ServiceCollection()
                .AddKafka("kafka")
                .AddWorker<string, string, Recorder>("a", "b", static worker => worker.BatchWindow(TimeSpan.FromSeconds(1)))
        );

    [Theory, InlineData(false), InlineData(true)]
    public Task A_paused_worker_stays_in_its_group_and_starts_no_handler(bool isShared) =>
        RunAsync(
            kafka =>
                _ = isShared
                    ? kafka.AddShareWorker<string, string, Recorder>("orders", "billing")
                    : kafka.AddWorker<string, string, Recorder>("orders", "billing"),
            async (kafka, services, seen) =>
            {
                KafkaWorkers workers = services.GetRequiredService<KafkaWorkers>();
                Assert.Throws<ArgumentException>(() => workers.Pause("billing", "refunds"));
                string member = (await kafka.Client.Admin.Groups.DescribeAsync("billing")).Members[0].Id;
                workers.Pause("billing");
                await kafka.ProduceAsync("orders", null, "1");
                await kafka.AdvanceAsync(TimeSpan.FromMinutes(6));
                Assert.True(seen.Count == 0 && workers.IsPaused("billing", "orders"));
                workers.Resume("billing");
                await kafka.WaitUntilIdleAsync("billing");
                Assert.Equal(["1"], seen);
                Assert.Equal(member, Assert.Single((await kafka.Client.Admin.Groups.DescribeAsync("billing")).Members).Id);
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public Task A_header_chooses_type_and_handler_also_in_a_retry_topic(bool skipsOthers) =>
        RunAsync(
            kafka =>
                kafka.AddWorkerByType<string>(
                    "orders",
                    "billing",
                    header: "type",
                    types => _ = skipsOthers ? AddTypes(types).SkipOthers() : AddTypes(types),
                    static worker => worker.Retry(0, TimeSpan.Zero).RetryTopic("later", TimeSpan.FromSeconds(1)).DeadLetters("failed")
                ),
            async (kafka, _, seen) =>
            {
                await kafka.CreateTopicAsync("failed");
                await WriteAsync(kafka, "text", "tea"u8.ToArray());
                await WriteAsync(kafka, "number", [0, 0, 0, 7]);
                await WriteAsync(kafka, "number", null);
                await WriteAsync(kafka, "picture", [1]);
                await WriteAsync(kafka, null, [2]);
                await kafka.WaitUntilIdleAsync("billing");
                Assert.Equal(["tea", "number 7", "no number", "number 7"], seen);
                Assert.Equal(skipsOthers ? 0 : 2, (await kafka.ReadAllAsync("failed")).Count);
            }
        );

    [Fact]
    public Task A_share_worker_chooses_its_handlers_in_the_same_way() =>
        RunAsync(
            static kafka => kafka.AddShareWorkerByType<string>("orders", "billing", "type", static types => AddTypes(types)),
            async (kafka, _, seen) =>
            {
                await WriteAsync(kafka, "picture", [1]);
                await WriteAsync(kafka, "text", "tea"u8.ToArray());
                await kafka.WaitUntilIdleAsync("billing");
                Assert.Equal(["tea"], seen);
            }
        );

    [Fact]
    public async Task Each_of_two_clusters_keeps_its_producer_for_a_topic()
    {
        await using TestKafka first = await TestKafka.StartAsync(),
            second = await TestKafka.StartAsync();
        IConfiguration configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([
                new("ConnectionStrings:main", $"plaintext://{first.BootstrapServers}/"),
                new("Kafka:backup:BootstrapServers", second.BootstrapServers),
            ])
            .Build();
        var services = new ServiceCollection();
        services.AddKafka("main", configuration).AddProducer<string, string>("orders");
        services.AddKafka("backup", configuration).AddProducer<string, string>("orders");
        await using ServiceProvider provider = services.BuildServiceProvider();
        foreach (string key in (string[])["orders", "main/orders", "backup/orders"])
            await provider
                .GetRequiredKeyedService<IProducer<string, string>>(key)
                .ProduceAsync(null, key, TestContext.Current.CancellationToken);
        Assert.Equal(["orders", "main/orders"], (await first.ReadAllAsync("orders")).Select(static record => record.Value));
        Assert.Equal("backup/orders", Assert.Single(await second.ReadAllAsync("orders")).Value);
    }

    /// <summary>Runs a test when the worker of the group billing is ready. It gets what the handlers have seen.</summary>
    internal static Task RunAsync(Action<KafkaBuilder> add, Func<SimulatedKafka, IServiceProvider, List<string>, Task> test) =>
        SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                List<string> seen = [];
                IHost host = null!;
                kafka.StartService("billing", service =>
                {
                    HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
                    builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
                    add(builder.Services.AddSingleton(seen).AddKafka("kafka").UseClient(service.CreateClient));
                    return service.RunHostAsync(host = builder.Build());
                });
                await kafka.WaitUntilReadyAsync("billing");
                await test(kafka, host.Services, seen);
            },
            new SimulatedKafkaOptions { Nodes = 1, LosesConnections = false }
        );

    private static RecordTypes<string> AddTypes(RecordTypes<string> types) =>
        types.On<string, Recorder>("text").On<int, Recorder>("number");

    private static Task<DeliveryReport> WriteAsync(SimulatedKafka kafka, string? type, byte[]? value) =>
        kafka.ProduceAsync(
            new ProducerRecord("orders", value) { Headers = type is null ? [] : new[] { RecordHeader.FromText("type", type) } }
        );

    internal sealed class Recorder(List<string> seen)
        : IRecordHandler<string, string>,
            IRecordHandler<string, int>,
            IBatchHandler<string, string>
    {
        public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation) =>
            HandleAsync([record], cancellation);

        public Task HandleAsync(IReadOnlyList<ConsumedRecord<string, string>> records, CancellationToken cancellation)
        {
            seen.Add(string.Join(' ', records.Select(static record => record.Value)));
            return Task.CompletedTask;
        }

        // Numbers fail, except in the retry topic "later".
        public Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken cancellation)
        {
            seen.Add(record.HasValue ? $"number {record.Value}" : "no number");
            return record.HasValue && record.Partition.Topic != "later" ? throw new InvalidDataException("not yet") : Task.CompletedTask;
        }
    }
}

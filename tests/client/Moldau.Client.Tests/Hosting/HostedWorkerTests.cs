using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Tests.Simulated;
using Moldau.Testing;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Tests what workers take from their host, and what they tell it.</summary>
public sealed class HostedWorkerTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, InlineData("class"), InlineData("factory"), InlineData("batch"), InlineData("share")]
    public async Task A_handler_with_an_unregistered_dependency_fails_the_start(string kind)
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        HostApplicationBuilder builder = Builder(kafka.BootstrapServers);
        if (kind == "factory")
            builder.Services.AddScoped(static services => new Billing(services.GetRequiredService<Ledger>()));
        KafkaBuilder client = builder.AddKafka("kafka");
        _ = kind switch
        {
            "batch" => client.AddBatchWorker<string, string, Billing>("orders", "billing"),
            "share" => client.AddShareWorker<string, string, Billing>("orders", "billing"),
            _ => client.AddWorker<string, string, Billing>("orders", "billing"),
        };
        using IHost host = builder.Build();
        InvalidOperationException refused = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Cancellation));
        Assert.Matches("group 'billing'.*Billing.*Ledger", refused.Message);
    }

    [Fact]
    public async Task A_handler_that_cannot_be_created_later_pauses_the_worker()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        HostApplicationBuilder builder = Builder(kafka.BootstrapServers);
        int created = 0;
        builder.Services.AddScoped(_ => Interlocked.Increment(ref created) == 2 ? throw new IOException("no ledger") : new Ledger());
        builder
            .AddKafka("kafka")
            .AddWorker<string, string, Billing>("orders", "billing", static worker => worker.Retry(0, default).DeadLetters("failed"));
        await kafka.CreateTopicAsync("failed");
        await kafka.ProduceAsync("orders", null, "tea");
        using IHost host = builder.Build();
        await host.StartAsync(Cancellation);
        await kafka.WaitUntilIdleAsync("billing");
        await host.StopAsync(Cancellation);
        Assert.Empty(await kafka.ReadAllAsync("failed"));
    }

    [Fact]
    public async Task A_worker_that_stops_at_a_record_sets_the_exit_code_and_is_unhealthy()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        HostApplicationBuilder builder = Builder(kafka.BootstrapServers);
        builder.Services.AddSingleton(new Ledger { Failures = 1 });
        builder.AddKafka("kafka").AddWorker<string, string, Billing>("orders", "billing", static worker => worker.Retry(0, default));
        await kafka.ProduceAsync("orders", null, "tea");
        using IHost host = builder.Build();
        try
        {
            await host.StartAsync(Cancellation);
            await Assert.ThrowsAsync<WorkerStoppedException>(() =>
                host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single().ExecuteTask!
            );
            HealthReport report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancellation);
            Assert.Equal(HealthStatus.Unhealthy, report.Status);
            await Assert.ThrowsAsync<WorkerStoppedException>(() => host.WaitForShutdownAsync(Cancellation));
            Assert.Equal(1, Environment.ExitCode);
        }
        finally
        {
            Environment.ExitCode = 0;
        }
    }

    [Fact]
    public async Task Workers_of_one_group_get_instance_ids_of_their_own()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        HostApplicationBuilder builder = Builder(kafka.BootstrapServers);
        builder.Configuration["Kafka:group.instance.id"] = "pod-0";
        builder.Configuration["Kafka:heartbeat.interval.ms"] = "200";
        builder.Services.AddSingleton(new Ledger());
        builder
            .AddKafka("kafka")
            .AddWorker<string, string, Billing>("orders", "billing")
            .AddWorker<string, string, Billing>("orders", "billing")
            .AddWorker<string, string, Billing>("refunds", "billing")
            .AddWorker<string, string, Billing>("refunds", "billing", static worker =>
                worker.Consumer(static options => options with { GroupInstanceId = "own" })
            )
            .AddWorker<string, string, Billing>("orders", "audit");
        await kafka.ProduceAsync("orders", null, "tea");
        await kafka.ProduceAsync("refunds", null, "tea");
        using IHost host = builder.Build();
        await host.StartAsync(Cancellation);
        await UntilAsync(async () => (await InstancesAsync("billing")).Length == 4 && (await InstancesAsync("audit")).Length == 1);
        await kafka.WaitUntilIdleAsync("billing");
        Assert.Equal(["own", "pod-0-orders", "pod-0-orders-2", "pod-0-refunds"], await InstancesAsync("billing"));
        Assert.Equal(["pod-0"], await InstancesAsync("audit"));
        await host.StopAsync(Cancellation);

        async Task<string[]> InstancesAsync(string group) =>
            [
                .. (await kafka.Client.Admin.Groups.DescribeAsync(group, Cancellation))
                    .Members.Select(static member => member.InstanceId ?? "")
                    .Order(StringComparer.Ordinal),
            ];
    }

    [Fact]
    public async Task Moving_the_clock_of_TestKafka_fires_a_retry_topic()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        HostApplicationBuilder builder = Builder(kafka.BootstrapServers);
        builder.Configuration["Kafka:session.timeout.ms"] = "1800000";
        var ledger = new Ledger { Failures = 1 };
        builder.Services.AddSingleton<TimeProvider>(kafka.Clock).AddSingleton(ledger);
        builder.AddKafka("kafka").AddWorker<string, string, Billing>("orders", "billing", RetryLater);
        await kafka.CreateTopicAsync("later");
        await kafka.ProduceAsync("orders", null, "tea");
        using IHost host = builder.Build();
        await host.StartAsync(Cancellation);
        await kafka.NextAsync("later");
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(5));
        Assert.Empty(ledger.Billed);
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(5));
        await UntilAsync(() => Task.FromResult(!ledger.Billed.IsEmpty));
        await host.StopAsync(Cancellation);
        Assert.Equal(["tea"], ledger.Billed);
    }

    [Fact]
    public async Task A_clock_that_stands_still_holds_retries_but_not_the_client()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        HostApplicationBuilder builder = Builder(kafka.BootstrapServers);
        // Brokers refuse timestamps that are so far ahead.
        var clock = new FakeTimeProvider(kafka.Clock.GetUtcNow().AddYears(1));
        var ledger = new Ledger { Failures = 1 };
        builder.Services.AddSingleton<TimeProvider>(clock).AddSingleton(ledger);
        builder.AddKafka("kafka").AddWorker<string, string, Billing>("orders", "billing", RetryLater);
        await kafka.CreateTopicAsync("later");
        await kafka.ProduceAsync("orders", null, "tea");
        await kafka.ProduceAsync("orders", null, "coffee");
        using IHost host = builder.Build();
        await host.StartAsync(Cancellation);
        await UntilAsync(async () =>
            (await kafka.Client.Admin.Groups.OffsetsAsync("billing", null, Cancellation)).Any(static each => each.Offset == 2)
        );
        Assert.Equal(["coffee"], ledger.Billed);
        clock.Advance(TimeSpan.FromMinutes(10));
        await kafka.WaitUntilIdleAsync("billing");
        await host.StopAsync(Cancellation);
        Assert.Equal(["coffee", "tea"], ledger.Billed);
    }

    [Fact]
    public async Task Unknown_keys_are_named_at_any_depth_without_their_values()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        string[] known = ["Kafka:LingerMs", "Kafka:KAFKA:AutoOffsetReset", "Kafka:archive:client_id", "Kafka:archive:Unknown", "Logging:X"];
        string[] unknown = ["Kafka:LingerMsec", "Kafka:kafka:Producer:Acks", "Kafka:kafak:acks", "Kafka:Consumer:Tls:Password"];
        builder.Configuration.AddInMemoryCollection(
            known.Concat(unknown).Select(static key => KeyValuePair.Create(key, (string?)"secret"))
        );
        using var log = new LogCollector();
        builder.Services.AddSingleton<ILoggerFactory>(log);
        builder.AddKafka("kafka");
        builder.AddKafka("archive");
        await using ServiceProvider services = builder.Services.BuildServiceProvider();
        services.GetRequiredKeyedService<KafkaSource>("kafka");
        Assert.EndsWith(
            ": LingerMsec, Kafka:Consumer:Tls:Password, Kafka:kafak:acks, Kafka:kafka:Producer:Acks",
            Assert.Single(log.Lines),
            StringComparison.OrdinalIgnoreCase
        );
    }

    private static void RetryLater(WorkerBuilder worker) => worker.Retry(0, default).RetryTopic("later", TimeSpan.FromMinutes(10));

    private static HostApplicationBuilder Builder(string servers)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kafka"] = servers;
        return builder;
    }

    private static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!await condition())
            await polls.WaitForNextTickAsync(limit.Token);
    }

    private sealed class Ledger
    {
        public int Failures { get; set; }

        public ConcurrentQueue<string> Billed { get; } = new();
    }

    private sealed class Billing(Ledger ledger) : IRecordHandler<string, string>, IBatchHandler<string, string>
    {
        public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation)
        {
            if (ledger.Failures-- > 0)
                throw new InvalidOperationException("no stock");
            ledger.Billed.Enqueue(record.Value);
            return Task.CompletedTask;
        }

        public Task HandleAsync(IReadOnlyList<ConsumedRecord<string, string>> records, CancellationToken cancellation) =>
            Task.WhenAll(records.Select(record => HandleAsync(record, cancellation)));
    }
}

using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Hosting;
using Moldau.Testing;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>Gives each test a cluster with the topic "orders".</summary>
public abstract class ShopTest(Databases databases) : IAsyncLifetime
{
    protected static readonly OutboxOptions Quick = new() { LeaseTime = TimeSpan.FromSeconds(2) };

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected Databases Databases => databases;

    protected TestKafka Kafka { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Kafka = await StartKafkaAsync(new TestKafkaOptions());

    public async ValueTask DisposeAsync()
    {
        await Kafka.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected static async Task<TestKafka> StartKafkaAsync(TestKafkaOptions options)
    {
        Dictionary<string, string> keys = new() { ["auto.create.topics.enable"] = "false", ["group.min.session.timeout.ms"] = "1000" };
        TestKafka kafka = await TestKafka.StartAsync(options with { Configuration = keys, Timeout = TestApp.Patience });
        await kafka.Client.Admin.Topics.CreateAsync([new("orders", 1)], cancellation: Cancellation);
        return kafka;
    }

    protected async Task<string[]> ValuesAsync(string topic = "orders") =>
        [.. (await Kafka.ReadAllAsync(topic)).Select(static record => record.Value!)];

    private protected Task<TestApp> StartOutboxAsync(
        TestDatabase database,
        OutboxOptions? options = null,
        params IInterceptor[] interceptors
    ) => TestApp.StartAsync(database, Kafka.BootstrapServers, kafka => kafka.AddOutbox<ShopDb>(options ?? Quick), interceptors);

    private protected async Task<TestApp> StartOutboxAsync(
        Engine engine,
        OutboxOptions? options = null,
        params IInterceptor[] interceptors
    ) => await StartOutboxAsync(await databases.NewAsync(engine), options, interceptors);
}

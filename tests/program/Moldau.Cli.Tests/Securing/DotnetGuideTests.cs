using System.Globalization;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Cli.Tests.Services;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.EntityFrameworkCore;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Client.Security;
using Moldau.Client.Serialization;
using Moldau.Client.Sharing;
using Moldau.Connect;
using Moldau.Connect.Hosting;
using Moldau.Connect.Sinks;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Streams;
using Moldau.Streams.Hosting;

namespace Moldau.Cli.Tests.Securing;

/// <summary>Follows the guides of docs/dotnet on a cluster of <c>moldau security init</c>, with nothing but the properties that it writes.</summary>
public sealed class DotnetGuideTests : IAsyncDisposable
{
    private static readonly JsonTypeInfo<Order> OrderJson = JsonSerializerOptions.Web.GetTypeInfo<Order>();

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-guides-").FullName;
    private NodeProcess? node;
    private Dictionary<string, string> properties = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact(Timeout = 600_000)]
    public async Task An_order_passes_through_each_library()
    {
        await StartAsync();
        var given = new KafkaProperties(properties);
        await using KafkaClient client = KafkaClient.Create(given.ApplyTo(ClientOptions.For(properties["bootstrap.servers"])));
        string[] topics = ["orders", "invoices", "copies", "counts", "lines"];
        foreach (
            var created in await client.Admin.Topics.CreateAsync(
                [.. topics.Select(static name => new NewTopic(name, 1, 1))],
                cancellation: TestContext.Current.CancellationToken
            )
        )
            created.ThrowIfFailed();

        await using (var shop = (IAsyncDisposable)await StartShopAsync())
        {
            Assert.Equal("1", Encoding.UTF8.GetString((await FirstAsync(client, "counts")).Value.Span));
            await ((IHost)shop).StopAsync(Cancellation);
        }

        await CopyInTransactionAsync(client);
        await TakeFromQueueAsync(client, given);
        await ConnectAsync(client);
        await UseRegistryWithoutPropertiesAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (node is not null)
            await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private static async Task<ConsumedRecord> FirstAsync(KafkaClient client, string topic)
    {
        var options = new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted };
        await using var consumer = new Consumer(client, options);
        consumer.Assign([new TopicPartition(topic, 0)]);
        return await consumer.ReadAsync(Cancellation).FirstAsync(Cancellation);
    }

    private static async Task CopyInTransactionAsync(KafkaClient client)
    {
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions
            {
                GroupId = "copy",
                AutoCommit = false,
                OffsetReset = OffsetReset.Earliest,
            }
        );
        consumer.Subscribe(["invoices"]);
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = "copy" });
        await using Transaction transaction = await producer.BeginTransactionAsync(consumer, Cancellation);
        foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromMinutes(1), Cancellation))
            await transaction.EnqueueAsync(new ProducerRecord("copies", record.Key, record.Value), Cancellation);
        await transaction.CommitAsync(Cancellation);
    }

    private static async Task TakeFromQueueAsync(KafkaClient client, KafkaProperties given)
    {
        await client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, "queue"),
            [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")],
            cancellation: Cancellation
        );
        using var registry = SchemaRegistryClient.Create(given);
        await using var queue = new ShareConsumer<string, Order>(
            client,
            new ShareConsumerOptions { GroupId = "queue" },
            SerdeSet.Default.With(registry.Json(OrderJson))
        );
        queue.Subscribe(["copies"]);
        Assert.Equal(new Order("tea"), (await queue.ReadAsync(Cancellation).FirstAsync(Cancellation)).Value);
    }

    private async Task StartAsync()
    {
        string[] init =
        [
            "security",
            "init",
            Path.Combine(folder, "cluster"),
            "--cluster",
            ServiceCluster.NextAddress(),
            "--registry",
            $"{FreePorts.NextPair()}",
        ];
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                init,
                null,
                new Dictionary<string, string>(),
                TimeSpan.FromMinutes(2),
                Cancellation
            )
        ).Succeeded();
        properties = File.ReadLines(Path.Combine(folder, "cluster", "admin.properties"))
            .Select(static line => line.Split('=', 2))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node = new NodeProcess(new FromItsFile(), new NodeSetup(Path.Combine(folder, "cluster", "node1"), FreePorts.NextPair()));
        node.Said += line => _ = line.StartsWith("Stop it", StringComparison.Ordinal) && ready.TrySetResult();
        node.Start();
        await ready.Task.WaitAsync(TimeSpan.FromMinutes(2), Cancellation);
    }

    // The outbox, a worker with an inbox and a producer, and a stream application, all with schemas.
    private async Task<IHost> StartShopAsync()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            properties.Select(static each => KeyValuePair.Create($"Kafka:{each.Key}", (string?)each.Value))
        );
        builder.Services.AddDbContext<ShopDb>(db => db.UseSqlite($"Data Source={Path.Combine(folder, "shop.db")};Pooling=False"));
        builder
            .AddKafka("kafka")
            .UseSerdes(SchemaRegistryClient.Create, static (registry, serdes) => serdes.With(registry.Json(OrderJson)))
            .AddOutbox<ShopDb>()
            .AddProducer<string, Order>("invoices")
            .AddWorker<string, Order, Billing>("orders", group: "billing", static worker => worker.WithInbox<ShopDb>())
            .AddStreams(
                "shop",
                static app =>
                    app.Stream<string, Order>("invoices")
                        .GroupByKey()
                        .Count("n")
                        .ToStream()
                        .Select(static count => count.ToString(CultureInfo.InvariantCulture))
                        .To("counts"),
                static options => options with { Storage = StateStorage.InMemory() }
            );
        IHost host = builder.Build();
        await using (AsyncServiceScope scope = host.Services.CreateAsyncScope())
        {
            var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
            await db.Database.EnsureCreatedAsync(Cancellation);
            scope.ServiceProvider.GetRequiredService<Outbox>().Add("orders", "anna", new Order("tea"));
            await db.SaveChangesAsync(Cancellation);
        }

        await host.StartAsync(Cancellation);
        return host;
    }

    private async Task ConnectAsync(KafkaClient client)
    {
        string file = Path.Combine(folder, "lines.txt");
        await File.WriteAllTextAsync(file, "tea\n", Cancellation);
        Dictionary<string, string> settings = new()
        {
            ["group.id"] = "connect",
            ["listeners"] = "http://127.0.0.1:0",
            ["offset.storage.partitions"] = "1",
            ["moldau.allowed.paths"] = folder,
            ["value.converter"] = "io.confluent.connect.avro.AvroConverter",
        };
        foreach ((string key, string value) in properties)
        {
            bool isOfRegistry =
                key.StartsWith("schema.registry.", StringComparison.Ordinal) || key.StartsWith("basic.auth.", StringComparison.Ordinal);
            settings[isOfRegistry ? $"value.converter.{key}" : key] = value;
            if (!isOfRegistry)
                settings[$"producer.{key}"] = value;
        }

        await using ConnectWorker worker = await ConnectWorker.StartAsync(
            new() { Properties = settings, Plugins = new ConnectPlugins().AddSinks() },
            Cancellation
        );
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(worker.Url) };
        Dictionary<string, string> connector = new()
        {
            ["connector.class"] = "FileStreamSource",
            ["file"] = file,
            ["topic"] = "lines",
        };
        using HttpResponseMessage response = await http.PutAsJsonAsync("/connectors/lines/config", connector, Cancellation);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Cancellation));
        Assert.EndsWith("tea", Encoding.UTF8.GetString((await FirstAsync(client, "lines")).Value.Span), StringComparison.Ordinal);
    }

    private async Task UseRegistryWithoutPropertiesAsync()
    {
        string[] login = properties["basic.auth.user.info"].Split(':', 2);
        var options = SchemaRegistryOptions.For(properties["schema.registry.url"]) with
        {
            User = login[0],
            Password = login[1],
            Retries = 0,
        };
        using var trusting = new SchemaRegistryClient(
            options with
            {
                Tls = new TlsOptions { TrustStoreLocation = properties["ssl.truststore.location"] },
            }
        );
        using var distrusting = new SchemaRegistryClient(options);
        Assert.NotNull(await trusting.GetAsync(1, Cancellation));
        await Assert.ThrowsAsync<SchemaRegistryException>(async () => await distrusting.GetAsync(1, Cancellation));
    }

    private sealed record Order(string Item);

    private sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddOutboxTables().AddInboxTables();
    }

    private sealed class Billing(Producer<string, Order> invoices) : IRecordHandler<string, Order>
    {
        public Task HandleAsync(ConsumedRecord<string, Order> order, CancellationToken cancellation) =>
            invoices.ProduceAsync(order.Key, order.Value, cancellation);
    }

    private sealed class FromItsFile : NodeProgram
    {
        // For speed only.
        private static readonly string[] Settings =
        [
            "group.initial.rebalance.delay.ms=0",
            "offsets.topic.num.partitions=1",
            "transaction.state.log.num.partitions=1",
            "share.coordinator.state.topic.num.partitions=1",
        ];

        public override string Name => "moldau";

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

        public override System.Diagnostics.ProcessStartInfo Start(NodeSetup setup) =>
            ChildProcess.Describe(
                MoldauCli.Executable,
                ["start", "--config", setup.PropertiesFile, .. Settings.SelectMany(static each => (string[])["--set", each])]
            );
    }
}

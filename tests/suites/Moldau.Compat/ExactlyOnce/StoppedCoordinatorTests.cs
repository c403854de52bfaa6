using System.Collections.Concurrent;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Tests clients that are built on librdkafka while the coordinator of their group is away.</summary>
[Trait("category", "long")]
public sealed class StoppedCoordinatorTests
{
    private const string Topic = "orders",
        Group = "billing";

    private static readonly TimeSpan Patience = ConfluentClient.Patience;

    [Theory]
    [InlineData("confluent-kafka-dotnet", false, false)]
    [InlineData("streamiz-dotnet", true, true)]
    public async Task A_producer_sends_offsets_after_a_pause_and_an_admin_lists_groups(string software, bool isKilled, bool createsTopics)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var moldau = new MoldauProgram(MoldauProgram.BuiltExecutable());
        await using var cluster = new MovingCluster(moldau);
        await cluster.StartAsync(moldau, token);
        using IAdminClient admin = cluster.Client.Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = 1 }]);
        using IConsumer<byte[], byte[]> consumer = cluster.Client.Consumer(Group).Build();
        using IProducer<byte[]?, byte[]?> producer = Transactional(cluster, "tx", software, createsTopics);
        using IProducer<byte[]?, byte[]?> patient = Transactional(cluster, "patient", software, createsTopics);
        await TransactAsync(producer, consumer, 1);
        await TransactAsync(patient, consumer, 2);
        int coordinator = (await admin.DescribeConsumerGroupsAsync([Group])).ConsumerGroupDescriptions[0].Coordinator.Id;

        await (isKilled ? cluster.KillAsync(coordinator - 1) : cluster.StopAsync(coordinator - 1));
        await UntilFencedAsync(admin, token);

        await MeasureAsync("transaction after a pause", () => TransactAsync(producer, consumer, 3));
        using IAdminClient monitor = cluster.Client.Admin();
        Assert.Equal(MovingCluster.Size - 1, monitor.GetMetadata(Topic, Patience).Brokers.Count);
        Assert.Equal(Group, Assert.Single((await monitor.ListConsumerGroupsAsync()).Valid).GroupId);
        Assert.Equal(Group, Assert.Single(monitor.ListGroups(Patience)).Group);

        // The broker's return does not correct the cache.
        await (isKilled ? cluster.RestartAsync(coordinator - 1, token) : cluster.ReplaceAsync(coordinator - 1, moldau, token));
        await MeasureAsync("transaction after the return", () => TransactAsync(patient, consumer, 4));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_producer_sends_offsets_throughout_a_rolling_restart(bool isKilled)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var moldau = new MoldauProgram(MoldauProgram.BuiltExecutable());
        await using var cluster = new MovingCluster(moldau);
        await cluster.StartAsync(moldau, token);
        using IAdminClient admin = cluster.Client.Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = 1 }]);
        using IConsumer<byte[], byte[]> consumer = cluster.Client.Consumer(Group).Build();
        using IProducer<byte[]?, byte[]?> busy = Transactional(cluster, "busy", "streamiz-dotnet", createsTopics: false);
        using IProducer<byte[]?, byte[]?> pausing = Transactional(cluster, "pausing", "confluent-kafka-dotnet", createsTopics: false);
        long offset = 0;
        await TransactAsync(pausing, consumer, ++offset);

        for (int node = 0; node < MovingCluster.Size; node++)
        {
            await TransactAsync(busy, consumer, ++offset);
            await MeasureAsync($"node {node + 1} leaves", () => TransactDuringAsync(LeaveAsync(node)));
            await MeasureAsync("transaction after a pause", () => TransactAsync(pausing, consumer, ++offset));
            await TransactDuringAsync(isKilled ? cluster.RestartAsync(node, token) : cluster.ReplaceAsync(node, moldau, token));
        }

        Assert.Equal(offset, Assert.Single(consumer.Committed([new TopicPartition(Topic, 0)], Patience)).Offset.Value);
        Assert.Equal(offset, cluster.Client.ReadAll(Topic).Count);

        async Task LeaveAsync(int node)
        {
            await (isKilled ? cluster.KillAsync(node) : cluster.StopAsync(node));
            using IAdminClient watcher = cluster.Client.Admin();
            await UntilFencedAsync(watcher, token);
        }

        async Task TransactDuringAsync(Task change)
        {
            for (var pace = new PollPace(TimeSpan.FromMilliseconds(100)); !change.IsCompleted; await pace.PauseAsync(token))
                await TransactAsync(busy, consumer, ++offset);
            await change;
        }
    }

    [Fact]
    public async Task A_producer_that_works_between_its_offsets_and_its_commit_keeps_its_connections()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var moldau = new MoldauProgram(MoldauProgram.BuiltExecutable());
        await using var cluster = new MovingCluster(moldau);
        await cluster.StartAsync(moldau, token);
        using IAdminClient admin = cluster.Client.Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = 1 }]);
        using IConsumer<byte[], byte[]> consumer = cluster.Client.Consumer(Group).Build();
        ConcurrentQueue<string> log = [];
        using IProducer<byte[]?, byte[]?> producer = cluster.Client.Producer(
            static config => (config.TransactionalId, config.Debug) = ("slow", "broker"),
            (_, line) => log.Enqueue(line.Message)
        );
        producer.InitTransactions(Patience);
        await TransactAsync(producer, consumer, 1);
        log.Clear();

        for (int offset = 2; offset <= 4; offset++)
        {
            producer.BeginTransaction();
            producer.SendOffsetsToTransaction([new TopicPartitionOffset(Topic, 0, offset)], consumer.ConsumerGroupMetadata, Patience);
            await Task.Delay(TimeSpan.FromSeconds(3), token);
            producer.CommitTransaction(Patience);
        }

        Assert.DoesNotContain(log, static line => line.Contains("UP -> DOWN", StringComparison.Ordinal));
        Assert.Equal(4, Assert.Single(consumer.Committed([new TopicPartition(Topic, 0)], Patience)).Offset.Value);
    }

    // Prints the duration of each call. With MOLDAU_EXE of another release, that gives a comparison.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Clients_without_transactions_fail_over_and_administer_meanwhile(bool isKilled)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var moldau = new MoldauProgram(MoldauProgram.BuiltExecutable());
        await using var cluster = new MovingCluster(moldau);
        await cluster.StartAsync(moldau, token);
        using (IProducer<byte[]?, byte[]?> transactional = cluster.Client.Producer(static config => config.TransactionalId = "tx"))
            transactional.InitTransactions(Patience);
        using IAdminClient admin = cluster.Client.Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = MovingCluster.Size }]);
        using IProducer<byte[]?, byte[]?> producer = cluster.Client.Producer();
        using IConsumer<byte[], byte[]> consumer = cluster
            .Client.Consumer(Group, static config => config.EnablePartitionEof = false)
            .Build();
        consumer.Subscribe(Topic);
        await ProduceAsync(producer);
        await ConsumeAsync();
        // An admin client that has cached the coordinator waits for it in vain, as on Kafka.
        using IAdminClient finder = cluster.Client.Admin();
        int coordinator = (await finder.DescribeConsumerGroupsAsync([Group])).ConsumerGroupDescriptions[0].Coordinator.Id;

        await (isKilled ? cluster.KillAsync(coordinator - 1) : cluster.StopAsync(coordinator - 1));

        await MeasureAsync("produce", () => ProduceAsync(producer));
        await MeasureAsync("consume and commit", ConsumeAsync);
        await UntilFencedAsync(admin, token);
        await AdministerAsync("admin", admin);
        using IAdminClient monitor = cluster.Client.Admin();
        monitor.GetMetadata(Topic, Patience);
        await AdministerAsync("admin that has asked for a topic", monitor);
        using IProducer<byte[]?, byte[]?> later = cluster.Client.Producer();
        await MeasureAsync("new producer", () => ProduceAsync(later));

        static Task ProduceAsync(IProducer<byte[]?, byte[]?> sender) =>
            Task.WhenAll(
                Enumerable.Range(0, MovingCluster.Size).Select(each => ConfluentClient.ProduceAsync(sender, Topic, ["record"], each))
            );

        Task ConsumeAsync() =>
            Task.Run(
                () =>
                {
                    for (int read = 0; read < MovingCluster.Size; read++)
                        Assert.NotNull(consumer.Consume(Patience));
                    consumer.Commit();
                },
                token
            );
    }

    private static IProducer<byte[]?, byte[]?> Transactional(MovingCluster cluster, string id, string software, bool createsTopics)
    {
        IProducer<byte[]?, byte[]?> producer = cluster.Client.Producer(config =>
        {
            (config.TransactionalId, config.AllowAutoCreateTopics) = (id, createsTopics);
            (config.TopicMetadataRefreshIntervalMs, config.MetadataMaxAgeMs) = (500, 900_000);
            config.Set("client.software.name", software);
        });
        producer.InitTransactions(Patience);
        return producer;
    }

    // The call that hangs ignores its timeout. Without the flush, the connection to a new leader could end the hang by chance.
    private static Task TransactAsync(IProducer<byte[]?, byte[]?> producer, IConsumer<byte[], byte[]> consumer, long offset) =>
        Task.Run(() =>
            {
                producer.BeginTransaction();
                producer.Produce(Topic, new Message<byte[]?, byte[]?> { Value = [1] });
                producer.Flush(Patience);
                producer.SendOffsetsToTransaction([new TopicPartitionOffset(Topic, 0, offset)], consumer.ConsumerGroupMetadata, Patience);
                producer.CommitTransaction(Patience);
            })
            .WaitAsync(Patience, TestContext.Current.CancellationToken);

    // A producer refreshes its metadata in between.
    private static async Task UntilFencedAsync(IAdminClient admin, CancellationToken token)
    {
        var pace = new PollPace(TimeSpan.FromSeconds(1));
        for (int without = 0; without < 3; await pace.PauseAsync(token))
            without += admin.GetMetadata(Patience).Brokers.Count < MovingCluster.Size ? 1 : 0;
    }

    private static async Task AdministerAsync(string who, IAdminClient admin)
    {
        string name = who.Replace(' ', '-');
        await MeasureAsync($"{who}: list groups", async () =>
            Assert.Equal(Group, Assert.Single((await admin.ListConsumerGroupsAsync()).Valid).GroupId)
        );
        await MeasureAsync($"{who}: describe a group", () => admin.DescribeConsumerGroupsAsync([Group]));
        await MeasureAsync($"{who}: describe a topic", () => admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([Topic])));
        await MeasureAsync($"{who}: describe configs", () =>
            admin.DescribeConfigsAsync([new ConfigResource { Type = ResourceType.Topic, Name = Topic }])
        );
        await MeasureAsync($"{who}: create a topic", () => admin.CreateTopicsAsync([
                new TopicSpecification
                {
                    Name = name,
                    NumPartitions = 1,
                    ReplicationFactor = 2,
                },
            ]));
    }

    private static async Task MeasureAsync(string call, Func<Task> run)
    {
        long begun = TimeProvider.System.GetTimestamp();
        try
        {
            await run();
        }
        finally
        {
            TestContext.Current.TestOutputHelper!.WriteLine(
                $"{call}: {(long)TimeProvider.System.GetElapsedTime(begun).TotalMilliseconds} ms"
            );
        }
    }
}

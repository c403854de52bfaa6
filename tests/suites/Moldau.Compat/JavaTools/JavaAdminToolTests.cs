using Confluent.Kafka;
using Moldau.Client.Sharing;
using Moldau.Compat.Confluent;
using Moldau.Processes;
using KafkaClient = Moldau.Client.KafkaClient;

namespace Moldau.Compat.JavaTools;

/// <summary>Apache Kafka's own tools for topics, configurations, groups and transactions.</summary>
[Trait("category", "long")]
public sealed class JavaAdminToolTests(NodeFixture node)
{
    private readonly KafkaPeer _peer = Client.RequirePeer();

    [Fact]
    public async Task A_topic_that_exists_is_refused_by_name()
    {
        string topic = await CreatedAsync("java-twice");

        Finished refused = await ToolAsync("topics", "--create", "--topic", topic);

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains($"Topic '{topic}' already exists.", refused.Output);
    }

    [Fact]
    public async Task Topics_are_created_listed_described_extended_and_deleted()
    {
        string topic = await CreatedAsync("java-topics", "--partitions", "3", "--config", "retention.ms=3600000");
        (await ToolAsync("topics", "--alter", "--topic", topic, "--partitions", "4")).Succeeded();

        string[] described = (await ToolAsync("topics", "--describe", "--topic", topic)).Succeeded().Lines;
        Assert.Contains("PartitionCount: 4\tReplicationFactor: 1", described[0]);
        Assert.Contains("retention.ms=3600000", described[0]);
        Assert.Equal(4, described.Count(line => line.Contains("Leader: 1\tReplicas: 1\tIsr: 1", StringComparison.Ordinal)));
        Assert.Contains(topic, (await ToolAsync("topics", "--list")).Succeeded().Lines);

        (await ToolAsync("topics", "--delete", "--topic", topic)).Succeeded();
        Assert.DoesNotContain(topic, (await ToolAsync("topics", "--list")).Succeeded().Lines);
    }

    [Fact]
    public async Task Configurations_are_changed_and_described()
    {
        string topic = await CreatedAsync("java-configs");
        string[] ofTopic = ["--entity-type", "topics", "--entity-name", topic];
        (
            await ToolAsync("configs", ["--alter", .. ofTopic, "--add-config", "retention.ms=123456,cleanup.policy=[compact,delete]"])
        ).Succeeded();

        string output = (await ToolAsync("configs", ["--describe", .. ofTopic])).Succeeded().Output;

        Assert.Contains("retention.ms=123456 sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:retention.ms=123456", output);
        Assert.Contains("cleanup.policy=compact,delete", output);
        Finished refused = await ToolAsync("configs", ["--alter", .. ofTopic, "--add-config", "retention.ms=soon"]);
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("InvalidConfigurationException", refused.Output + refused.Errors);
    }

    [Fact]
    public async Task Groups_are_listed_described_reset_and_deleted()
    {
        string topic = await CreatedAsync("java-groups"),
            group = topic + "-group";
        (await ToolAsync("console-producer", ["--topic", topic], "a\nb\nc\n")).Succeeded();
        (
            await ToolAsync(
                "console-consumer",
                "--topic",
                topic,
                "--group",
                group,
                "--from-beginning",
                "--max-messages",
                "2",
                "--timeout-ms",
                "60000"
            )
        ).Succeeded();

        Assert.Contains(group, (await ToolAsync("consumer-groups", "--list")).Succeeded().Lines);
        string row = Row(await ToolAsync("consumer-groups", "--describe", "--group", group), group);
        Assert.StartsWith($"{group} {topic} 0 2 3 1 ", row);
        string reset = Row(
            await ToolAsync("consumer-groups", "--reset-offsets", "--to-earliest", "--group", group, "--topic", topic, "--execute"),
            group
        );
        Assert.Equal($"{group} {topic} 0 0", reset);
        (await ToolAsync("consumer-groups", "--delete", "--group", group)).Succeeded();
        Assert.DoesNotContain(group, (await ToolAsync("consumer-groups", "--list")).Succeeded().Lines);
    }

    [Fact]
    public async Task Share_groups_are_listed_described_reset_and_deleted()
    {
        string topic = await CreatedAsync("java-shares"),
            group = topic + "-group";
        string[] ofGroup = ["--entity-type", "groups", "--entity-name", group];
        (await ToolAsync("configs", ["--alter", .. ofGroup, "--add-config", "share.auto.offset.reset=earliest"])).Succeeded();
        (await ToolAsync("console-producer", ["--topic", topic], "a\nb\nc\n")).Succeeded();
        string[] consume = ["--topic", topic, "--group", group, "--max-messages", "3", "--timeout-ms", "60000"];
        Assert.Equal(["a", "b", "c"], (await ToolAsync("console-share-consumer", consume)).Succeeded().Lines);

        Assert.Contains(group, (await ToolAsync("share-groups", "--list")).Succeeded().Lines);
        // The last two columns are the start offset and the lag.
        Assert.Matches($@"^{group} {topic} 0 \d 0$", Row(await ToolAsync("share-groups", "--describe", "--group", group), group));
        (await ToolAsync("share-groups", "--reset-offsets", "--to-earliest", "--group", group, "--topic", topic, "--execute")).Succeeded();
        Assert.Equal($"{group} {topic} 0 0 3", Row(await ToolAsync("share-groups", "--describe", "--group", group), group));
        Finished forgotten = await ToolAsync("share-groups", "--delete-offsets", "--group", group, "--topic", topic);
        Assert.Equal($"{topic} Successful", Row(forgotten, topic));
        (await ToolAsync("share-groups", "--delete", "--group", group)).Succeeded();
        Assert.DoesNotContain(group, (await ToolAsync("share-groups", "--list")).Succeeded().Lines);
    }

    [Fact]
    public async Task Members_of_consumer_and_share_groups_are_described()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        string topic = await CreatedAsync("java-members"),
            consumers = topic + "-consumers",
            workers = topic + "-workers";
        using IConsumer<byte[], byte[]> consumer = new ConfluentClient(node)
            .Consumer(consumers, static config => config.GroupProtocol = GroupProtocol.Consumer)
            .Build();
        consumer.Subscribe(topic);
        await using KafkaClient client = KafkaClient.Create(node.Bootstrap);
        await using var worker = new ShareConsumer(client, new ShareConsumerOptions { GroupId = workers });
        worker.Subscribe([topic]);
        // The end of the empty partition is reported once it is assigned.
        Assert.NotNull(consumer.Consume(ConfluentClient.Patience));
        for (int poll = 0; poll < 60 && worker.Assignment.Count == 0; poll++)
            await worker.PollAsync(TimeSpan.FromSeconds(1), token);

        Assert.Matches(@"\(1\) uniform Stable 1$", await DescribeAsync("consumer-groups", consumers, "--state"));
        Assert.Matches(" rdkafka 1$", await DescribeAsync("consumer-groups", consumers, "--members"));
        Assert.Matches(@"\(1\) Stable 1$", await DescribeAsync("share-groups", workers, "--state"));
        Assert.Matches($" 1 {topic}:0$", await DescribeAsync("share-groups", workers, "--members"));
        consumer.Close();

        async Task<string> DescribeAsync(string tool, string group, string option) =>
            Row(await ToolAsync(tool, "--describe", "--group", group, option), group);
    }

    [Fact]
    public async Task A_transaction_is_aborted_in_one_partition()
    {
        string topic = await CreatedAsync("java-abort");
        string[] ofPartition = ["--topic", topic, "--partition", "0"];
        using IProducer<byte[]?, byte[]?> producer = new ConfluentClient(node).Producer(config =>
            (config.TransactionalId, config.TransactionTimeoutMs) = (topic + "-id", 10 * 60_000)
        );
        producer.InitTransactions(ConfluentClient.Patience);
        producer.BeginTransaction();
        await ConfluentClient.ProduceAsync(producer, topic, ["a"]);

        // It does not hang, because its coordinator knows it.
        Finished hanging = await ToolAsync("transactions", ["find-hanging", .. ofPartition, "--max-transaction-timeout", "0"]);
        Assert.DoesNotContain(topic, hanging.Succeeded().Output);
        (await ToolAsync("transactions", ["abort", .. ofPartition, "--start-offset", "0"])).Succeeded();
        // The last column is the first offset of the open transaction.
        Assert.Matches(@"\sNone\s*$", (await ToolAsync("transactions", ["describe-producers", .. ofPartition])).Succeeded().Lines[^1]);
    }

    [Fact]
    public async Task Transactions_are_listed_described_and_terminated()
    {
        string topic = await CreatedAsync("java-transactions"),
            id = topic + "-id";
        using IProducer<byte[]?, byte[]?> producer = new ConfluentClient(node).Producer(config =>
            (config.TransactionalId, config.TransactionTimeoutMs) = (id, 10 * 60_000)
        );
        producer.InitTransactions(ConfluentClient.Patience);
        producer.BeginTransaction();
        await ConfluentClient.ProduceAsync(producer, topic, ["a"]);

        Assert.Matches($@"^{id} 1 \d+ Ongoing$", Row(await ToolAsync("transactions", "list"), id));
        Assert.Contains($"{topic}-0", (await ToolAsync("transactions", "describe", "--transactional-id", id)).Succeeded().Output);
        // The last column is the first offset of the open transaction.
        string[] producers = (await ToolAsync("transactions", "describe-producers", "--topic", topic, "--partition", "0"))
            .Succeeded()
            .Lines;
        Assert.Matches(@"\s0\s*$", producers[^1]);

        (await ToolAsync("transactions", "forceTerminateTransaction", "--transactionalId", id)).Succeeded();
        Assert.Matches($@"^{id} 1 \d+ Empty$", Row(await ToolAsync("transactions", "list"), id));
        Assert.ThrowsAny<KafkaException>(() => producer.CommitTransaction(ConfluentClient.Patience));
    }

    [Fact]
    public async Task Offsets_are_got_from_both_ends()
    {
        string topic = await CreatedAsync("java-offsets", "--partitions", "2");
        (
            await ToolAsync(
                "console-producer",
                ["--topic", topic, "--reader-property", "parse.key=true", "--reader-property", "key.separator=:"],
                "k:a\nk:b\n"
            )
        ).Succeeded();

        string[] latest = (await ToolAsync("get-offsets", "--topic", topic)).Succeeded().Lines;
        string[] earliest = (await ToolAsync("get-offsets", "--topic", topic, "--time", "earliest")).Succeeded().Lines;

        Assert.Equal(2, latest.Sum(line => int.Parse(line.Split(':')[2])));
        Assert.Equal([$"{topic}:0:0", $"{topic}:1:0"], earliest);
    }

    [Fact]
    public async Task Every_api_that_is_advertised_is_usable_by_the_java_client()
    {
        string[] lines = (await ToolAsync("broker-api-versions")).Succeeded().Lines;

        Assert.StartsWith($"{node.Bootstrap} (id: 1 rack: null isFenced: false) -> (", lines[0]);
        Assert.Contains(lines, line => line.Trim() == "Produce(0): 0 to 13 [usable: 13],");
        Assert.Contains(lines, line => line.Trim() == "Fetch(1): 4 to 18 [usable: 18],");
        Assert.Contains(lines, line => line.Trim() == "JoinGroup(11): 0 to 9 [usable: 9],");
    }

    private static string Row(Finished finished, string group) =>
        string.Join(
            ' ',
            finished
                .Succeeded()
                .Lines.Single(line => line.StartsWith(group, StringComparison.Ordinal))
                .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
        );

    private async Task<string> CreatedAsync(string name, params string[] options)
    {
        string topic = NodeFixture.Name(name);
        (await ToolAsync("topics", ["--create", "--topic", topic, .. options])).Succeeded();
        return topic;
    }

    private Task<Finished> ToolAsync(string tool, params string[] arguments) => ToolAsync(tool, arguments, null);

    private Task<Finished> ToolAsync(string tool, string[] arguments, string? input) =>
        _peer.RunToolAsync([tool, "--bootstrap-server", node.Bootstrap, .. arguments], input, token: TestContext.Current.CancellationToken);
}

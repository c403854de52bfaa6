using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Operations.Diagnosing;
using Moldau.Protocol;
using Moldau.Protocol.Compression;
using Moldau.Testing;
using static Moldau.Cli.Fixtures.Diagnosing.Application;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Lets clients misbehave, and expects the client, its user and address, and the setting.</summary>
public sealed class ClientDiagnosisTests : IAsyncLifetime
{
    private const string Topic = "orders",
        Who = "shop (user ANONYMOUS, 127.0.0.1)";

    private TestKafka kafka = null!;
    private KafkaClient shop = null!;

    private string Bootstrap => kafka.BootstrapServers;

    public async ValueTask InitializeAsync()
    {
        kafka = await TestKafka.StartAsync();
        shop = ClientOf(Bootstrap, "shop");
    }

    public async ValueTask DisposeAsync()
    {
        await shop.DisposeAsync();
        await kafka.DisposeAsync();
    }

    [Fact]
    public async Task A_partition_with_most_records_is_named_with_its_keys()
    {
        await kafka.CreateTopicAsync(Topic, 6);
        await kafka.CreateTopicAsync("even", 6);
        await WriteAsync(shop, 1000, static i => new ProducerRecord(Topic, Bytes(i % 10 == 0 ? $"user-{i}" : "guest"), Noise(10)));
        await WriteAsync(shop, 1000, static i => new ProducerRecord("even", Bytes($"user-{i}"), Noise(10)));
        int partition = (await kafka.ProduceAsync(Topic, "guest", "")).Partition.Partition;
        (Finding finding, Diagnosis diagnosis) = await ExpectAsync(
            Bootstrap,
            RuleNames.HotPartition,
            [$"Partition orders-{partition} gets 9", "have the key 'guest'"]
        );
        Assert.Equal([finding], diagnosis.Findings);
    }

    [Fact]
    public async Task A_partition_with_most_bytes_is_named_although_the_numbers_of_records_are_even()
    {
        await kafka.CreateTopicAsync(Topic, 3);
        await WriteAsync(shop, 300, static i => new ProducerRecord(Topic, Bytes($"user-{i % 3}"), Noise(i % 3 == 2 ? 50_000 : 10))
        {
            Partition = i % 3,
        });
        await ExpectAsync(Bootstrap, RuleNames.HotPartition, ["Partition orders-2 gets 100 % of the bytes", "have the key 'user-2'"]);
    }

    [Fact]
    public async Task A_consumer_that_has_asked_for_deleted_records_is_named_after_it_has_gone_on()
    {
        await kafka.CreateTopicAsync(Topic);
        await WriteAsync(kafka.Client, 30, static _ => new ProducerRecord(Topic, Noise(10)));
        var partition = new TopicPartition(Topic, 0);
        await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [partition] = 25 });
        await using var consumer = new Consumer(shop, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([partition]);
        consumer.Seek(partition, 5);
        await UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromMilliseconds(100), Cancellation)).Count > 0);
        await ExpectAsync(Bootstrap, RuleNames.ClientErrors, [Who, "OFFSET_OUT_OF_RANGE"]);
        await ExpectAsync(Bootstrap, RuleNames.OffsetsSkipped, [Who, "OFFSET_OUT_OF_RANGE", "skipped 20 records"]);
    }

    [Fact]
    public async Task Records_without_keys_are_hot_only_beyond_what_a_sticky_partitioner_sends_to_one_partition()
    {
        await kafka.CreateTopicAsync(Topic, 3);
        await WriteAsync(shop, 500, static _ => new ProducerRecord(Topic, Noise(10)) { Partition = 1 });
        Assert.Empty((await ExamineAsync(Bootstrap)).Findings);
        await WriteAsync(shop, 500, static _ => new ProducerRecord(Topic, Noise(1000)) { Partition = 1 });
        await ExpectAsync(Bootstrap, RuleNames.HotPartition, ["Partition orders-1 gets 100 %", "They have no keys."]);
    }

    [Fact]
    public async Task Refused_records_are_named_with_client_and_limit_and_are_forgotten_later()
    {
        await kafka.CreateTopicAsync(Topic, 1, new Dictionary<string, string> { ["max.message.bytes"] = "1000" });
        await using var producer = new Producer(shop);
        await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(new ProducerRecord(Topic, Noise(2000))));
        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.RecordsRefused,
            ["Topic orders", Who, "MESSAGE_TOO_LARGE", "max.message.bytes=1000"]
        );
        Assert.StartsWith(
            "moldau topic alter orders --config max.message.bytes=4",
            Assert.Single(CommandsOf(finding)),
            StringComparison.Ordinal
        );

        await kafka.AdvanceAsync(TimeSpan.FromMinutes(3));
        Assert.Equal(Severity.Notice, Assert.Single((await ExamineAsync(Bootstrap)).Findings).Severity);
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(8));
        Assert.Empty((await ExamineAsync(Bootstrap)).Findings);
    }

    [Fact]
    public async Task A_throttled_client_is_named_with_its_quota()
    {
        await kafka.CreateTopicAsync(Topic);
        await kafka.Client.Admin.Quotas.AlterAsync(
            [new QuotaEntityPart(QuotaEntityType.ClientId, "shop")],
            new Dictionary<string, double?> { ["producer_byte_rate"] = 10_000 }
        );
        await using Application eager = Writing(Bootstrap, "shop", new ProducerOptions(), static (producer, stop) =>
            producer.ProduceAsync(new ProducerRecord(Topic, Noise(10_000)), stop)
        );
        await ExpectAsync(Bootstrap, RuleNames.ClientThrottled, [Who, "producer_byte_rate=10000"]);
    }

    [Fact]
    public async Task A_client_that_asks_in_a_loop_floods_with_requests()
    {
        for (int i = 0; i < 1000; i++)
            await shop.Admin.Topics.ListAsync();
        (Finding finding, _) = await ExpectAsync(Bootstrap, RuleNames.ClientFloods, [Who, "Metadata requests a second"]);
        Assert.Equal(["moldau quota set request_percentage=10 --client-id shop"], CommandsOf(finding));
    }

    [Fact]
    public async Task A_client_that_connects_for_each_request_floods_with_connections()
    {
        for (int i = 0; i < 120; i++)
        {
            await using KafkaClient brief = ClientOf(Bootstrap, "shop");
            await brief.Admin.Topics.ListAsync();
        }

        await ExpectAsync(Bootstrap, RuleNames.ClientFloods, [Who, "with connections"]);
    }

    [Fact]
    public async Task A_client_floods_with_records_only_if_there_are_others()
    {
        await kafka.CreateTopicAsync(Topic);
        await WriteAsync(shop, 40, static _ => new ProducerRecord(Topic, Noise(500_000)));
        Assert.Empty((await ExamineAsync(Bootstrap)).Findings);
        await kafka.ProduceAsync(Topic, null, new string('x', 1000));
        await ExpectAsync(Bootstrap, RuleNames.ClientFloods, [Who, "with records", "to orders"]);
    }

    [Fact]
    public async Task A_producer_that_waits_for_each_record_is_told_to_linger()
    {
        await kafka.CreateTopicAsync(Topic);
        await WriteAsync(kafka.Client, 5000, static _ => new ProducerRecord(Topic, Noise(10)));
        await using var producer = new Producer(shop, new ProducerOptions { Linger = TimeSpan.Zero });
        for (int i = 0; i < 200; i++)
            await producer.ProduceAsync(new ProducerRecord(Topic, Noise(10)));
        (Finding finding, Diagnosis diagnosis) = await ExpectAsync(
            Bootstrap,
            RuleNames.ProducerUnbatched,
            [Who, "one record a request", "to orders"]
        );
        Assert.Contains("linger.ms", finding.Remedies[0].Text, StringComparison.Ordinal);
        Assert.Equal([finding], diagnosis.Findings);
    }

    [Fact]
    public async Task Compression_is_advised_only_where_it_is_off_and_would_halve_the_bytes()
    {
        static ProducerRecord Order(int i) =>
            new(Topic, Bytes($$"""{"order":{{i}},"customer":"somebody@example.com","state":"accepted","items":[]}"""));
        await kafka.CreateTopicAsync(Topic);
        await kafka.CreateTopicAsync("images");
        await WriteAsync(kafka.Client, 500, static _ => new ProducerRecord("images", Noise(1000)));
        await using KafkaClient thrifty = ClientOf(Bootstrap, "thrifty");
        await WriteAsync(thrifty, 5000, Order, new ProducerOptions { Compression = CompressionType.Lz4 });
        await WriteAsync(shop, 5000, Order);
        (Finding finding, Diagnosis diagnosis) = await ExpectAsync(
            Bootstrap,
            RuleNames.ProducerUncompressed,
            [Who, "to orders without compression"]
        );
        Assert.Equal("In that producer, set compression.type=lz4.", finding.Remedies[0].Text);
        Assert.Equal([finding], diagnosis.Findings);
    }

    [Fact]
    public async Task A_consumer_that_may_not_join_is_named_with_the_reason()
    {
        await kafka.CreateTopicAsync(Topic);
        await using Application hasty = Reading(
            Bootstrap,
            "shop",
            Topic,
            InGroup("billing") with
            {
                SessionTimeout = TimeSpan.FromSeconds(1),
            },
            static (_, _, _) => Task.CompletedTask
        );
        await ExpectAsync(Bootstrap, RuleNames.GroupRefused, [Who, "group.min.session.timeout.ms"]);
    }
}

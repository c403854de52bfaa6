using System.Text;
using Avro;
using Avro.Generic;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Moldau.Cli.Tests.Memory;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Hosting;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Testing;
using Other = Confluent.Kafka;

namespace Moldau.Cli.Tests.Teams;

/// <summary>Tests topics whose records the brokers check against their schemas.</summary>
public sealed class SchemaValidationTests : IAsyncLifetime
{
    private const string Ids = "confluent.value.schema.validation=true",
        Content = "moldau.schema.validation=content",
        Strategy = "confluent.value.subject.name.strategy=io.confluent.kafka.serializers.subject.",
        OrderSchema = """{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"city","type":"string"}]}""";

    private TestKafka kafka = null!;
    private CachedSchemaRegistryClient registry = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(new TestKafkaOptions { SchemaRegistry = true });
        registry = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = kafka.SchemaRegistryUrl });
    }

    public async ValueTask DisposeAsync()
    {
        registry.Dispose();
        await kafka.DisposeAsync();
    }

    [Fact]
    public async Task Records_without_a_schema_of_their_subject_are_refused_with_the_reason()
    {
        await CreateAsync("orders", $"{Content} confluent.key.schema.validation=true");
        int own = await RegisterAsync("orders-value");
        int foreign = await RegisterAsync("returns-value", "\"string\"");
        await RefusedAsync("the value has no schema id", new("orders", default, "oops, not JSON"u8.ToArray()));
        await RefusedAsync("the schema id 99, which is not in the schema registry", new("orders", default, Framed(99, 0)));
        await RefusedAsync("not registered under the subject 'orders-value'", new("orders", default, Framed(foreign, 0)));
        await RefusedAsync("city at byte 1: the value ends too early", new("orders", default, Framed(own, 8)));
        await RefusedAsync("not registered under the subject 'orders-key'", new("orders", Framed(own, 0), Framed(own, 0)));
        await kafka.ProduceAsync("orders", null, (string?)null);
        Assert.Single(await kafka.ReadAllAsync("orders"));
    }

    [Fact]
    public async Task A_schema_that_was_registered_a_moment_ago_is_accepted()
    {
        await CreateAsync("orders", Ids);
        await registry.UpdateCompatibilityAsync(Compatibility.None);
        for (int i = 1; i <= 10; i++)
        {
            int id = await RegisterAsync("orders-value", $$"""{"type":"fixed","name":"F","size":{{i}}}""");
            Assert.Equal(i - 1, (await kafka.ProduceAsync(new ProducerRecord("orders", default, Framed(id)))).Offset);
        }
    }

    [Theory]
    [InlineData("TopicNameStrategy", SubjectNameStrategy.Topic, SchemaIdSerializerStrategy.Prefix)]
    [InlineData("TopicNameStrategy", SubjectNameStrategy.Topic, SchemaIdSerializerStrategy.Header)]
    [InlineData("RecordNameStrategy", SubjectNameStrategy.Record, SchemaIdSerializerStrategy.Prefix)]
    [InlineData("TopicRecordNameStrategy", SubjectNameStrategy.TopicRecord, SchemaIdSerializerStrategy.Header)]
    public async Task Confluent_s_serializers_write_unchanged(string type, SubjectNameStrategy subjects, SchemaIdSerializerStrategy ids)
    {
        await CreateAsync("avro", $"{Content} {Strategy}{type}");
        await CreateAsync("json", $"{Content} {Strategy}{type}");
        var order = new GenericRecord((RecordSchema)Avro.Schema.Parse(OrderSchema));
        order.Add("city", "Brno");
        await WriteAsync(
            "avro",
            order,
            new AvroSerializer<GenericRecord>(registry, new AvroSerializerConfig { SubjectNameStrategy = subjects, SchemaIdStrategy = ids })
        );
        await WriteAsync(
            "json",
            new Parcel(),
            new JsonSerializer<Parcel>(registry, new JsonSerializerConfig { SubjectNameStrategy = subjects, SchemaIdStrategy = ids })
        );
        await RefusedAsync("not registered under the subject", new("avro", default, Framed(await RegisterAsync("other", "\"long\""), 0)));
    }

    [Fact]
    public async Task Protobuf_is_checked_as_the_message_that_the_record_names()
    {
        await CreateAsync("orders", Content);
        int id = await RegisterAsync(
            "orders-value",
            """syntax = "proto3"; message A { bytes a = 1; } message B { string b = 1; }""",
            SchemaType.Protobuf
        );
        await kafka.ProduceAsync(new ProducerRecord("orders", default, Framed(id, 0, 10, 1, 255)));
        await RefusedAsync("the string B.b is not UTF-8", new("orders", default, Framed(id, 2, 2, 10, 1, 255)));
        await RefusedAsync("no message at the position 2", new("orders", default, Framed(id, 2, 4)));
    }

    [Fact]
    public async Task Plain_JSON_is_checked_against_the_latest_schema()
    {
        await CreateAsync("orders", "moldau.schema.validation=json");
        ProducerRecord Json(string text) => new("orders", default, Encoding.UTF8.GetBytes(text));
        await RefusedAsync("the subject 'orders-value' has no schema", Json("{}"));
        await RegisterAsync("orders-value", """{"required":["id","city"]}""", SchemaType.Json);
        await RefusedAsync("it is not JSON", Json("oops, not JSON"));
        await RefusedAsync("lacks the required property city", Json("""{"id":1}"""));
        await RegisterAsync("orders-value", """{"required":["id"]}""", SchemaType.Json);
        Assert.Equal(0, (await kafka.ProduceAsync(Json("""{"id":1}"""))).Offset);
    }

    [Fact]
    public async Task A_schema_of_another_context_admits_no_record()
    {
        await CreateAsync("orders", "moldau.schema.validation=json");
        int id = await RegisterAsync(":.lab:orders-value", """{"required":["id"]}""", SchemaType.Json);
        await RefusedAsync("only its default context counts", new("orders", default, Framed(id, """{"id":1}"""u8.ToArray())));

        // In the default context, the same id is a schema that allows everything.
        Assert.Equal(id, await RegisterAsync("other-value", "{}", SchemaType.Json));
        using var http = new HttpClient();
        using var alias = new StringContent("""{"alias":":.lab:orders-value"}""", Encoding.UTF8, "application/json");
        (await http.PutAsync(new Uri($"{kafka.SchemaRegistryUrl}/config/orders-value"), alias, Cancellation)).EnsureSuccessStatusCode();
        await RefusedAsync("not registered under the subject", new("orders", default, Framed(id, "{}"u8.ToArray())));
        await RefusedAsync("has no schema", new("orders", default, "{}"u8.ToArray()));
    }

    [Theory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Zstd)]
    public async Task The_producer_delivers_the_valid_neighbours_in_order(CompressionType codec)
    {
        await CreateAsync("orders", Ids);
        int id = await RegisterAsync("orders-value");
        static bool IsValid(int number) => number % 7 is not (0 or 1) || number > 200;
        await using var producer = new Producer(
            kafka.Client,
            new ProducerOptions
            {
                BatchBytes = 1000,
                Compression = codec,
                Linger = TimeSpan.FromMilliseconds(50),
            }
        );
        List<Task<DeliveryReport>> deliveries = [];
        for (int i = 0; i < 300; i++)
        {
            var record = new ProducerRecord("orders", Encoding.UTF8.GetBytes($"{i}"), Framed(IsValid(i) ? id : 1000 + i));
            deliveries.Add((await producer.EnqueueAsync(record, Cancellation)).AsTask());
        }

        int offset = 0;
        foreach ((int i, Task<DeliveryReport> delivery) in deliveries.Index())
        {
            if (IsValid(i))
                Assert.Equal(offset++, (await delivery).Offset);
            else
                Assert.Contains(
                    $"schema id {1000 + i},",
                    (await Assert.ThrowsAsync<KafkaException>(() => delivery)).Message,
                    StringComparison.Ordinal
                );
        }

        Assert.Equal(
            Enumerable.Range(0, 300).Where(IsValid).Select(static i => $"{i}"),
            (await kafka.ReadAllAsync("orders")).Select(static each => each.Key)
        );
    }

    [Fact]
    public async Task A_validated_topic_cannot_take_dead_letters()
    {
        await CreateAsync("dlq.orders", Ids);
        KafkaException refusal = await Assert.ThrowsAsync<KafkaException>(() =>
            kafka.Client.Admin.ShareGroups.SetDeadLetterTopicAsync("shop", "dlq.orders", cancellation: Cancellation)
        );
        Assert.Contains("has schema validation", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_transaction_with_an_invalid_record_cannot_be_committed()
    {
        await CreateAsync("orders", Ids);
        int id = await RegisterAsync("orders-value");
        await using var producer = new Producer(
            kafka.Client,
            new ProducerOptions { TransactionalId = "shop", Linger = TimeSpan.FromSeconds(10) }
        );
        await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation);
        foreach (int each in (int[])[id, 99, id])
            await transaction.EnqueueAsync(new ProducerRecord("orders", default, Framed(each)), Cancellation);
        KafkaException failure = await Assert.ThrowsAnyAsync<KafkaException>(() => transaction.CommitAsync(Cancellation));
        Assert.Contains("record 1 of the batch", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_retry_of_a_stored_batch_is_a_duplicate_although_it_is_invalid_by_now()
    {
        await kafka.CreateTopicAsync("orders");
        Assert.Equal(0, (await SendAsync(kafka.BootstrapServers, sequence: 0)).ErrorCode);
        var topic = new ConfigResource(ConfigResourceType.Topic, "orders");
        await kafka.Client.Admin.Configs.AlterAsync(
            topic,
            [new(Ids.Split('=')[0], ConfigOperation.Set, "true")],
            cancellation: Cancellation
        );
        await SharedCluster.UntilAsync(async () =>
            (await kafka.Client.Admin.Configs.DescribeAsync(topic, cancellation: Cancellation)).Any(static each =>
                each.Name.StartsWith("confluent.", StringComparison.Ordinal)
            )
        );
        Assert.Equal((short)ErrorCode.InvalidRecord, (await SendAsync(kafka.BootstrapServers, sequence: 1)).ErrorCode);
        Assert.True(await SendAsync(kafka.BootstrapServers, sequence: 0) is { ErrorCode: 0, BaseOffset: 0 });
    }

    [Fact]
    public async Task A_node_that_cannot_read_schemas_answers_with_an_error_that_producers_retry()
    {
        DirectoryInfo data = Directory.CreateTempSubdirectory("moldau-validation-");
        await using (
            KafkaServer server = await KafkaServer.StartAsync(
                new KafkaServerOptions { DataDirectory = data.FullName, Listen = "127.0.0.1:0" },
                Cancellation
            )
        )
        {
            await using var client = KafkaClient.Create(server.BootstrapServers);
            await client.Admin.Topics.CreateAsync([new NewTopic("orders", 1, 1) { Configs = ConfigsOf(Ids) }], cancellation: Cancellation);
            ProduceResponse.PartitionProduceResponse answer = await SendAsync(server.BootstrapServers, sequence: 0);
            Assert.True(((ErrorCode)answer.ErrorCode).IsRetriable());
            Assert.Contains("does not contain schema validation", answer.ErrorMessage, StringComparison.Ordinal);
        }

        data.Delete(recursive: true);
    }

    private static byte[] Framed(int id, params byte[] data) => [0, 0, 0, (byte)(id >> 8), (byte)id, .. data];

    private static Dictionary<string, string> ConfigsOf(string settings) =>
        settings.Split(' ').Select(static each => each.Split('=')).ToDictionary(static each => each[0], static each => each[1]);

    private static async Task<ProduceResponse.PartitionProduceResponse> SendAsync(string address, int sequence)
    {
        using var batch = new RecordBatchBuilder(
            new RecordBatchOptions
            {
                ProducerId = new ProducerId(7),
                ProducerEpoch = 0,
                BaseSequence = sequence,
            }
        );
        batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default, "no id"u8.ToArray(), []);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
        ProduceRequest.TopicProduceData topic = request.TopicData.Add();
        topic.Name = "orders";
        topic.PartitionData.Add().Records = new RecordBytes(batch.Build());
        using RawConnection connection = await RawConnection.OpenAsync(new Uri($"tcp://{address}").Port, "test", Cancellation);
        return (await connection.AskAsync(request, 12, Cancellation)).Responses[0].PartitionResponses[0];
    }

    private Task CreateAsync(string topic, string settings) => kafka.CreateTopicAsync(topic, configuration: ConfigsOf(settings));

    private Task<int> RegisterAsync(string subject, string text = OrderSchema, SchemaType type = SchemaType.Avro) =>
        registry.RegisterSchemaAsync(subject, new Confluent.SchemaRegistry.Schema(text, type));

    private async Task RefusedAsync(string reason, ProducerRecord record)
    {
        KafkaException refusal = await Assert.ThrowsAnyAsync<KafkaException>(() => kafka.ProduceAsync(record));
        Assert.Equal(ErrorCode.InvalidRecord, refusal.Code);
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    private async Task WriteAsync<T>(string topic, T value, Other.IAsyncSerializer<T> serializer)
    {
        var config = new Other.ProducerConfig { BootstrapServers = kafka.BootstrapServers, CompressionType = Other.CompressionType.Lz4 };
        using Other.IProducer<Other.Null, T> producer = new Other.ProducerBuilder<Other.Null, T>(config)
            .SetValueSerializer(serializer)
            .Build();
        Assert.Equal(0, (await producer.ProduceAsync(topic, new() { Value = value }, Cancellation)).Offset.Value);
    }

    private sealed class Parcel
    {
        public int Grams { get; set; } = 250;
    }
}

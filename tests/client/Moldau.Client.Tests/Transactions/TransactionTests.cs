using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Tests.Transactions;

/// <summary>Tests transactions and their administration on Moldau and on Apache Kafka.</summary>
public sealed class TransactionTests(Peers peers)
{
    /// <summary>The last version in which producers add partitions to their transactions themselves.</summary>
    private const short ProduceWithoutAdding = 11;

    public static TheoryData<string> Clusters => [.. Peers.Names];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Clusters))]
    public async Task A_new_producer_fences_the_previous_one(string cluster)
    {
        string topic = Names.New("fenced"),
            id = Names.New("id");
        await using KafkaClient client = await peers.ClientAsync(cluster);
        await using var old = new Producer(client, new ProducerOptions { TransactionalId = id });
        await using Transaction open = await old.BeginTransactionAsync(cancellation: Cancellation);
        await open.ProduceAsync(Record(topic, "lost"), Cancellation);
        await using var next = new Producer(client, new ProducerOptions { TransactionalId = id });
        await WriteAsync(next, topic, "kept");
        await Assert.ThrowsAsync<ProducerFencedException>(() => open.CommitAsync(Cancellation));
        Assert.Equal(["kept"], await ReadCommittedAsync(client, topic, 1));
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task Consumers_get_the_records_of_committed_transactions_only(string cluster)
    {
        string topic = Names.New("committed");
        await using KafkaClient client = await peers.ClientAsync(cluster);
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = Names.New("id") });
        List<string> expected = [];
        for (int i = 0; i < 20; i++)
        {
            await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation);
            for (int j = 0; j < 10; j++)
                await transaction.EnqueueAsync(Record(topic, $"{i}-{j}"), Cancellation);
            if (i % 3 == 1)
                continue;
            await transaction.CommitAsync(Cancellation);
            expected.AddRange(Enumerable.Range(0, 10).Select(j => $"{i}-{j}"));
        }

        Assert.Equal(expected, await ReadCommittedAsync(client, topic, expected.Count));
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task A_copy_job_that_is_stopped_copies_every_record_once(string cluster)
    {
        const int count = 2000;
        string source = Names.New("source"),
            target = Names.New("target"),
            id = Names.New("copy");
        await using KafkaClient client = await peers.ClientAsync(cluster);
        await client.Admin.Topics.CreateAsync([new NewTopic(source, 1, 1), new NewTopic(target, 1, 1)], cancellation: Cancellation);
        await using (var producer = new Producer(client))
        {
            for (int i = 0; i < count; i++)
                await producer.EnqueueAsync(Record(source, $"{i}"), Cancellation);
        }

        using var stopFirst = new CancellationTokenSource();
        Task first = new CopyJob(client, id).RunAsync(source, target, stopFirst.Token);
        await ReadCommittedAsync(client, target, 1);
        stopFirst.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        using var stopSecond = new CancellationTokenSource();
        Task second = new CopyJob(client, id).RunAsync(source, target, stopSecond.Token);
        List<string> copied = await ReadCommittedAsync(client, target, count);
        stopSecond.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        Assert.Equal(Enumerable.Range(0, count).Select(static i => $"{i}"), copied);
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task Transactions_are_listed_described_and_terminated(string cluster)
    {
        string topic = Names.New("described"),
            id = Names.New("id");
        await using KafkaClient client = await peers.ClientAsync(cluster);
        TransactionAdmin admin = client.Admin.Transactions;
        KafkaException unknown = await Assert.ThrowsAsync<KafkaException>(() => admin.DescribeAsync(id, Cancellation));
        Assert.Equal(ErrorCode.TransactionalIdNotFound, unknown.Code);
        KafkaException noState = await Assert.ThrowsAsync<KafkaException>(() =>
            admin.ListAsync(new TransactionFilter { States = ["Open"] }, Cancellation)
        );
        Assert.Equal(ErrorCode.InvalidRequest, noState.Code);
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = id });
        await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await transaction.ProduceAsync(Record(topic, "x"), Cancellation);
        TransactionDescription open = await admin.DescribeAsync(id, Cancellation);
        Assert.Equal("Ongoing", open.State);
        Assert.Equal([new TopicPartition(topic, 0)], open.Partitions);
        Assert.Equal(TimeSpan.FromMinutes(1), open.Timeout);
        Assert.NotNull(open.StartedAt);
        TransactionListing listed = Assert.Single(
            await admin.ListAsync(new TransactionFilter { States = ["Ongoing"], Pattern = $"{id}" }, Cancellation)
        );
        Assert.Equal((id, open.ProducerId, open.Coordinator), (listed.Id, listed.ProducerId, listed.Coordinator));
        Assert.Empty(
            await admin.ListAsync(
                new TransactionFilter { ProducerIds = [open.ProducerId], OlderThan = TimeSpan.FromHours(1) },
                Cancellation
            )
        );
        await admin.TerminateAsync(id, Cancellation);
        await Assert.ThrowsAsync<ProducerFencedException>(() => transaction.CommitAsync(Cancellation));
    }

    [Theory, MemberData(nameof(Clusters))]
    public async Task A_hanging_transaction_is_found_and_aborted(string cluster)
    {
        string topic = Names.New("hanging");
        var partition = new TopicPartition(topic, 0);
        await using KafkaClient client = await peers.ClientAsync(cluster);
        await client.Admin.Topics.CreateAsync([new NewTopic(topic, 1, 1)], cancellation: Cancellation);
        await HangAsync(client, partition);
        TransactionAdmin admin = client.Admin.Transactions;
        Assert.Empty(await admin.FindHangingAsync([partition], TimeSpan.FromHours(1), Cancellation));
        OpenTransaction hanging = Assert.Single(await admin.FindHangingAsync([partition], idle: null, Cancellation));
        Assert.Equal(0, hanging.Producer.TransactionStart);
        await admin.AbortAsync(hanging, Cancellation);
        Assert.Empty(await admin.FindHangingAsync([partition], idle: null, Cancellation));
        await using (var producer = new Producer(client))
            await producer.ProduceAsync(Record(topic, "behind"), Cancellation);
        Assert.Equal(["behind"], await ReadCommittedAsync(client, topic, 1));
    }

    private static ProducerRecord Record(string topic, string value) => new(topic, Encoding.ASCII.GetBytes(value)) { Partition = 0 };

    private static async Task WriteAsync(Producer producer, string topic, string value)
    {
        await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await transaction.EnqueueAsync(Record(topic, value), Cancellation);
        await transaction.CommitAsync(Cancellation);
    }

    private static async Task<List<string>> ReadCommittedAsync(KafkaClient client, string topic, int count)
    {
        var options = new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted };
        await using var consumer = new Consumer(client, options);
        consumer.Assign([new TopicPartition(topic, 0)]);
        List<string> values = [];
        while (values.Count < count)
            values.AddRange(
                (await consumer.PollAsync(TimeSpan.FromMinutes(1), Cancellation)).Select(static record =>
                    Encoding.ASCII.GetString(record.Value.Span)
                )
            );
        return values;
    }

    // Writes a record of a transaction that the coordinator does not know, which brokers accept without its verification.
    private static async Task HangAsync(KafkaClient client, TopicPartition partition)
    {
        await VerifyAsync(client, "false");
        await client.ConnectAsync(Cancellation);
        KafkaConnection connection = await client.Cluster.AnyAsync(isRepeated: false, Cancellation);
        // With retries: Apache Kafka refuses the first request after its start, while it gets a block of ids.
        InitProducerIdResponse producer = await new AdminRequests(client.Cluster).AnyAsync(
            "producer id",
            ApiKey.InitProducerId,
            static _ => new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = 1000 },
            static response => (ErrorCode)response.ErrorCode,
            Cancellation
        );
        using var batch = new RecordBatchBuilder(
            new RecordBatchOptions
            {
                IsTransactional = true,
                ProducerId = new ProducerId(producer.ProducerId),
                ProducerEpoch = 0,
                BaseSequence = 0,
            }
        );
        batch.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), NullableBytes.Null, "x"u8.ToArray());
        var request = new ProduceRequest
        {
            TransactionalId = "hanging",
            Acks = -1,
            TimeoutMs = 10_000,
        };
        ProduceRequest.TopicProduceData topic = request.TopicData.Add();
        topic.Name = partition.Topic;
        ProduceRequest.PartitionProduceData data = topic.PartitionData.Add();
        data.Index = partition.Partition;
        data.Records = new RecordBytes(batch.Build());
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        ErrorCode error;
        do
        {
            ProduceResponse response = await connection.SendAsync(request, version: ProduceWithoutAdding, cancellation: deadline.Token);
            error = (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode;
            // The broker does not know the topic or the new configuration yet, or has learned it while it asked the coordinator. Replicas
            // are reported as missing while there is no coordinator to ask.
        } while (error is ErrorCode.InvalidProducerIdMapping or ErrorCode.InvalidTxnState || error.IsRetriable());
        await VerifyAsync(client, "true");
        Assert.Equal(ErrorCode.None, error);
    }

    private static async Task VerifyAsync(KafkaClient client, string value)
    {
        var change = new ConfigChange("transaction.partition.verification.enable", ConfigOperation.Set, value);
        await client.Admin.Configs.AlterAsync(new ConfigResource(ConfigResourceType.Broker, ""), [change], cancellation: Cancellation);
    }
}

using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Hosting;
using Moldau.Protocol;

namespace Moldau.Testing.Tests;

public sealed class TestKafkaTests
{
    [Fact]
    public async Task Records_come_back_in_their_order()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", "42", "first");
        await kafka.ProduceAsync("orders", "43", null);
        TestRecord first = await kafka.NextAsync("orders"),
            second = await kafka.NextAsync("orders");
        Assert.Equal(("42", "first", 0L), (first.Key, first.Value, first.Offset));
        Assert.Equal(("43", null, 1L), (second.Key, second.Value, second.Offset));
        Assert.Equal(["first", null], (await kafka.ReadAllAsync("orders")).Select(static record => record.Value));
    }

    [Fact]
    public async Task Values_of_other_types_are_JSON()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", "42", new Order(42, "tea"));
        await kafka.ProduceAsync("orders", "43", """{"id":43,"what":"salt"}""");
        await kafka.ProduceAsync("orders", "44", "forty-four");
        Assert.Equal(new Order(42, "tea"), await kafka.NextAsync<Order>("orders"));
        Assert.Equal(new Order(43, "salt"), await kafka.NextAsync<Order>("orders"));
        Assert.Equal(
            "the value is not of the type Order: orders-0@2: 44 = forty-four",
            (await Assert.ThrowsAsync<InvalidDataException>(() => kafka.NextAsync<Order>("orders"))).Message
        );
        Assert.Equal("""{"Id":42,"What":"tea"}""", (await kafka.ReadAllAsync("orders"))[0].Value);
    }

    [Fact]
    public async Task A_record_that_does_not_come_ends_the_test_with_a_reason()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Timeout = TimeSpan.FromSeconds(1) });
        // With the usual timeout, because one second may be too short for that.
        await using (KafkaClient client = KafkaClient.Create(kafka.BootstrapServers))
            (await client.Admin.Topics.CreateAsync([new NewTopic("empty")]))[0].ThrowIfFailed();
        Assert.Equal(
            "topic 'empty' got no further record within 1 s",
            (await Assert.ThrowsAsync<TimeoutException>(() => kafka.NextAsync("empty"))).Message
        );
        Assert.Equal(
            "topic 'missing' does not exist after 1 s",
            (await Assert.ThrowsAsync<TimeoutException>(() => kafka.NextAsync("missing"))).Message
        );
        Assert.Equal(
            "group 'nobody' got no partitions within 1 s",
            (await Assert.ThrowsAsync<TimeoutException>(() => kafka.WaitUntilIdleAsync("nobody"))).Message
        );
    }

    [Fact]
    public async Task The_next_record_is_found_in_a_partition_that_was_added_after_the_first_call()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", null, "old");
        Assert.Equal("old", (await kafka.NextAsync("orders")).Value);
        ItemResult added = await kafka.Client.Admin.Topics.AddPartitionsAsync(
            "orders",
            2,
            cancellation: TestContext.Current.CancellationToken
        );
        Assert.Equal(ErrorCode.None, added.Error);
        await kafka.ProduceAsync(new ProducerRecord("orders", Encoding.UTF8.GetBytes("new")) { Partition = 1 });
        Assert.Equal("new", (await kafka.NextAsync("orders")).Value);
    }

    [Fact]
    public async Task A_topic_can_be_read_after_it_was_missing()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Timeout = TimeSpan.FromSeconds(5) });
        await Assert.ThrowsAsync<TimeoutException>(() => kafka.NextAsync("late"));
        await kafka.ProduceAsync("late", null, "x");
        Assert.Equal("x", (await kafka.NextAsync("late")).Value);
    }

    [Fact]
    public async Task Several_calls_wait_for_the_next_records_without_a_time_limit()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Timeout = Timeout.InfiniteTimeSpan });
        await kafka.CreateTopicAsync("orders");
        Task<TestRecord[]> next = Task.WhenAll(kafka.NextAsync("orders"), kafka.NextAsync("orders"));
        await kafka.ProduceAsync("orders", null, "a");
        await kafka.ProduceAsync("orders", null, "b");
        Assert.Equal(["a", "b"], (await next).Select(static record => record.Value).Order());
    }

    [Fact]
    public async Task A_cluster_ends_while_a_call_waits_for_a_record()
    {
        Task<TestRecord> next;
        await using (TestKafka kafka = await TestKafka.StartAsync())
        {
            await kafka.ProduceAsync("orders", null, "only");
            await kafka.NextAsync("orders");
            next = kafka.NextAsync("orders");
        }

        await Assert.ThrowsAsync<ObjectDisposedException>(() => next);
    }

    [Fact]
    public async Task A_topic_that_cannot_be_read_to_its_end_ends_the_test_with_a_reason()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Timeout = TimeSpan.FromSeconds(5) });
        await kafka.ProduceAsync("orders", null, "x");
        kafka.FailNext(ApiKey.Fetch, ErrorCode.NotLeaderOrFollower, times: int.MaxValue);
        Assert.Equal(
            "topic 'orders' could not be read to its end within 5 s",
            (await Assert.ThrowsAsync<TimeoutException>(() => kafka.ReadAllAsync("orders"))).Message
        );
    }

    [Fact]
    public async Task A_partition_whose_end_is_unknown_is_neither_empty_nor_without_lag()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", null, "x");
        await CommitAsync(kafka, "orders", 0);
        kafka.FailNext(ApiKey.ListOffsets, ErrorCode.TopicAuthorizationFailed);
        Assert.Single(await kafka.ReadAllAsync("orders"));
        kafka.FailNext(ApiKey.ListOffsets, ErrorCode.TopicAuthorizationFailed, times: 2);
        KafkaException failed = await Assert.ThrowsAsync<KafkaException>(() => kafka.WaitUntilIdleAsync("workers"));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, failed.Code);
    }

    [Fact]
    public async Task A_start_that_takes_too_long_leaves_no_node_behind()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-testing-");
        try
        {
            var options = new TestKafkaOptions { DataDirectory = folder.FullName, StartTimeout = TimeSpan.FromMilliseconds(1) };
            Assert.Equal(
                "the nodes are not ready after 0 s",
                (await Assert.ThrowsAsync<TimeoutException>(() => TestKafka.StartAsync(options))).Message
            );
            await using TestKafka next = await TestKafka.StartAsync(options with { StartTimeout = TimeSpan.FromSeconds(30) });
            await next.ProduceAsync("orders", null, "x");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_group_is_idle_when_it_has_committed_everything()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        for (int i = 0; i < 5; i++)
            await kafka.ProduceAsync("work", null, $"{i}");
        Assert.Null(await kafka.LagAsync("workers"));
        await using KafkaClient client = KafkaClient.Create(kafka.BootstrapServers);
        await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "workers", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe(["work"]);
        int read = 0;
        while (read < 5)
            read += (await consumer.PollAsync(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken)).Count;
        Assert.Equal(5, await kafka.LagAsync("workers"));
        await consumer.CommitAsync(TestContext.Current.CancellationToken);
        await kafka.WaitUntilIdleAsync("workers");
        Assert.Equal(0, await kafka.LagAsync("workers"));
    }

    [Fact]
    public async Task A_share_group_is_idle_when_it_has_finished_everything()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync("jobs", partitions: 2);
        var options = new ShareConsumerOptions { GroupId = "queue", AcknowledgementMode = AcknowledgementMode.Explicit };
        await using var consumer = new ShareConsumer(kafka.Client, options);
        consumer.Subscribe(["jobs"]);
        // A share group begins at the end, so that a test waits until it is idle before it writes.
        Task begun = kafka.WaitUntilIdleAsync("queue");
        while (!begun.IsCompleted)
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromMilliseconds(20), token));
        await begun;

        for (int i = 0; i < 4; i++)
            await kafka.ProduceAsync("jobs", $"{i}", "x");
        Assert.Equal(4, await kafka.LagAsync("queue"));
        for (int read = 0; read < 4; )
        {
            foreach (SharedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1), token))
                consumer.Acknowledge(record, read++ == 0 ? Acknowledgement.Reject : Acknowledgement.Accept);
        }

        await consumer.CommitAsync(token);
        await kafka.WaitUntilIdleAsync("queue");
    }

    [Fact]
    public async Task Configuration_keys_reach_the_nodes()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions { Configuration = new Dictionary<string, string> { ["num.partitions"] = "7" } }
        );
        await kafka.ProduceAsync("wide", null, "x");
        Assert.Equal(
            7,
            (await kafka.Client.Admin.Topics.DescribeAsync(["wide"], TestContext.Current.CancellationToken))[0].Partitions.Count
        );
    }

    [Theory]
    [InlineData(0, "num.partitions", "1", "Nodes = 0: expected 1 to 5")]
    [InlineData(6, "num.partitions", "1", "Nodes = 6: expected 1 to 5")]
    [InlineData(1, "num.partitions", "many", "num.partitions")]
    public async Task Wrong_options_are_refused(int nodes, string key, string value, string message)
    {
        var options = new TestKafkaOptions
        {
            Nodes = nodes,
            Configuration = new Dictionary<string, string> { [key] = value },
        };
        KafkaServerException refused = await Assert.ThrowsAsync<KafkaServerException>(() => TestKafka.StartAsync(options));
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_in_a_folder_is_there_for_the_next_start()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-testing-");
        try
        {
            var options = new TestKafkaOptions { DataDirectory = folder.FullName };
            await using (TestKafka before = await TestKafka.StartAsync(options))
                await before.ProduceAsync("kept", "k", "v");
            await using TestKafka after = await TestKafka.StartAsync(options);
            Assert.Equal("v", (await after.NextAsync("kept")).Value);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_transaction_is_visible_when_it_is_committed()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await using KafkaClient client = KafkaClient.Create(kafka.BootstrapServers);
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = "copies" });
        foreach (string value in (string[])["lost", "kept"])
        {
            await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: TestContext.Current.CancellationToken);
            await transaction.ProduceAsync(
                new ProducerRecord("copies", Encoding.UTF8.GetBytes(value)),
                TestContext.Current.CancellationToken
            );
            if (value == "kept")
                await transaction.CommitAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal("kept", (await kafka.NextAsync("copies")).Value);
        Assert.Single(await kafka.ReadAllAsync("copies"));
    }

    [Fact]
    public Task ReadAll_waits_for_an_open_transaction_and_names_one_that_stays_open() =>
        SimulatedKafka.RunAsync(
            1,
            async kafka =>
            {
                await using var producer = new Producer(kafka.Client, new ProducerOptions { TransactionalId = "copies" });
                await kafka.CreateTopicAsync("copies", 1);
                await using Transaction transaction = await producer.BeginTransactionAsync();
                await transaction.ProduceAsync(new ProducerRecord("copies", "first"u8.ToArray()));
                await kafka.ProduceAsync("copies", null, "second");
                TimeoutException open = await Assert.ThrowsAsync<TimeoutException>(() => kafka.ReadAllAsync("copies"));
                Assert.Contains("a transaction is still open", open.Message, StringComparison.Ordinal);
                Task<IReadOnlyList<TestRecord>> reading = kafka.ReadAllAsync("copies");
                await transaction.CommitAsync();
                Assert.Equal(["first", "second"], (await reading).Select(static record => record.Value));
            },
            new SimulatedKafkaOptions
            {
                Nodes = 1,
                Timeout = TimeSpan.FromSeconds(20),
                LosesConnections = false,
            }
        );

    [Fact]
    public async Task Markers_of_transactions_are_no_lag()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await using KafkaClient client = KafkaClient.Create(kafka.BootstrapServers);
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = "copies" });
        for (int i = 0; i < 2; i++)
        {
            await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: TestContext.Current.CancellationToken);
            await transaction.ProduceAsync(new ProducerRecord("copies", "x"u8.ToArray()), TestContext.Current.CancellationToken);
            await transaction.CommitAsync(TestContext.Current.CancellationToken);
        }

        TestRecord first = await kafka.NextAsync("copies"),
            second = await kafka.NextAsync("copies");
        await CommitAsync(kafka, "copies", first.Offset + 1);
        Assert.Equal(1, await kafka.LagAsync("workers"));
        await CommitAsync(kafka, "copies", second.Offset + 1);
        await kafka.WaitUntilIdleAsync("workers");
    }

    private static async Task CommitAsync(TestKafka kafka, string topic, long offset)
    {
        IReadOnlyList<CommittedOffset> results = await kafka.Client.Admin.Groups.AlterOffsetsAsync(
            "workers",
            [new CommittedOffset(new TopicPartition(topic, 0), offset)],
            TestContext.Current.CancellationToken
        );
        Assert.Equal(ErrorCode.None, results[0].Error);
    }

    private sealed record Order(int Id, string What);
}

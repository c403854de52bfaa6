using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Protocol;

namespace Moldau.Testing.Tests;

public sealed class FaultTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_others_take_over_from_a_killed_node_at_once()
    {
        using var log = new OutputLog(output);
        // Records would time out before the session of the node has expired.
        var options = new TestKafkaOptions
        {
            Nodes = 3,
            LoggerFactory = log,
            Timeout = TimeSpan.FromSeconds(25),
        };
        await using TestKafka kafka = await TestKafka.StartAsync(options);
        await kafka.CreateTopicAsync("orders", partitions: 3);
        for (int node = 1; node <= 3; node++)
        {
            kafka.Kill(node);
            for (int i = 0; i < 3; i++)
                await kafka.ProduceAsync(new ProducerRecord("orders", "x"u8.ToArray()) { Partition = i });
            await kafka.StartNodeAsync(node);
        }

        Assert.Equal(9, (await kafka.ReadAllAsync("orders")).Count);
    }

    [Fact]
    public async Task A_single_node_that_was_killed_returns_with_its_records_and_its_address()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", null, "before");
        string address = kafka.BootstrapServers;
        kafka.Kill(1);
        ClientOptions impatient = ClientOptions.For(address) with { OperationTimeout = TimeSpan.FromMilliseconds(200) };
        await using (KafkaClient client = KafkaClient.Create(impatient))
            await Assert.ThrowsAnyAsync<KafkaException>(() => client.ConnectAsync(TestContext.Current.CancellationToken));
        await kafka.StartNodeAsync(1);
        Assert.Equal(address, kafka.BootstrapServers);
        await kafka.ProduceAsync("orders", null, "after");
        Assert.Equal(["before", "after"], (await kafka.ReadAllAsync("orders")).Select(static record => record.Value));
    }

    [Fact]
    public async Task A_node_that_is_cut_off_is_replaced_and_returns()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        await kafka.CreateTopicAsync("orders", partitions: 3);
        await kafka.CutAsync(2);
        for (int i = 0; i < 3; i++)
            await kafka.ProduceAsync(new ProducerRecord("orders", "x"u8.ToArray()) { Partition = i });
        Assert.DoesNotContain(2, await LeadersAsync(kafka));
        kafka.Reconnect(2);
        Assert.True(
            await Poll.Real.UntilAsync(
                async () => (await DescribeAsync(kafka)).Partitions.All(static partition => partition.Isr.Count == 3),
                TimeSpan.FromSeconds(20)
            )
        );
    }

    [Fact]
    public async Task Every_node_that_is_cut_off_has_left_all_ISRs_when_the_call_completes()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        await kafka.CreateTopicAsync("orders", partitions: 3);
        // Twice around, so that the controller is among them whoever is elected.
        foreach (int node in (int[])[1, 2, 3, 1, 2, 3])
        {
            await kafka.CutAsync(node);
            Assert.DoesNotContain(node, (await DescribeAsync(kafka)).Partitions.SelectMany(static partition => partition.Isr));
            kafka.Reconnect(node);
            Assert.True(await Poll.Real.UntilAsync(IsWholeAsync, TimeSpan.FromSeconds(30)));
        }

        async Task<bool> IsWholeAsync()
        {
            for (int partition = 0; partition < 3; partition++)
                await kafka.ProduceAsync(new ProducerRecord("orders", "x"u8.ToArray()) { Partition = partition });
            return (await DescribeAsync(kafka)).Partitions.All(static partition => partition.Isr.Count == 3);
        }
    }

    [Fact]
    public async Task A_failover_that_takes_too_long_is_an_error()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Nodes = 3, Timeout = TimeSpan.FromSeconds(1) });
        kafka.SetDiskFull(2);
        kafka.SetDiskFull(3);
        TimeoutException late = await Assert.ThrowsAsync<TimeoutException>(() => kafka.CutAsync(1));
        Assert.Contains("was not replaced within", late.Message);
    }

    [Fact]
    public async Task Nothing_waits_for_a_failover_without_a_majority()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        await kafka.CutAsync(1);
        await kafka.CutAsync(2);
        kafka.Reconnect(1);
        kafka.Reconnect(2);
        Assert.Equal(0, (await kafka.ProduceAsync("orders", null, "x")).Offset);
    }

    [Fact]
    public async Task A_paused_node_answers_when_it_is_resumed()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", null, "first");
        kafka.Pause(1);
        Task<DeliveryReport> second = kafka.ProduceAsync("orders", null, "second");
        await Task.Delay(100, TestContext.Current.CancellationToken);
        Assert.False(second.IsCompleted);
        kafka.Resume(1);
        Assert.Equal(1, (await second).Offset);
    }

    [Fact]
    public async Task A_record_for_a_paused_node_fails_after_the_time_limit_of_the_test()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Timeout = TimeSpan.FromSeconds(5) });
        await kafka.ProduceAsync("orders", null, "first");
        kafka.Pause(1);
        KafkaTimeoutException late = await Assert.ThrowsAsync<KafkaTimeoutException>(() => kafka.ProduceAsync("orders", null, "second"));
        Assert.Contains("within 5 s", late.Message);
    }

    [Fact]
    public async Task The_others_replace_a_paused_node_when_its_session_has_expired()
    {
        using var log = new OutputLog(output);
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Nodes = 3, LoggerFactory = log });
        await kafka.CreateTopicAsync("orders", partitions: 3);
        kafka.Pause(3);
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.DoesNotContain(3, await LeadersAsync(kafka));
        kafka.Resume(3);
    }

    [Fact]
    public async Task A_full_disk_takes_no_records_until_there_is_space()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", null, "before");
        kafka.SetDiskFull(1);
        await using (KafkaClient client = KafkaClient.Create(kafka.BootstrapServers))
        {
            await using var producer = new Producer(client, new ProducerOptions { DeliveryTimeout = TimeSpan.FromMilliseconds(500) });
            await Assert.ThrowsAnyAsync<KafkaException>(() =>
                producer.ProduceAsync(new ProducerRecord("orders", "lost"u8.ToArray()), TestContext.Current.CancellationToken)
            );
        }

        Assert.Equal("before", Assert.Single(await kafka.ReadAllAsync("orders")).Value);
        kafka.SetDiskFull(1, false);
        await kafka.ProduceAsync("orders", null, "after");
        // The last attempt of the producer may still have been on its way.
        Assert.Equal(["before", "after"], (await kafka.ReadAllAsync("orders")).Select(static record => record.Value).Except(["lost"]));
    }

    [Theory]
    [InlineData(ApiKey.CreateTopics, ErrorCode.PolicyViolation)]
    [InlineData(ApiKey.DescribeCluster, ErrorCode.ClusterAuthorizationFailed)]
    public async Task Only_the_next_requests_fail(ApiKey api, ErrorCode error)
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        kafka.FailNext(api, error, times: 2);
        for (int i = 0; i < 2; i++)
            Assert.Equal(error, (await Assert.ThrowsAsync<KafkaException>(CallAsync)).Code);
        await CallAsync();

        Task CallAsync() => api == ApiKey.CreateTopics ? kafka.CreateTopicAsync("refused") : kafka.Client.Admin.Cluster.DescribeAsync();
    }

    [Fact]
    public async Task A_producer_learns_of_an_error_for_its_partition()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync("orders");
        kafka.FailNext(ApiKey.Produce, ErrorCode.MessageTooLarge);
        Assert.Equal(
            ErrorCode.MessageTooLarge,
            (await Assert.ThrowsAsync<KafkaException>(() => kafka.ProduceAsync("orders", null, "refused"))).Code
        );
        kafka.FailNext(ApiKey.Produce, ErrorCode.NotLeaderOrFollower, times: 3);
        Assert.Equal(0, (await kafka.ProduceAsync("orders", null, "repeated")).Offset);
    }

    [Fact]
    public async Task Answers_come_after_the_delay()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync("orders");
        kafka.DelayAnswers(TimeSpan.FromMinutes(10), ApiKey.Produce);
        Task<DeliveryReport> slow = kafka.ProduceAsync("orders", null, "x");
        await Task.Delay(100, TestContext.Current.CancellationToken);
        Assert.False(slow.IsCompleted);
        // On a busy machine, the request may arrive after the first step only.
        while (!slow.IsCompleted)
            await kafka.AdvanceAsync(TimeSpan.FromMinutes(11));
        Assert.Equal(0, (await slow).Offset);
    }

    [Fact(Timeout = 60_000)]
    public async Task Nodes_store_the_state_of_share_groups_without_the_delay_for_clients()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        await kafka.CreateTopicAsync("jobs", partitions: 3);
        for (int i = 0; i < 3; i++)
            await kafka.ProduceAsync(new ProducerRecord("jobs", "x"u8.ToArray()) { Partition = i });
        await kafka.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, "workers"),
            [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")],
            cancellation: TestContext.Current.CancellationToken
        );
        kafka.DelayAnswers(TimeSpan.FromHours(1), ApiKey.WriteShareGroupState);
        await using var consumer = new ShareConsumer(kafka.Client, new ShareConsumerOptions { GroupId = "workers" });
        consumer.Subscribe(["jobs"]);
        for (int read = 0; read < 3; )
            read += (await consumer.PollAsync(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken)).Count;
        await consumer.CommitAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_node_that_does_not_exist_is_refused()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        Assert.Contains("expected a node from 1 to 1", Assert.Throws<ArgumentOutOfRangeException>(() => kafka.Kill(2)).Message);
    }

    private static async Task<Moldau.Client.Clusters.TopicMetadata> DescribeAsync(TestKafka kafka) =>
        (await kafka.Client.Admin.Topics.DescribeAsync(["orders"], TestContext.Current.CancellationToken))[0];

    private static async Task<IEnumerable<int>> LeadersAsync(TestKafka kafka) =>
        (await DescribeAsync(kafka)).Partitions.Select(static partition => partition.LeaderId);
}

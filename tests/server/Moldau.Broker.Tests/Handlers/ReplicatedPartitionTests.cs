using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Partitions;
using Moldau.Broker.Tests.Requests.Pipeline;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Handlers;

/// <summary>Responses that depend on the other replicas of a partition.</summary>
public sealed class ReplicatedPartitionTests
{
    private const int Consumer = -1,
        DebuggingConsumer = -2;
    private const long Latest = -1,
        Earliest = -2;

    /// <summary>
    /// The answer could be below an offset that consumers have already read, and a consumer would take the later records for new ones.
    /// </summary>
    [Theory]
    [InlineData(5, Consumer, Latest, ErrorCode.OffsetNotAvailable)]
    [InlineData(4, Consumer, Latest, ErrorCode.LeaderNotAvailable)]
    [InlineData(5, Consumer, 0, ErrorCode.OffsetNotAvailable)]
    [InlineData(5, Consumer, Earliest, ErrorCode.None)]
    [InlineData(5, DebuggingConsumer, Latest, ErrorCode.None)]
    [InlineData(5, 2, Latest, ErrorCode.None)]
    public async Task A_new_leader_does_not_name_the_latest_offset_before_it_knows_what_is_committed(
        short version,
        int replica,
        long timestamp,
        ErrorCode expected
    )
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a", "b");
        led.Control(1, 1, 1, 2);
        Assert.Equal(expected, (ErrorCode)(await ListAsync(led, version, replica, timestamp)).ErrorCode);
        led.Fetch(2, 2);
        Assert.Equal(timestamp == Latest ? 2 : 0, (await ListAsync(led, version, replica, timestamp)).Offset);
    }

    [Fact]
    public async Task A_debugging_consumer_may_ask_a_follower()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a", "b");
        led.Control(2, 1, 1, 2);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (ErrorCode)(await ListAsync(led, 5, Consumer, Latest)).ErrorCode);
        Assert.Equal(2, (await ListAsync(led, 5, DebuggingConsumer, Latest)).Offset);
    }

    [Fact]
    public async Task Records_are_deleted_when_every_live_replica_has_deleted_them()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a", "b", "c");
        led.Fetch(2, 3);
        led.Fetch(3, 3);
        Task<DeleteRecordsResponse> deletion = DeleteAsync(led, before: 2);
        led.Fetch(2, 3, logStart: 2);
        Assert.False(deletion.IsCompleted);
        led.Fetch(3, 3, logStart: 2);
        DeleteRecordsResponse.DeleteRecordsPartitionResult result = (await deletion).Topics[0].Partitions[0];
        Assert.Equal((ErrorCode.None, 2L), ((ErrorCode)result.ErrorCode, result.LowWatermark));
    }

    [Fact]
    public async Task A_replaced_leader_does_not_confirm_a_deletion_that_the_others_lack()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a", "b", "c");
        led.Fetch(2, 3);
        Task<DeleteRecordsResponse> deletion = DeleteAsync(led, before: 2);
        led.Control(2, 1, 1, 2);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (ErrorCode)(await deletion).Topics[0].Partitions[0].ErrorCode);
    }

    /// <summary>As the next leader, an Apache Kafka broker would not recognise all batches that are repeated.</summary>
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task Beside_an_Apache_Kafka_broker_the_next_write_begins_when_the_last_one_is_answered(bool isBesideKafka, long appended)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        if (!isBesideKafka)
            led.ReplaceKafka();
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                for (int i = 1; i <= 2; i++)
                    await client.SendBytesAsync(
                        RawClient.Encode(
                            Batches.Produce("t", 0, Batches.Of(led.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), "a")),
                            9,
                            i
                        )
                    );
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal(appended, led.Partition.Log.LogEndOffset.Value);
                // The request that waits has no memory, which others need for it to end.
                await (await world.ConnectAsync()).AskAsync(Batches.Produce("unknown", 0, new byte[100]), 9);
                for (int i = 1; i <= 2; i++)
                {
                    led.Fetch(2, i);
                    Assert.Equal(
                        i - 1,
                        (await client.AnswerAsync<ProduceResponse>(ApiKey.Produce, 9, i)).Responses[0].PartitionResponses[0].BaseOffset
                    );
                }
            },
            [new ProduceHandler(led.Finder, led.Metadata, led.Purgatory, led.Scheduler)],
            static parts => new ServerParts(
                new NetworkOptions { QueuedMaxRequestBytes = 100 },
                parts.Handlers,
                parts.Scheduler,
                parts.Buffers,
                parts.Writers,
                parts.Logger,
                parts.Fatal
            )
        );
    }

    [Fact]
    public async Task A_write_is_not_confirmed_if_the_ISR_has_shrunk_below_the_minimum_since()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Partition.Replicas.MinInSyncReplicas = 2;
        Task<ProduceResponse> write = ProduceAsync(led);
        Assert.False(write.IsCompleted);
        led.Control(1, 0, 1);
        Assert.False(write.IsCompleted);
        led.Partition.Replicas.MinInSyncReplicas = 1;
        Assert.Equal(ErrorCode.None, (ErrorCode)(await write).Responses[0].PartitionResponses[0].ErrorCode);

        led.Control(1, 0, 1, 2);
        led.Partition.Replicas.MinInSyncReplicas = 2;
        write = ProduceAsync(led);
        // The write resumes at the end of the scope. On another thread it could be answered before the ISR has shrunk.
        using (ActionQueue.Open())
        {
            led.Fetch(2, 2);
            led.Control(1, 0, 1);
        }

        Assert.Equal(ErrorCode.NotEnoughReplicasAfterAppend, (ErrorCode)(await write).Responses[0].PartitionResponses[0].ErrorCode);
    }

    /// <summary>KIP-951: the client need not ask for the metadata.</summary>
    [Theory]
    [InlineData(9, -1, 0)]
    [InlineData(10, 2, 1)]
    public async Task A_refused_write_names_the_leader_and_its_address(short version, int leader, int addresses)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Control(2, 1, 1, 2);
        ProduceResponse response = await ProduceAsync(led, version);
        ProduceResponse.PartitionProduceResponse partition = response.Responses[0].PartitionResponses[0];
        Assert.Equal((ErrorCode.NotLeaderOrFollower, leader), ((ErrorCode)partition.ErrorCode, partition.CurrentLeader.LeaderId));
        Assert.Equal(addresses, response.NodeEndpoints.Count);
    }

    /// <summary>A node that has no replica knows the leader from the metadata.</summary>
    [Fact]
    public async Task A_refused_fetch_names_a_leader_that_only_the_metadata_knows()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        var topicId = new Uuid(2, 2);
        var delta = new MetadataDelta(led.Metadata.Image);
        delta.Replay(new TopicRecord { Name = "other", TopicId = topicId });
        delta.Replay(
            new PartitionRecord
            {
                TopicId = topicId,
                PartitionId = 0,
                Replicas = [3],
                Isr = [3],
                Leader = 3,
                LeaderEpoch = 8,
                Directories = [Uuid.Zero],
            }
        );
        led.Metadata.Publish(delta.Apply(new MetadataProvenance(0, 1, 0)));
        FetchResponse response = await FetchAsync(led, 16, request =>
        {
            FetchRequest.FetchTopic asked = request.Topics.Add();
            asked.TopicId = topicId;
            asked.Partitions.Add();
        });
        FetchResponse.PartitionData partition = response.Responses[0].Partitions[0];
        Assert.Equal(
            (ErrorCode.NotLeaderOrFollower, 3, 8),
            ((ErrorCode)partition.ErrorCode, partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch)
        );
        Assert.Equal("b3", Assert.Single(response.NodeEndpoints).Host);
    }

    [Theory]
    [InlineData("rack2", 1, 2)]
    [InlineData("rack2", 3, -1)]
    [InlineData("rack1", 1, -1)]
    [InlineData("rack3", 1, -1)]
    [InlineData("", 1, -1)]
    public async Task A_consumer_is_sent_to_an_in_sync_follower_in_its_rack_that_has_the_offset(string rack, long offset, int expected)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a");
        led.Append("b");
        led.Append("c");
        led.Fetch(2, 2);
        led.Fetch(3, 3);
        FetchResponse response = await FetchAsync(led, 11, request =>
        {
            request.RackId = rack;
            Batches.Add(request, "t", 0, offset);
        });
        Assert.Equal(expected, response.Responses[0].Partitions[0].PreferredReadReplica);
        Assert.Equal(expected < 0 && offset < 2, response.Responses[0].Partitions[0].Records.Length > 0);
    }

    [Theory]
    [InlineData(10, ErrorCode.NotLeaderOrFollower, 0)]
    [InlineData(11, ErrorCode.None, 1)]
    public async Task A_follower_serves_consumers_up_to_its_high_watermark(short version, ErrorCode error, int records)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        led.Append("a");
        led.Append("b");
        led.Fetch(2, 1);
        led.Control(2, 1, 1, 2);
        FetchResponse response = await FetchAsync(led, version, static request => Batches.Add(request, "t", 0, 0));
        FetchResponse.PartitionData partition = response.Responses[0].Partitions[0];
        Assert.Equal((error, records), ((ErrorCode)partition.ErrorCode, Batches.Values(partition.Records).Count));
    }

    [Theory]
    [InlineData(11)]
    [InlineData(12)]
    public async Task A_follower_that_asks_for_cold_records_learns_that_they_have_moved(short version)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        led.Append("a");
        led.Append("b", "c");
        FakeTier tier = FakeTier.Take(led.Partition, led.Scheduler);
        Assert.Equal(ErrorCode.None, led.Partition.Writer.DeleteRecords(1));
        FetchResponse response = await FetchAsync(led, version, static request =>
        {
            request.ReplicaId = 2;
            Batches.Add(request, "t", 0, 1);
        });
        FetchResponse.PartitionData answer = response.Responses[0].Partitions[0];
        Assert.Equal(
            (ErrorCode.OffsetMovedToTieredStorage, 3, -1, 1, 0),
            ((ErrorCode)answer.ErrorCode, answer.HighWatermark, answer.LastStableOffset, answer.LogStartOffset, tier.Reads)
        );
    }

    [Fact]
    public async Task A_consumer_reads_cold_records_from_a_follower()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        led.Append("a");
        FakeTier.Take(led.Partition, led.Scheduler);
        led.Control(2, 1, 1, 2);
        FetchResponse response = await FetchAsync(led, 12, static request => Batches.Add(request, "t", 0, 0));
        Assert.Equal(["a"], Batches.Values(response.Responses[0].Partitions[0].Records));
    }

    [Theory]
    [InlineData(-2, 0, 0)]
    [InlineData(-4, 2, 5)]
    [InlineData(-5, 1, 3)]
    [InlineData(-6, 2, 5)]
    public async Task The_starts_of_a_log_and_the_end_of_its_tier_have_their_leader_epochs(long timestamp, long offset, int epoch)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        led.Append("a");
        led.Control(1, 3, 1);
        led.Append("b");
        FakeTier.Take(led.Partition, led.Scheduler);
        led.Control(1, 5, 1);
        led.Append("c");
        ListOffsetsResponse.ListOffsetsPartitionResponse answer = await ListAsync(led, 11, -1, timestamp);
        Assert.Equal((0, -1, offset, epoch), ((int)answer.ErrorCode, answer.Timestamp, answer.Offset, answer.LeaderEpoch));
    }

    private static async Task<ListOffsetsResponse.ListOffsetsPartitionResponse> ListAsync(
        LedPartition led,
        short version,
        int replica,
        long timestamp
    ) => (await led.AskAsync(new ListOffsetsHandler(led.Finder, led.Purgatory, led.Scheduler), version, request =>
            {
                request.ReplicaId = replica;
                ListOffsetsRequest.ListOffsetsTopic topic = request.Topics.Add();
                topic.Name = "t";
                topic.Partitions.Add().Timestamp = timestamp;
            })).Topics[0].Partitions[0];

    private static Task<DeleteRecordsResponse> DeleteAsync(LedPartition led, long before) =>
        led.AskAsync(new DeleteRecordsHandler(led.Finder, led.Purgatory, led.Scheduler), 2, request =>
        {
            request.TimeoutMs = 1000;
            DeleteRecordsRequest.DeleteRecordsTopic topic = request.Topics.Add();
            topic.Name = "t";
            topic.Partitions.Add().Offset = before;
        });

    private static Task<ProduceResponse> ProduceAsync(LedPartition led, short version = 9) =>
        led.AskAsync(new ProduceHandler(led.Finder, led.Metadata, led.Purgatory, led.Scheduler), version, request =>
        {
            (request.Acks, request.TimeoutMs) = (-1, 1000);
            Batches.Add(request, "t", 0, Batches.Of(led.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), "a"));
        });

    private static Task<FetchResponse> FetchAsync(LedPartition led, short version, Action<FetchRequest> fill) =>
        led.AskAsync(
            new FetchHandler(
                new FetchSessionLookup(new FetchSessionCache(led.Scheduler, 0)),
                new IdleTargets(led.Metadata, led.Scheduler.Time),
                new FetchReader(led.Finder),
                new FetchResponseWriter(led.Metadata),
                new FetchWait(led.Purgatory),
                static () => int.MaxValue,
                selectsByRack: true
            ),
            version,
            request =>
            {
                (request.MinBytes, request.MaxBytes, request.SessionEpoch) = (1, 10_000, -1);
                fill(request);
            }
        );
}

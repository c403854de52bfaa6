using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Handlers;

public sealed class DeleteRecordsTests
{
    private const long HighWatermark = -1;

    [Theory]
    [InlineData(4)]
    [InlineData(-2)]
    [InlineData(long.MaxValue)]
    public void An_offset_above_the_high_watermark_or_below_zero_is_out_of_range(long offset) =>
        Play(
            async (_, client) =>
            {
                Assert.Equal((ErrorCode.OffsetOutOfRange, -1), await DeleteAsync(client, "t", 0, offset));
                Assert.Equal(0, await ListAsync(client, "t"));
            }
        );

    [Fact]
    public void Records_of_a_compacted_topic_cannot_be_deleted() =>
        Play(
            async (world, client) =>
            {
                await world.CreateTopicAsync("compacted", 1, ("cleanup.policy", "compact"));
                Assert.Equal((ErrorCode.PolicyViolation, -1), await DeleteAsync(client, "compacted", 0, 0));
                await world.CreateTopicAsync("both", 1, ("cleanup.policy", "compact,delete"));
                Assert.Equal((ErrorCode.None, 0), await DeleteAsync(client, "both", 0, 0));
            }
        );

    [Fact]
    public void Records_of_a_topic_without_a_cleanup_policy_can_be_deleted() =>
        Play(
            async (world, client) =>
            {
                await world.CreateTopicAsync("kept", 1, ("cleanup.policy", ""));
                await client.AskAsync(Batches.Produce("kept", 0, Batches.Of(world.Now(), "a", "b")), 9);
                Assert.Equal((ErrorCode.None, 1), await DeleteAsync(client, "kept", 0, 1));
            }
        );

    [Fact]
    public void The_log_start_offsets_of_all_partitions_are_written_once() =>
        Play(
            async (world, client) =>
            {
                await world.CreateTopicAsync("wide", 20);
                var request = new DeleteRecordsRequest { TimeoutMs = 10_000 };
                DeleteRecordsRequest.DeleteRecordsTopic entry = request.Topics.Add();
                entry.Name = "wide";
                for (int i = 0; i < 20; i++)
                {
                    await client.AskAsync(Batches.Produce("wide", i, Batches.Of(world.Now(), "a", "b")), 9);
                    DeleteRecordsRequest.DeleteRecordsPartition asked = entry.Partitions.Add();
                    (asked.PartitionIndex, asked.Offset) = (i, i == 19 ? 3 : 1);
                }

                int written = 0;
                world.Machine.Disk.BeforeOperation += operation =>
                    written +=
                        operation.Kind == DiskOperationKind.Flush
                        && operation.Path.Contains("/log-start-offset-checkpoint", StringComparison.Ordinal)
                            ? 1
                            : 0;
                DeleteRecordsResponse response = await client.AskAsync(request, 2);
                Assert.Equal(
                    Enumerable.Repeat((0, 1L), 19).Append(((int)ErrorCode.OffsetOutOfRange, -1L)),
                    response.Topics[0].Partitions.Select(static answer => ((int)answer.ErrorCode, answer.LowWatermark))
                );
                Assert.Equal(1, written);
            }
        );

    [Fact]
    public void A_deletion_continues_after_the_timeout() =>
        Play(
            async (world, client) =>
            {
                world.World.Weather.FlushMax = TimeSpan.FromMinutes(1);
                long before = world.World.NowTicks;
                Assert.Equal((ErrorCode.RequestTimedOut, 0), await DeleteAsync(client, "t", 0, 2, timeoutMs: 500));
                Assert.InRange(TimeSpan.FromTicks(world.World.NowTicks - before).TotalMilliseconds, 5000, 7000);
                await world.Scheduler.Delay(TimeSpan.FromMinutes(5));
                Assert.Equal(2, await ListAsync(client, "t"));
            }
        );

    [Theory]
    [InlineData("t", 7, ErrorCode.UnknownTopicOrPartition)]
    [InlineData("other", 0, ErrorCode.UnknownTopicOrPartition)]
    [InlineData("__consumer_offsets", 0, ErrorCode.InvalidTopicException)]
    public void Unknown_partitions_and_internal_topics_are_refused(string topic, int partition, ErrorCode expected) =>
        Play(async (_, client) => Assert.Equal((expected, -1), await DeleteAsync(client, topic, partition, 0)));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Deleted_records_cannot_be_read_and_a_lower_offset_has_no_effect(short version) =>
        Play(
            async (_, client) =>
            {
                Assert.Equal((ErrorCode.None, 2), await DeleteAsync(client, "t", 0, 2, version));
                Assert.Equal((ErrorCode.None, 2), await DeleteAsync(client, "t", 0, 1, version));
                Assert.Equal(2, await ListAsync(client, "t"));
                FetchResponse below = await client.AskAsync(Batches.Fetch("t", 0, 1), 11);
                Assert.Equal(ErrorCode.OffsetOutOfRange, (ErrorCode)below.Responses[0].Partitions[0].ErrorCode);
                FetchResponse from = await client.AskAsync(Batches.Fetch("t", 0, 2), 11);
                Assert.Equal(2, from.Responses[0].Partitions[0].LogStartOffset);
                Assert.Equal(["c"], Batches.Values(from.Responses[0].Partitions[0].Records).TakeLast(1));
            }
        );

    [Theory]
    [InlineData(4)]
    [InlineData(HighWatermark)]
    public void Records_produced_with_acks_1_can_be_deleted_at_once(long offset) =>
        Play(
            async (world, client) =>
            {
                await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "d"), acks: 1), 9);
                Assert.Equal((ErrorCode.None, 4), await DeleteAsync(client, "t", 0, offset));
            }
        );

    [Fact]
    public void Offsets_continue_after_all_records_are_deleted() =>
        Play(
            async (world, client) =>
            {
                Assert.Equal((ErrorCode.None, 3), await DeleteAsync(client, "t", 0, HighWatermark));
                ProduceResponse produced = await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "d")), 9);
                Assert.Equal(
                    (3, 3),
                    (produced.Responses[0].PartitionResponses[0].BaseOffset, produced.Responses[0].PartitionResponses[0].LogStartOffset)
                );
            }
        );

    [Fact]
    public void Deleted_records_do_not_reappear_after_a_power_failure() =>
        Play(
            async (world, client) =>
            {
                Assert.Equal((ErrorCode.None, 2), await DeleteAsync(client, "t", 0, 2));
                world.Machine.PowerCut();
                await world.StartNodeAsync();
                Assert.Equal(2, await ListAsync(await world.ConnectAsync(), "t"));
            }
        );

    [Fact]
    public void A_new_topic_does_not_inherit_the_log_start_offset_of_a_deleted_topic_with_the_same_name() =>
        Play(
            async (world, client) =>
            {
                Assert.Equal((ErrorCode.None, 3), await DeleteAsync(client, "t", 0, HighWatermark));
                var delete = new DeleteTopicsRequest { TimeoutMs = 10_000 };
                delete.Topics.Add().Name = "t";
                Assert.Equal(0, (await client.AskAsync(delete, 6)).Responses[0].ErrorCode);
                await world.CreateTopicAsync("t");
                await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "first")), 9);
                world.Machine.PowerCut();
                await world.StartNodeAsync();
                client = await world.ConnectAsync();
                Assert.Equal(0, await ListAsync(client, "t"));
                Assert.Equal(
                    ["first"],
                    Batches.Values((await client.AskAsync(Batches.Fetch("t", 0, 0), 11)).Responses[0].Partitions[0].Records)
                );
            }
        );

    [Fact]
    public void Segments_without_remaining_records_are_removed() =>
        Play(
            async (world, client) =>
            {
                await world.CreateTopicAsync("small", 1, ("internal.segment.bytes", "200"));
                for (int i = 0; i < 10; i++)
                    await client.AskAsync(Batches.Produce("small", 0, Batches.Of(world.Now(), new string('x', 100))), 9);
                Assert.Equal((ErrorCode.None, 8), await DeleteAsync(client, "small", 0, 8));
                string[] logs =
                [
                    .. world.Machine.Disk.ListFiles("/data/small-0").Where(static name => name.EndsWith(".log", StringComparison.Ordinal)),
                ];
                Assert.Equal(["00000000000000000008.log", "00000000000000000009.log"], logs);
            }
        );

    private static void Play(Func<NodeWorld, RawClient, Task> scenario) =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            foreach (string value in new[] { "a", "b", "c" })
                await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), value)), 9);
            await scenario(world, client);
        });

    private static async Task<(ErrorCode Error, long LowWatermark)> DeleteAsync(
        RawClient client,
        string topic,
        int partition,
        long offset,
        short version = 2,
        int timeoutMs = 10_000
    )
    {
        var request = new DeleteRecordsRequest { TimeoutMs = timeoutMs };
        DeleteRecordsRequest.DeleteRecordsTopic entry = request.Topics.Add();
        entry.Name = topic;
        DeleteRecordsRequest.DeleteRecordsPartition asked = entry.Partitions.Add();
        (asked.PartitionIndex, asked.Offset) = (partition, offset);
        DeleteRecordsResponse response = await client.AskAsync(request, version);
        Assert.Equal(topic, response.Topics[0].Name);
        DeleteRecordsResponse.DeleteRecordsPartitionResult answer = response.Topics[0].Partitions[0];
        Assert.Equal(partition, answer.PartitionIndex);
        return ((ErrorCode)answer.ErrorCode, answer.LowWatermark);
    }

    private static async Task<long> ListAsync(RawClient client, string topic)
    {
        var request = new ListOffsetsRequest { ReplicaId = -1 };
        ListOffsetsRequest.ListOffsetsTopic entry = request.Topics.Add();
        entry.Name = topic;
        ListOffsetsRequest.ListOffsetsPartition asked = entry.Partitions.Add();
        (asked.Timestamp, asked.CurrentLeaderEpoch) = (-2, -1);
        return (await client.AskAsync(request, 7)).Topics[0].Partitions[0].Offset;
    }
}

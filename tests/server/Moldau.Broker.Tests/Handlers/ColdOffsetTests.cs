using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Partitions;
using Moldau.Broker.Tests.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Handlers;

/// <summary>Tests ListOffsets for partitions with a tier.</summary>
public sealed class ColdOffsetTests
{
    [Theory]
    [InlineData(0, 2000)]
    [InlineData(700, 700)]
    public void Searches_in_a_dead_store_end_together_at_the_timeout_and_delay_no_other_result(int timeoutMs, int expectedMs) =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t", 4);
                for (int i = 0; i < 4; i++)
                    await world.ProduceAsync(i, Batches.Of(world.Now(), "a"));
                for (int i = 0; i < 3; i++)
                    FakeTier.Take(world, i).Latency = i < 2 ? TimeSpan.FromHours(1) : TimeSpan.FromMilliseconds(100);
                world.World.Weather.SpikePermille = 0;
                long begun = world.Time.GetTimestamp();
                Assert.Equal(["RequestTimedOut", "RequestTimedOut", "0", "0"], await ListAsync(world, 0, partitions: 4, timeoutMs));
                Assert.InRange(world.Time.GetElapsedTime(begun).TotalMilliseconds, expectedMs - 1, expectedMs + 100);
            },
            ("remote.list.offsets.request.timeout.ms", "2000")
        );

    [Theory]
    [InlineData(0, "ReplicaNotAvailable")]
    [InlineData(-3, "ReplicaNotAvailable")]
    [InlineData(-5, "ReplicaNotAvailable")]
    [InlineData(-6, "ReplicaNotAvailable")]
    [InlineData(-2, "0")]
    [InlineData(-4, "2")]
    [InlineData(-1, "4")]
    public void A_node_without_a_store_gives_no_answer_that_needs_the_tier(long timestamp, string expected) =>
        Run([10, 20, 30, 40], async (world, _) =>
        {
            world.Node.Services.Partitions.Of(new TopicPartition("t", 0))!.Remote = null;
            Assert.Equal([expected], await ListAsync(world, timestamp));
        });

    [Theory]
    [InlineData(5, "0")]
    [InlineData(15, "1")]
    [InlineData(35, "3")]
    [InlineData(45, "-1")]
    public void A_search_by_time_prefers_the_tier(long timestamp, string expected) =>
        Run([10, 30, 20, 40], async (world, _) => Assert.Equal([expected], await ListAsync(world, timestamp)));

    [Theory]
    [InlineData(50, "1")]
    [InlineData(40, "1")]
    [InlineData(20, "3")]
    public void The_largest_timestamp_is_the_first_of_tier_and_disk(long inTier, string expected) =>
        Run([10, inTier, 30, 40], async (world, _) => Assert.Equal([expected], await ListAsync(world, -3)));

    [Fact]
    public void A_log_whose_records_are_all_on_the_disk_is_searched_without_the_store() => Run([10, 20, 30, 40], async (world, tier) =>
        {
            tier.Error = ErrorCode.KafkaStorageError;
            Assert.Equal(["KafkaStorageError"], await ListAsync(world, 0));
            Assert.Equal(ErrorCode.None, world.Node.Services.Partitions.Of(new TopicPartition("t", 0))!.Writer.DeleteRecords(3));
            Assert.Equal(["3"], await ListAsync(world, 0));
            Assert.Equal(["3"], await ListAsync(world, -6));
            tier.HighestOffset = -1;
            Assert.Equal(["-1"], await ListAsync(world, -5));
            Assert.Equal(["3"], await ListAsync(world, -6));
        });

    // Returns the offset or the error of each partition.
    private static async Task<string[]> ListAsync(NodeWorld world, long timestamp, int partitions = 1, int timeoutMs = 0)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            TimeoutMs = timeoutMs,
            Topics = [new() { Name = "t" }],
        };
        for (int i = 0; i < partitions; i++)
            request.Topics[0].Partitions.Add(new() { PartitionIndex = i, Timestamp = timestamp });
        ListOffsetsResponse response = await (await world.ConnectAsync()).AskAsync(request, 11);
        return
        [
            .. response.Topics[0].Partitions.Select(static each => each.ErrorCode == 0 ? $"{each.Offset}" : $"{(ErrorCode)each.ErrorCode}"),
        ];
    }

    // The first two records are in the tier.
    private static void Run(long[] timestamps, Func<NodeWorld, FakeTier, Task> scenario) =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t", 1, ("retention.ms", "-1"));
            foreach (long timestamp in timestamps[..2])
                await world.ProduceAsync(0, Batches.Of(timestamp, "cold"));
            FakeTier tier = FakeTier.Take(world);
            foreach (long timestamp in timestamps[2..])
                await world.ProduceAsync(0, Batches.Of(timestamp, "hot"));
            await scenario(world, tier);
        });
}

using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Handlers;

/// <summary>Tests that the timeout of a request bounds the wait for followers, and not the flush of the node itself.</summary>
public sealed class RequestTimeoutTests
{
    private static readonly TimeSpan SlowDisk = TimeSpan.FromMilliseconds(50);

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(1)]
    public void Records_of_a_single_replica_are_written_listed_and_deleted_whatever_the_timeout(int timeoutMs) =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            world.Machine.DiskDelay = SlowDisk;
            Assert.Equal(ErrorCode.None, await ProduceAsync(client, world.Now(), timeoutMs));
            await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "b"), acks: 1), 9);
            var list = new ListOffsetsRequest
            {
                ReplicaId = -1,
                TimeoutMs = timeoutMs,
                Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -1, CurrentLeaderEpoch = -1 }] }],
            };
            Assert.Equal(2, (await client.AskAsync(list, 10)).Topics[0].Partitions[0].Offset);
            await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "c"), acks: 1), 9);
            Assert.Equal((ErrorCode.None, 3), await DeleteAllAsync(client, timeoutMs));
        });

    [Fact]
    public void A_change_of_the_metadata_that_has_begun_is_not_timed_out_by_its_flush() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            world.Machine.DiskDelay = SlowDisk;
            var create = new CreateTopicsRequest
            {
                TimeoutMs = 10,
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        NumPartitions = 1,
                        ReplicationFactor = 1,
                    },
                ],
            };
            Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(create, 7)).Topics[0].ErrorCode);
            var grow = new CreatePartitionsRequest
            {
                TimeoutMs = 10,
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        Count = 2,
                        Assignments = null,
                    },
                ],
            };
            Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(grow, 3)).Results[0].ErrorCode);
            var delete = new DeleteTopicsRequest { TimeoutMs = 10, TopicNames = ["t"] };
            Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(delete, 5)).Responses[0].ErrorCode);
        });

    [Theory]
    [InlineData(0, 5000)]
    [InlineData(8000, 8000)]
    public void A_flush_that_hangs_ends_the_request(int timeoutMs, int expectedMs) =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.None, await ProduceAsync(client, world.Now(), timeoutMs));
            world.Machine.DiskDelay = TimeSpan.FromMinutes(1);
            long before = world.World.NowTicks;
            Assert.Equal(ErrorCode.RequestTimedOut, await ProduceAsync(client, world.Now(), timeoutMs));
            Assert.InRange(TimeSpan.FromTicks(world.World.NowTicks - before).TotalMilliseconds, expectedMs, expectedMs + 1500);
        });

    [Fact]
    public void The_timeout_ends_the_wait_for_a_follower() => ClusterWorld.RunSeparate(seed: 1, async cluster =>
        {
            cluster.Calm();
            await cluster.CreateTopicAsync(
                "t",
                [
                    [1, 2],
                ]
            );
            RawClient client = await cluster.ConnectAsync(1);
            long now = cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
            Assert.Equal(ErrorCode.None, await ProduceAsync(client, now, 5000));
            cluster.Machines[1].Pause();
            long before = cluster.World.NowTicks;
            Assert.Equal(ErrorCode.RequestTimedOut, await ProduceAsync(client, now, 100));
            Assert.Equal((ErrorCode.RequestTimedOut, 0), await DeleteAllAsync(client, 100));
            Assert.InRange(TimeSpan.FromTicks(cluster.World.NowTicks - before).TotalMilliseconds, 200, 500);
        });

    private static async Task<ErrorCode> ProduceAsync(RawClient client, long now, int timeoutMs)
    {
        ProduceRequest request = Batches.Produce("t", 0, Batches.Of(now, "a"));
        request.TimeoutMs = timeoutMs;
        return (ErrorCode)(await client.AskAsync(request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
    }

    private static async Task<(ErrorCode Error, long LowWatermark)> DeleteAllAsync(RawClient client, int timeoutMs)
    {
        var request = new DeleteRecordsRequest
        {
            TimeoutMs = timeoutMs,
            Topics = [new() { Name = "t", Partitions = [new() { Offset = -1 }] }],
        };
        DeleteRecordsResponse.DeleteRecordsPartitionResult answer = (await client.AskAsync(request, 2)).Topics[0].Partitions[0];
        return ((ErrorCode)answer.ErrorCode, answer.LowWatermark);
    }
}

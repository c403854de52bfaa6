using System.Text;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Tests the followers of three whole nodes.</summary>
public sealed class ClusterReplicationTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_write_with_acks_all_is_on_three_nodes(ulong seed) => ClusterWorld.Run(seed, async cluster =>
        {
            RawClient client = await cluster.ConnectAsync(1);
            var create = new CreateTopicsRequest
            {
                TimeoutMs = 30_000,
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        NumPartitions = 1,
                        ReplicationFactor = 3,
                    },
                ],
            };
            Assert.Equal(0, (await client.AskAsync(create, 7)).Topics[0].ErrorCode);
            await WaitForTopicAsync(cluster);
            int leader = cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(0)!.Leader;
            RawClient producer = await cluster.ConnectAsync(leader);
            ProduceResponse response = await producer.AskAsync(
                Batches.Produce("t", 0, Batches.Of(cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), "a", "b")),
                9
            );
            Assert.Equal(ErrorCode.None, (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode);
            for (int id = 1; id <= 3; id++)
            {
                Assert.True(cluster.Node(id).Services.Partitions.TryGet("t", 0, out var partition));
                Assert.Equal((2L, 2L), ((long)partition.Log.LogEndOffset, (long)partition.Log.FlushedOffset));
            }
        });

    /// <summary>After a power cut of all nodes, any replica in sync may be elected.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Deleted_records_are_durably_deleted_on_followers_too(ulong seed) => ClusterWorld.Run(seed, async cluster =>
        {
            var create = new CreateTopicsRequest
            {
                TimeoutMs = 30_000,
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        NumPartitions = 1,
                        ReplicationFactor = 3,
                    },
                ],
            };
            Assert.Equal(0, (await (await cluster.ConnectAsync(1)).AskAsync(create, 7)).Topics[0].ErrorCode);
            await WaitForTopicAsync(cluster);
            int leader = cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(0)!.Leader;
            RawClient client = await cluster.ConnectAsync(leader);
            ProduceRequest produce = Batches.Produce(
                "t",
                0,
                Batches.Of(cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), "a", "b", "c")
            );
            Assert.Equal(0, (await client.AskAsync(produce, 9)).Responses[0].PartitionResponses[0].ErrorCode);
            var delete = new DeleteRecordsRequest
            {
                TimeoutMs = 30_000,
                Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 0, Offset = 2 }] }],
            };
            DeleteRecordsResponse.DeleteRecordsPartitionResult deleted = (await client.AskAsync(delete, 2)).Topics[0].Partitions[0];
            Assert.Equal((ErrorCode.None, 2), ((ErrorCode)deleted.ErrorCode, deleted.LowWatermark));
            foreach (SimulatedHost machine in cluster.Machines)
                machine.PowerCut();
            foreach (SimulatedHost machine in cluster.Machines)
            {
                machine.Start();
                using IFile file = machine.Disk.Open("/data/log-start-offset-checkpoint", FileOpen.Read);
                byte[] content = new byte[file.Length];
                file.Read(0, content);
                Assert.Contains("t 0 2", Encoding.UTF8.GetString(content), StringComparison.Ordinal);
            }
        });

    /// <summary>
    /// All of them have the records. The brokers that return leave the ISRs, which must not leave a partition to the one that does not.
    /// </summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 3)]
    public void After_a_power_failure_two_of_three_nodes_serve_all_partitions(ulong seed, int lost) =>
        ClusterWorld.Run(seed, async cluster =>
        {
            var create = new CreateTopicsRequest
            {
                TimeoutMs = 30_000,
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        NumPartitions = 6,
                        ReplicationFactor = 3,
                    },
                ],
            };
            Assert.Equal(0, (await (await cluster.ConnectAsync(1)).AskAsync(create, 7)).Topics[0].ErrorCode);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(5));
            foreach (SimulatedHost machine in cluster.Machines)
                machine.PowerCut();
            int[] returned = [.. Enumerable.Range(1, 3).Where(id => id != lost)];
            await cluster.StartAllAsync(returned);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(20));
            Assert.All(cluster.Node(returned[0]).Context.Metadata.Image.Topics.Find("t")!.Partitions.Values, partition =>
                Assert.Contains(partition.Leader, returned)
            );
        });

    /// <summary>The write waits for the follower until it is fenced, and then nothing else happens in the partition.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_write_is_confirmed_after_its_only_follower_has_died(ulong seed) => ClusterWorld.Run(seed, async cluster =>
        {
            TimeProvider time = cluster.World.Driver.Scheduler.Time;
            var create = new CreateTopicsRequest
            {
                TimeoutMs = 30_000,
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        NumPartitions = 1,
                        ReplicationFactor = 2,
                    },
                ],
            };
            Assert.Equal(0, (await (await cluster.ConnectAsync(1)).AskAsync(create, 7)).Topics[0].ErrorCode);
            await WaitForTopicAsync(cluster);
            PartitionRegistration partition = cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(0)!;
            RawClient producer = await cluster.ConnectAsync(partition.Leader);
            Assert.Equal(ErrorCode.None, await ProduceAsync("a"));
            cluster.Kill(partition.Replicas.Single(replica => replica != partition.Leader));
            long begun = time.GetTimestamp();
            Assert.Equal(ErrorCode.None, await ProduceAsync("b"));
            Assert.InRange(time.GetElapsedTime(begun), TimeSpan.Zero, TimeSpan.FromSeconds(20));

            async Task<ErrorCode> ProduceAsync(string value)
            {
                ProduceRequest request = Batches.Produce("t", 0, Batches.Of(time.GetUtcNow().ToUnixTimeMilliseconds(), value));
                request.TimeoutMs = 60_000;
                return (ErrorCode)(await producer.AskAsync(request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
            }
        });

    // The leader may learn of the topic later than the node that has passed on its creation.
    private static async Task WaitForTopicAsync(ClusterWorld cluster)
    {
        for (int id = 1; id <= 3; id++)
            await cluster.Node(id).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("t") is not null);
    }
}

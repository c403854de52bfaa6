using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Replication;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Partitions;

public sealed class PartitionChangesTests
{
    [Theory]
    [InlineData(DiskFailure.Full)]
    [InlineData(DiskFailure.Exhausted)]
    public void A_partition_is_opened_later_if_space_or_descriptors_were_missing(DiskFailure missing) =>
        NodeWorld.Run(async world =>
        {
            world.Machine.Disk.Faults.Rule = operation =>
                operation.Kind == DiskOperationKind.Create && operation.Path.Contains("/late-0/", StringComparison.Ordinal)
                    ? missing
                    : null;
            await world.CreateTopicAsync("late");
            RawClient client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(world, client));
            world.Machine.Disk.Faults.Clear();
            await world.Scheduler.Delay(TimeSpan.FromSeconds(5));
            Assert.Equal(ErrorCode.None, await ProduceAsync(world, client));
        });

    /// <summary>On Windows, the folder of a deleted topic keeps its name while a client reads from it.</summary>
    [Fact]
    public void A_new_topic_is_served_once_the_folder_of_a_deleted_topic_with_the_same_name_is_removed() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("late");
            RawClient client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.None, await ProduceAsync(world, client));
            world.Machine.Disk.Faults.Rule = static operation =>
                operation.Kind == DiskOperationKind.Rename && operation.Path.EndsWith("/late-0", StringComparison.Ordinal)
                    ? DiskFailure.InUse
                    : null;
            var delete = new DeleteTopicsRequest { TimeoutMs = 10_000 };
            delete.Topics.Add().Name = "late";
            Assert.Equal(0, (await client.AskAsync(delete, 6)).Responses[0].ErrorCode);
            await world.CreateTopicAsync("late");
            Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(world, client));
            world.Machine.Disk.Faults.Clear();
            await world.Scheduler.Delay(TimeSpan.FromMinutes(3));
            Assert.Equal(ErrorCode.None, await ProduceAsync(world, client));
        });

    [Fact]
    public void Groups_are_available_after_a_delayed_creation_of_their_log() =>
        NodeWorld.Run(
            async world =>
            {
                world.Machine.Disk.Faults.Rule = static operation =>
                    operation.Kind == DiskOperationKind.Create
                    && operation.Path.Contains("/__consumer_offsets-0/", StringComparison.Ordinal)
                        ? DiskFailure.Full
                        : null;
                await world.CreateTopicAsync("t");
                var group = new GroupApiClient(await world.ConnectAsync(), "g");
                Assert.Equal(ErrorCode.CoordinatorNotAvailable, (ErrorCode)(await group.FindCoordinatorAsync(1)).ErrorCode);
                Assert.Equal(ErrorCode.NotCoordinator, await group.CommitErrorAsync(7, 1));
                world.Machine.Disk.Faults.Clear();
                await world.Scheduler.Delay(TimeSpan.FromSeconds(5));
                Assert.Equal(ErrorCode.None, (ErrorCode)(await group.FindCoordinatorAsync(1)).ErrorCode);
                Assert.Equal(ErrorCode.None, await group.CommitErrorAsync(7, 1));
            },
            ("offsets.topic.num.partitions", "1")
        );

    /// <summary>
    /// The controller has seen the new value before it took the follower for eligible (KIP-966): records that only the leader has must not
    /// be committed.
    /// </summary>
    [Fact]
    public void A_raised_min_insync_replicas_applies_before_the_ISR_shrinks()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.CreateTopic(1, 1, 2);
        cluster.Isolate(1);
        cluster.Append(1, 0, "a");
        cluster.Pass(TimeSpan.FromSeconds(1));
        cluster.Publish(
            new ConfigRecord
            {
                ResourceType = 2,
                ResourceName = "t",
                Name = "min.insync.replicas",
                Value = "2",
            },
            new PartitionChangeRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = 0,
                Isr = [1],
            }
        );
        Assert.Equal((1L, 0L), (cluster.PartitionOf(1).Log.FlushedOffset.Value, cluster.PartitionOf(1).HighWatermark));
    }

    [Fact]
    public void Partitions_with_remote_storage_are_not_hosted()
    {
        using var cluster = new ReplicaCluster(1);
        var tier = new ConfigRecord
        {
            ResourceType = 2,
            ResourceName = "t",
            Name = "remote.storage.enable",
            Value = "true",
        };
        Uuid earlier = new(8, 8);
        cluster.Publish(new TopicRecord { Name = "t", TopicId = earlier }, tier, PartitionOn1(earlier));
        Assert.False(cluster[1].Partitions.TryGet(earlier, 0, out _));
        cluster.Publish(new RemoveTopicRecord { TopicId = earlier });
        cluster.CreateTopic(1, 1);
        Assert.True(cluster[1].Partitions.TryGet(ReplicaCluster.Topic, 0, out _));
        cluster.Publish(tier);
        Assert.False(cluster[1].Partitions.TryGet(ReplicaCluster.Topic, 0, out _));
    }

    /// <summary>The controller must not take the log for the one that was lost: other replicas would delete their records.</summary>
    [Fact]
    public void An_empty_log_in_place_of_a_lost_one_is_recognised_after_a_restart()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.Publish(new TopicRecord { Name = "t", TopicId = ReplicaCluster.Topic }, PartitionOn1(ReplicaCluster.Topic));
        Assert.True(cluster.PartitionOf(1).IsReplacement);
        cluster.Kill(1);
        cluster.Start(1);
        Assert.True(cluster.PartitionOf(1).IsReplacement);
    }

    /// <summary>The new leader does not have the record that this node would commit with the lower value.</summary>
    [Fact]
    public void A_lowered_min_insync_replicas_applies_after_a_change_of_the_leader()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.CreateTopic(1, 1, 2);
        cluster.Publish(
            new ConfigRecord
            {
                ResourceType = 2,
                ResourceName = "t",
                Name = "min.insync.replicas",
                Value = "2",
            }
        );
        cluster.Publish(
            new PartitionChangeRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = 0,
                Isr = [1],
            }
        );
        cluster.Append(1, 0, "a");
        cluster.Pass(TimeSpan.FromSeconds(1));
        Assert.Equal((1L, 0L), (cluster.PartitionOf(1).Log.FlushedOffset.Value, cluster.PartitionOf(1).HighWatermark));
        cluster.Publish(
            new ConfigRecord
            {
                ResourceType = 2,
                ResourceName = "t",
                Name = "min.insync.replicas",
                Value = "1",
            },
            new PartitionChangeRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = 0,
                Isr = [2],
                Leader = 2,
            }
        );
        Assert.Equal((0L, 1), (cluster.PartitionOf(1).HighWatermark, cluster.PartitionOf(1).Replicas.MinInSyncReplicas));
    }

    private static PartitionRecord PartitionOn1(Uuid topic) =>
        new()
        {
            TopicId = topic,
            PartitionId = 0,
            Replicas = [1],
            Isr = [1],
            Leader = 1,
            Directories = [new Uuid(9, 9)],
        };

    private static async Task<ErrorCode> ProduceAsync(NodeWorld world, RawClient client)
    {
        ProduceResponse response = await client.AskAsync(Batches.Produce("late", 0, Batches.Of(world.Now(), "a")), 9);
        return (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode;
    }
}

using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Partitions = Moldau.Protocol.Messages.ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions;

namespace Moldau.Coordinators.Tests.Groups.Consumer;

/// <summary>Logs that Apache Kafka could not load, or from which it has derived another state.</summary>
public sealed class CompactedLogTests
{
    private static readonly Uuid Topic = new(0, 1);

    private readonly ShardDriver driver = new();

    // KAFKA-19862.
    [Fact]
    public void The_record_with_which_the_former_owner_gave_up_a_partition_may_be_missing()
    {
        // The record was compacted while the log was read, and the latest one of the member follows.
        Append(new ConsumerGroupMetadataKey { GroupId = "g" }, new ConsumerGroupMetadataValue { Epoch = 12 });
        Member("a");
        Member("b");
        Assign("a", 10, 0);
        Assign("b", 11, 0);
        Assign("a", 12, 1);
        var group = (ConsumerGroup)driver.Reload().Shard.Directory.Find("g")!;
        Assert.Equal(("b", "a"), (group.OwnerOf(new TopicIdPartition(Topic, 0)), group.OwnerOf(new TopicIdPartition(Topic, 1))));
    }

    // KAFKA-20254.
    [Fact]
    public void Offsets_may_precede_the_first_record_of_their_group()
    {
        // The records of the classic group before are gone.
        new GroupClient(driver, "g").Commit(5);
        Member("a");
        ShardDriver loaded = driver.Reload();
        Assert.IsType<ConsumerGroup>(loaded.Shard.Directory.Find("g"));
        Assert.Equal(5, new GroupClient(loaded, "g").Fetch().CommittedOffset);
    }

    [Fact]
    public void Tombstones_may_have_no_record_before_them()
    {
        foreach (
            IMessage key in (IMessage[])
                [
                    new ConsumerGroupCurrentMemberAssignmentKey { GroupId = "g", MemberId = "a" },
                    new ConsumerGroupTargetAssignmentMemberKey { GroupId = "g", MemberId = "a" },
                    new ConsumerGroupTargetAssignmentMetadataKey { GroupId = "g" },
                    new ConsumerGroupMemberMetadataKey { GroupId = "g", MemberId = "a" },
                    new ConsumerGroupRegularExpressionKey { GroupId = "g", RegularExpression = "a.*" },
                    new ConsumerGroupPartitionMetadataKey { GroupId = "g" },
                    new ConsumerGroupMetadataKey { GroupId = "g" },
                ]
        )
            driver.AppendTransactional(CoordinatorRecord.Tombstone(key), ProducerId.None);
        Assert.Equal("", driver.Reload().Durable());
    }

    [Fact]
    public void A_state_of_a_later_release_is_reconciled_again()
    {
        driver.Cluster.SetTopic("in", 2);
        Member("a");
        Append(
            new ConsumerGroupCurrentMemberAssignmentKey { GroupId = "g", MemberId = "a" },
            new ConsumerGroupCurrentMemberAssignmentValue { MemberEpoch = 1, State = 9 }
        );
        ShardDriver loaded = driver.Reload();
        var client = new ConsumerClient(loaded, "a") { Epoch = 1 };
        Assert.Equal(ErrorCode.None, client.Beat(isComplete: true));
        Assert.Equal(2, client.Owned.Count);
    }

    [Fact]
    public void Metadata_of_partitions_is_deleted_with_the_next_epoch()
    {
        driver.Cluster.SetTopic("in", 2);
        Member("a");
        Append(new ConsumerGroupPartitionMetadataKey { GroupId = "g" }, new ConsumerGroupPartitionMetadataValue());
        ShardDriver loaded = driver.Reload();
        new ConsumerClient(loaded, "b").Beat();
        Assert.Contains(loaded.Log.Select(static record => ShardDriver.Codec.Decode(record.Key, record.Value)!.Value), static record =>
            record is { Key: ConsumerGroupPartitionMetadataKey, Value: null }
        );
    }

    private void Member(string id) =>
        Append(
            new ConsumerGroupMemberMetadataKey { GroupId = "g", MemberId = id },
            new ConsumerGroupMemberMetadataValue
            {
                SubscribedTopicNames = ["in"],
                ClientId = "app",
                ClientHost = "/127.0.0.1",
                RebalanceTimeoutMs = 60_000,
                ClassicMemberMetadata = null,
            }
        );

    private void Assign(string id, int epoch, int partition) =>
        Append(
            new ConsumerGroupCurrentMemberAssignmentKey { GroupId = "g", MemberId = id },
            new ConsumerGroupCurrentMemberAssignmentValue
            {
                MemberEpoch = epoch,
                PreviousMemberEpoch = epoch,
                AssignedPartitions = [new Partitions { TopicId = Topic, Partitions = [partition] }],
            }
        );

    private void Append(IMessage key, IMessage value) => driver.AppendTransactional(new CoordinatorRecord(key, value, 0), ProducerId.None);
}

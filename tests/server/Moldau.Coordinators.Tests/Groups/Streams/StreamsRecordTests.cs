using Moldau.Coordinators.Groups.Streams;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using static Moldau.Coordinators.Tests.Groups.Streams.StreamsShards;

namespace Moldau.Coordinators.Tests.Groups.Streams;

/// <summary>Tests what streams groups write to the log, and how they are loaded from a compacted one.</summary>
public sealed class StreamsRecordTests
{
    private readonly ShardDriver driver = NewShard();
    private readonly GroupClient group;
    private readonly StreamsClient a,
        b;

    public StreamsRecordTests()
    {
        group = new GroupClient(driver, "g");
        (a, b) = (new StreamsClient(driver, "a"), new StreamsClient(driver, "b"));
    }

    [Fact]
    public void A_heartbeat_without_news_writes_nothing()
    {
        a.Beat();
        a.Beat();
        int before = driver.Log.Count;
        a.Beat();
        Assert.Null(a.Answer!.Response.ActiveTasks);
        Assert.Equal(before, driver.Log.Count);
    }

    // KAFKA-19862.
    [Fact]
    public void The_record_with_which_the_former_owner_gave_up_a_task_may_be_missing()
    {
        a.Beat();
        b.Beat();
        Assign("b", 11, 0);
        Assign("a", 12, 1);
        var loaded = (StreamsGroup)driver.Reload().Shard.Directory.Find("g")!;
        Assert.Equal((false, true), (IsFree(0, "a"), IsFree(0, "b")));
        Assert.Equal((true, false), (IsFree(1, "a"), IsFree(1, "b")));
        Assert.Equal((true, true), (IsFree(2, "a"), IsFree(2, "b")));

        void Assign(string memberId, int epoch, int partition)
        {
            var holdings = new TaskHoldings
            {
                Epoch = epoch,
                Assigned = new Dictionary<TaskInRole, int> { [Active(partition)] = epoch },
            };
            driver.AppendTransactional(StreamsRecords.Holdings("g", memberId, holdings), ProducerId.None);
        }

        bool IsFree(int partition, string memberId) => loaded.IsFree(Active(partition), loaded.Find(memberId)!);

        static TaskInRole Active(int partition) => new(new TaskId("0", partition), TaskRole.Active);
    }

    // KAFKA-20254.
    [Fact]
    public void Offsets_of_a_former_classic_group_may_precede_the_first_record_of_the_group()
    {
        group.Commit(5);
        a.Beat();

        // Compaction has removed the records of the classic group, and then their tombstone.
        ShardDriver loaded = driver.Load([
            .. driver.Log.Where(static record => ShardDriver.Codec.Decode(record.Key, record.Value)!.Value.Key is not GroupMetadataKey),
        ]);
        Assert.IsType<StreamsGroup>(loaded.Shard.Directory.Find("g"));
        Assert.Equal(5, new GroupClient(loaded, "g").Fetch().CommittedOffset);
        a.Driver = loaded;
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal("0_0,0_1,0_2,0_3", a.Active);
    }

    [Fact]
    public void Tombstones_may_have_no_record_before_them()
    {
        foreach (
            IMessage key in (IMessage[])
                [
                    new StreamsGroupCurrentMemberAssignmentKey { GroupId = "g", MemberId = "a" },
                    new StreamsGroupTargetAssignmentMemberKey { GroupId = "g", MemberId = "a" },
                    new StreamsGroupTargetAssignmentMetadataKey { GroupId = "g" },
                    new StreamsGroupMemberMetadataKey { GroupId = "g", MemberId = "a" },
                    new StreamsGroupTopologyKey { GroupId = "g" },
                    new StreamsGroupMetadataKey { GroupId = "g" },
                ]
        )
            driver.AppendTransactional(CoordinatorRecord.Tombstone(key), ProducerId.None);
        Assert.Equal("", driver.Reload().Durable());
    }

    [Fact]
    public void Deletion_leaves_nothing_in_the_log()
    {
        StreamsClient.Settle(a, b);
        a.Leave();
        b.Leave();
        Assert.Equal(ErrorCode.None, group.Delete());
        Assert.Equal("", driver.Reload().Durable());
        Assert.All(driver.Log.GroupBy(static record => Convert.ToHexString(record.Key)), static key => Assert.Null(key.Last().Value));
    }

    [Fact]
    public void A_failed_write_leaves_no_trace()
    {
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        Assert.NotEqual(ErrorCode.None, a.Beat());
        Assert.Equal("", driver.Durable());
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(4, a.Owned.Count);
    }
}

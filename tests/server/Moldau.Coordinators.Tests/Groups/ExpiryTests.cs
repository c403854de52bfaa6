using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Tests.Groups.Consumer;
using Moldau.Coordinators.Tests.Groups.Streams;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Groups;

public sealed class ExpiryTests
{
    private const long Day = 24L * 3600 * 1000,
        Retention = 7 * Day,
        Check = 600_000;

    private readonly ShardDriver driver = new();
    private readonly GroupClient group;

    public ExpiryTests() => group = new GroupClient(driver, "g");

    [Fact]
    public void The_largest_check_interval_does_not_overflow()
    {
        var never = new ShardDriver(new GroupConfig { OffsetsRetentionCheckIntervalMs = long.MaxValue });
        Assert.True(never.DeadlineOf(new ExpirationTimer()) > never.NowMs);
    }

    [Fact]
    public void Offsets_without_members_expire_by_their_commit_time_and_the_group_with_the_last()
    {
        group.Commit(1, partition: 0);
        driver.Advance(Day);
        group.Commit(2, partition: 1);
        driver.Advance(Retention - Day + Check);
        Assert.Equal((-1L, 2L), (group.Fetch().CommittedOffset, group.Fetch(partition: 1).CommittedOffset));
        driver.Advance(Day + Check);
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)group.Describe().ErrorCode);
        Assert.Equal("", driver.Durable());
    }

    [Fact]
    public void Offsets_of_an_emptied_group_expire_together()
    {
        string[] ids = group.Settle();
        group.Commit(1, ids[0], 1);
        driver.AdvanceTo(driver.NowMs + 9_000);
        group.Leave((ids[0], null));
        driver.Advance(Retention - Check);
        Assert.Equal(1, group.Fetch().CommittedOffset);
        driver.Advance(2 * Check);
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)group.Describe().ErrorCode);
    }

    [Theory]
    [InlineData("classic", false)]
    [InlineData("classic", true)]
    [InlineData("consumer", false)]
    [InlineData("consumer", true)]
    [InlineData("streams", false)]
    [InlineData("streams", true)]
    public void Retention_counts_from_the_departure_of_the_last_member_across_loads(string type, bool isCompacted)
    {
        ShardDriver current = Emptied(type);
        long emptiedMs = current.NowMs;
        for (int day = 1; day <= 7; day++)
        {
            current = isCompacted ? current.Load(Compacted(current.Log)) : current.Reload();
            current.AdvanceTo(emptiedMs + day * Day - 1);
            Assert.Equal(1, new GroupClient(current, "g").Fetch().CommittedOffset);
        }

        current = current.Reload();
        current.Advance(Check);
        Assert.Equal("", current.Durable());
    }

    [Theory]
    [InlineData("classic")]
    [InlineData("consumer")]
    [InlineData("streams")]
    public void Offsets_expire_although_the_coordinator_is_loaded_more_often_than_it_checks(string type)
    {
        ShardDriver current = Emptied(type);
        current.Advance(Retention - Check);
        foreach (long offset in (long[])[1, 1, 1, 1, 1, -1])
        {
            current = current.Reload();
            current.Advance(Check / 5);
            Assert.Equal(offset, new GroupClient(current, "g").Fetch().CommittedOffset);
        }

        Assert.Equal("", current.Durable());
    }

    [Fact]
    public void An_empty_group_without_offsets_stays_for_a_whole_interval_after_a_load()
    {
        group.Leave((group.Settle()[0], null));
        ShardDriver loaded = driver.Reload();
        loaded.Advance(Check - 1);
        Assert.Equal(ErrorCode.None, (ErrorCode)new GroupClient(loaded, "g").Describe().ErrorCode);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(long.MaxValue)]
    public void Retention_counts_from_the_load_if_the_records_have_no_usable_time(long timestampMs)
    {
        ShardDriver emptied = Emptied("consumer");
        emptied.Advance(Day);
        ShardDriver loaded = emptied.Load([.. emptied.Log.Select(record => record with { TimestampMs = timestampMs })]);
        loaded.Advance(Retention - 1);
        Assert.Equal(1, new GroupClient(loaded, "g").Fetch().CommittedOffset);
        loaded.Advance(Check);
        Assert.Equal("", loaded.Durable());
    }

    [Fact]
    public void A_stable_group_keeps_only_the_offsets_of_subscribed_topics()
    {
        var lasting = new ShardDriver(new GroupConfig { OffsetsRetentionMs = 5_000, OffsetsRetentionCheckIntervalMs = 1_000 });
        var consumers = new GroupClient(lasting, "g");
        string[] ids = consumers.Settle(topic: "in");
        consumers.Commit(1, ids[0], 1, topic: "in");
        consumers.Commit(2, ids[0], 1, topic: "left");
        lasting.Advance(7_000);
        Assert.Equal((1L, -1L), (consumers.Fetch("in").CommittedOffset, consumers.Fetch("left").CommittedOffset));
    }

    [Fact]
    public void A_group_with_another_protocol_type_keeps_all_offsets_while_it_has_members()
    {
        var lasting = new ShardDriver(new GroupConfig { OffsetsRetentionMs = 5_000, OffsetsRetentionCheckIntervalMs = 1_000 });
        var workers = new GroupClient(lasting, "g");
        string[] ids = workers.Settle(protocolType: "connect");
        workers.Commit(1, ids[0], 1);
        lasting.Advance(8_000);
        Assert.Equal(1, workers.Fetch().CommittedOffset);
    }

    [Fact]
    public void A_retention_time_of_the_client_overrides_the_default()
    {
        group.Commit(1, retentionMs: Check / 2, version: 2);
        group.Commit(2, partition: 1);
        driver.Advance(Check);
        Assert.Equal((-1L, 2L), (group.Fetch().CommittedOffset, group.Fetch(partition: 1).CommittedOffset));
    }

    [Fact]
    public void A_retention_time_without_end_does_not_overflow()
    {
        group.Commit(1, retentionMs: long.MaxValue, version: 2);
        driver.Advance(2 * Check);
        Assert.Equal(1, group.Fetch().CommittedOffset);
    }

    [Fact]
    public void An_offset_that_is_committed_to_an_emptied_group_is_kept_for_the_whole_retention_time()
    {
        string[] ids = group.Settle();
        group.Commit(1, ids[0], 1);
        group.Leave((ids[0], null));
        driver.Advance(Retention - Day);
        group.Commit(5);
        driver.Advance(Retention - Check);
        Assert.Equal(5, group.Fetch().CommittedOffset);
        driver.Advance(2 * Check);
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)group.Describe().ErrorCode);
    }

    [Fact]
    public void An_empty_group_without_offsets_is_deleted_at_the_next_check()
    {
        group.Join();
        driver.Advance(2 * Check);
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)group.Describe().ErrorCode);
        Assert.Equal("", driver.Durable());
    }

    [Fact]
    public void A_group_with_a_pending_member_is_not_deleted()
    {
        driver.Advance(Check - 5_000);
        string id = group.Joined(group.Join()).MemberId;
        driver.Advance(6_000);
        ReplyToken join = group.Join(id);
        driver.Advance(3_000);
        Assert.Equal(ErrorCode.None, (ErrorCode)group.Joined(join).ErrorCode);
    }

    [Fact]
    public void Pending_offsets_keep_the_committed_ones_and_the_group()
    {
        group.Commit(1);
        var producer = new ProducerId(7);
        driver.AppendTransactional(TransactionTests.OffsetRecord("g", 2), producer);
        driver.Advance(Retention + 2 * Check);
        Assert.Equal(1, group.Fetch().CommittedOffset);
        driver.EndTransaction(producer, committed: false);
        driver.Advance(Check);
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)group.Describe().ErrorCode);
    }

    // The last record of each key, without tombstones.
    private static LogRecord[] Compacted(IEnumerable<LogRecord> log) =>
        [.. log.Reverse().DistinctBy(record => Convert.ToHexString(record.Key)).Where(record => record.Value is not null).Reverse()];

    // Returns a shard with a group whose only member has committed an offset, and has left some seconds later.
    private ShardDriver Emptied(string type)
    {
        driver.Cluster.SetTopic("in", 1);
        driver.Cluster.SetTopic("app-count-changelog", 1);
        var consumer = new ConsumerClient(driver, "m");
        var thread = new StreamsClient(driver, "m");
        (string id, int epoch) = type switch
        {
            "classic" => (group.Settle()[0], 1),
            "consumer" => (consumer.Beat() == ErrorCode.None ? "m" : "", consumer.Epoch),
            _ => (thread.Beat() == ErrorCode.None ? "m" : "", thread.Epoch),
        };
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(1, id, epoch)));
        driver.Advance(9_000);
        if (type == "classic")
            group.Leave((id, null));
        else
            Assert.Equal(ErrorCode.None, type == "consumer" ? consumer.Leave() : thread.Leave());
        return driver;
    }
}

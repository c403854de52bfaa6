using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups;

public sealed class OffsetTests
{
    private static readonly Uuid TopicId = new(1, 2),
        AnotherId = new(3, 4);

    private readonly ShardDriver driver = new();
    private readonly GroupClient group;

    public OffsetTests() => group = new GroupClient(driver, "g");

    [Theory]
    [InlineData((short)8, ErrorCode.IllegalGeneration)]
    [InlineData((short)9, ErrorCode.GroupIdNotFound)]
    public void A_member_cannot_commit_to_an_unknown_group(short version, ErrorCode expected) =>
        Assert.Equal(expected, group.CommitError(group.Commit(1, "m", 3, version: version)));

    [Fact]
    public void Only_members_of_the_current_generation_commit_to_a_group_with_members()
    {
        string[] ids = group.Settle();
        Assert.Equal(ErrorCode.UnknownMemberId, group.CommitError(group.Commit(1)));
        Assert.Equal(ErrorCode.UnknownMemberId, group.CommitError(group.Commit(1, "m", 1)));
        Assert.Equal(ErrorCode.UnknownMemberId, group.CommitError(group.Commit(1, ids[0], 1, "instance")));
        Assert.Equal(ErrorCode.IllegalGeneration, group.CommitError(group.Commit(1, ids[0])));
        Assert.Equal(ErrorCode.IllegalGeneration, group.CommitError(group.Commit(1, ids[0], 2)));
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(1, ids[0], 1)));
    }

    [Fact]
    public void The_last_generation_commits_until_the_next_one_begins()
    {
        string[] ids = group.Settle(2);
        group.Join(ids[0]);
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(7, ids[1], 1)));
        group.Join(ids[1]);
        Assert.Equal(ErrorCode.RebalanceInProgress, group.CommitError(group.Commit(8, ids[1], 2)));
        Assert.Equal(7, group.Fetch().CommittedOffset);
    }

    [Fact]
    public void Metadata_that_is_too_long_fails_its_partition()
    {
        Assert.Equal(ErrorCode.OffsetMetadataTooLarge, group.CommitError(group.Commit(1, metadata: new string('x', 4_097))));
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(1, metadata: new string('x', 4_096))));
    }

    [Fact]
    public void A_commit_is_answered_and_visible_when_it_is_committed()
    {
        driver.CommitsAtOnce = false;
        ReplyToken commit = group.Commit(5);
        ReplyToken fetch = group.AskFetch(requireStable: true);
        Assert.False(driver.IsAnswered(commit));
        Assert.False(driver.IsAnswered(fetch));
        driver.Commit();
        Assert.Equal(ErrorCode.None, group.CommitError(commit));
        Assert.Equal(5, driver.Answer<OffsetFetchResponse.OffsetFetchResponseGroup>(fetch).Topics[0].Partitions[0].CommittedOffset);
    }

    [Fact]
    public void Without_stable_offsets_a_fetch_returns_what_is_committed_at_once()
    {
        group.Commit(1, partition: 0);
        group.Commit(2, partition: 1);
        driver.CommitsAtOnce = false;
        group.Commit(3, partition: 1);
        group.Commit(4, partition: 1);
        group.Commit(5, partition: 2);
        Assert.Equal((2L, -1L), (group.Fetch(partition: 1).CommittedOffset, group.Fetch(partition: 2).CommittedOffset));
        Assert.Equal(["0=1", "1=2"], All());
        driver.Shard.OnCommitted(driver.NowMs, 3);
        Assert.Equal(["0=1", "1=3"], All());
        driver.Commit();
        Assert.Equal(["0=1", "1=4", "2=5"], All());

        IEnumerable<string> All() =>
            group
                .FetchAll()
                .Topics.SelectMany(static topic => topic.Partitions)
                .Select(static each => $"{each.PartitionIndex}={each.CommittedOffset}");
    }

    [Fact]
    public void A_deleted_offset_is_returned_until_its_deletion_is_committed()
    {
        group.Commit(5);
        driver.CommitsAtOnce = false;
        driver.Run((shard, now) => shard.OnClusterChanged(now, new ClusterChange([("in", TopicId)], [], false, false))!);
        Assert.Equal(5, group.Fetch().CommittedOffset);
        Assert.Single(group.FetchAll().Topics);
        driver.Commit();
        Assert.Equal(-1, group.Fetch().CommittedOffset);
        Assert.Empty(group.FetchAll().Topics);
    }

    [Fact]
    public void Changes_that_were_not_written_do_not_hide_later_ones()
    {
        group.Commit(1, topic: "a");
        group.Commit(2, topic: "b");
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, group.Delete());
        group.Commit(3, topic: "a");
        Assert.Equal((3L, 2L), (group.Fetch("a").CommittedOffset, group.Fetch("b").CommittedOffset));
    }

    [Fact]
    public void Offsets_that_a_former_leader_may_have_acknowledged_are_returned_when_they_are_committed()
    {
        var other = new GroupClient(driver, "other");
        other.Commit(1);
        group.Commit(5);
        group.Commit(6);
        ShardDriver successor = driver.Reload(committed: 2);
        var again = new GroupClient(successor, "g");
        ReplyToken fetch = again.AskFetch();
        Assert.False(successor.IsAnswered(fetch));
        Assert.Equal(1, new GroupClient(successor, "other").Fetch().CommittedOffset);
        again.Commit(7);
        successor.Shard.OnCommitted(driver.NowMs, 3);
        Assert.Equal(6, again.Fetch().CommittedOffset);
        successor.Commit();
        Assert.Equal(6, successor.Answer<OffsetFetchResponse.OffsetFetchResponseGroup>(fetch).Topics[0].Partitions[0].CommittedOffset);
        Assert.Equal(7, again.Fetch().CommittedOffset);
    }

    [Theory]
    [InlineData(ErrorCode.NotLeaderOrFollower, ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.KafkaStorageError, ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.NotEnoughReplicas, ErrorCode.CoordinatorNotAvailable)]
    [InlineData(ErrorCode.UnknownTopicOrPartition, ErrorCode.CoordinatorNotAvailable)]
    [InlineData(ErrorCode.RecordListTooLarge, ErrorCode.UnknownServerError)]
    public void A_commit_that_cannot_be_written_leaves_the_offset_as_it_was(ErrorCode append, ErrorCode expected)
    {
        group.Commit(5);
        driver.NextAppend = append;
        Assert.Equal(expected, group.CommitError(group.Commit(6)));
        Assert.Equal(5, group.Fetch().CommittedOffset);
    }

    [Theory]
    [InlineData(ErrorCode.RequestTimedOut, ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.KafkaStorageError, ErrorCode.NotCoordinator)]
    public void A_fetch_after_a_failed_commit_gets_not_coordinator(ErrorCode append, ErrorCode expected)
    {
        driver.CommitsAtOnce = false;
        group.Commit(5);
        ReplyToken fetch = group.AskFetch(requireStable: true);
        driver.FailCommits(append);
        Assert.Equal(expected, (ErrorCode)driver.Answer<OffsetFetchResponse.OffsetFetchResponseGroup>(fetch).ErrorCode);
    }

    [Fact]
    public void Unknown_offsets_are_minus_one_without_an_error()
    {
        Assert.Equal((-1L, -1, "", (short)0), Values(group.Fetch()));
        group.Commit(5);
        Assert.Equal((-1L, -1, "", (short)0), Values(group.Fetch(partition: 9)));
        Assert.Equal((-1L, -1, "", (short)0), Values(group.Fetch("other")));
        Assert.Empty(new GroupClient(driver, "nobody").FetchAll().Topics);
    }

    [Fact]
    public void Any_offset_is_accepted_and_null_metadata_becomes_empty()
    {
        group.Commit(-1, metadata: null);
        Assert.Equal((-1L, -1, "", (short)0), Values(group.Fetch()));
        Assert.Equal(ErrorCode.None, (ErrorCode)group.Fetch().ErrorCode);
        Assert.Single(group.FetchAll().Topics);
    }

    [Fact]
    public void All_offsets_are_ordered_by_topic_and_partition()
    {
        group.Commit(1, topic: "b", partition: 1);
        group.Commit(2, topic: "b");
        group.Commit(3, topic: "a");
        Assert.Equal(
            ["a-0=3", "b-0=2", "b-1=1"],
            group
                .FetchAll()
                .Topics.SelectMany(topic => topic.Partitions.Select(each => $"{topic.Name}-{each.PartitionIndex}={each.CommittedOffset}"))
        );
    }

    [Fact]
    public void An_offset_of_a_deleted_topic_is_not_returned_for_one_with_the_same_name()
    {
        group.Commit(5, topicId: TopicId);
        Assert.Equal(5, group.Fetch(topicId: TopicId).CommittedOffset);
        Assert.Equal(5, group.Fetch().CommittedOffset);
        Assert.Equal(-1, group.Fetch(topicId: AnotherId).CommittedOffset);
        Assert.Single(group.FetchAll(topicId: TopicId).Topics);
        Assert.Empty(group.FetchAll(topicId: AnotherId).Topics);
    }

    [Fact]
    public void The_record_is_the_one_that_kafka_writes()
    {
        group.Commit(5, metadata: "note", topicId: TopicId);
        CoordinatorRecord record = JoinGroupTests.Decoded(driver.Log[^1]);
        Assert.Equal(4, record.ValueVersion);
        var value = (OffsetCommitValue)record.Value!;
        Assert.Equal(
            (5L, -1, "note", 1_000_000L, TopicId),
            (value.Offset, value.LeaderEpoch, value.Metadata, value.CommitTimestamp, value.TopicId)
        );
    }

    [Fact]
    public void A_retention_time_of_the_client_sets_the_expire_timestamp()
    {
        group.Commit(5, retentionMs: 1_000, version: 4);
        CoordinatorRecord record = JoinGroupTests.Decoded(driver.Log[^1]);
        Assert.Equal(1, record.ValueVersion);
        Assert.Equal(1_001_000, ((OffsetCommitValue)record.Value!).ExpireTimestamp);
    }

    [Fact]
    public void A_commit_renews_the_session()
    {
        string[] ids = group.Settle();
        driver.Advance(9_000);
        group.Commit(1, ids[0], 1);
        driver.Advance(9_000);
        Assert.Equal(ErrorCode.None, group.Heartbeat(ids[0], 1));
    }

    [Fact]
    public void Clients_without_a_member_id_commit_to_an_empty_group()
    {
        string[] ids = group.Settle();
        group.Leave((ids[0], null));
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(9)));
        Assert.Equal(9, group.Fetch().CommittedOffset);
    }

    [Fact]
    public void Offsets_of_an_unknown_group_cannot_be_deleted() =>
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)group.DeleteOffset().ErrorCode);

    [Fact]
    public void Offsets_of_a_group_with_another_protocol_type_are_deleted_only_when_it_is_empty()
    {
        string[] ids = group.Settle(protocolType: "connect");
        group.Commit(5, ids[0], 1);
        Assert.Equal(ErrorCode.NonEmptyGroup, (ErrorCode)group.DeleteOffset().ErrorCode);
        group.Leave((ids[0], null));
        Assert.Equal(ErrorCode.None, (ErrorCode)group.DeleteOffset().ErrorCode);
        Assert.Equal(-1, group.Fetch().CommittedOffset);
    }

    [Fact]
    public void Offsets_of_subscribed_topics_are_not_deleted()
    {
        string[] ids = group.Settle(topic: "in");
        group.Commit(5, ids[0], 1, topic: "in");
        group.Commit(6, ids[0], 1, topic: "old");
        Assert.Equal(ErrorCode.GroupSubscribedToTopic, (ErrorCode)group.DeleteOffset("in").Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(ErrorCode.None, (ErrorCode)group.DeleteOffset("old").Topics[0].Partitions[0].ErrorCode);
        Assert.Equal((5L, -1L), (group.Fetch("in").CommittedOffset, group.Fetch("old").CommittedOffset));
    }

    [Fact]
    public void Deleting_an_unknown_offset_succeeds_and_writes_nothing()
    {
        group.Commit(5);
        int written = driver.Log.Count;
        Assert.Equal(ErrorCode.None, (ErrorCode)group.DeleteOffset(partition: 7).Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(written, driver.Log.Count);
    }

    [Fact]
    public void Deleting_a_topic_keeps_the_offsets_of_one_with_the_same_name()
    {
        group.Commit(1, topic: "gone", topicId: TopicId);
        group.Commit(2, topic: "again", topicId: AnotherId);
        group.Commit(3, topic: "nameless");
        driver.Run(
            (shard, now) =>
                shard.OnClusterChanged(
                    now,
                    new ClusterChange([("gone", TopicId), ("again", TopicId), ("nameless", TopicId)], [], false, false)
                )!
        );
        Assert.Equal(
            (-1L, 2L, -1L),
            (group.Fetch("gone").CommittedOffset, group.Fetch("again").CommittedOffset, group.Fetch("nameless").CommittedOffset)
        );
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    private static (long Offset, int Epoch, string? Metadata, short Error) Values(
        OffsetFetchResponse.OffsetFetchResponsePartitions partition
    ) => (partition.CommittedOffset, partition.CommittedLeaderEpoch, partition.Metadata, partition.ErrorCode);
}

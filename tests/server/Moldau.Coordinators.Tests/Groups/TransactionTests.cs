using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups;

public sealed class TransactionTests
{
    private static readonly ProducerId Producer = new(7),
        Other = new(8);

    private readonly ShardDriver driver = new();
    private readonly GroupClient group;

    public TransactionTests() => group = new GroupClient(driver, "g");

    [Fact]
    public void A_pending_offset_is_invisible_and_unstable_if_stable_offsets_are_required()
    {
        group.Commit(1);
        driver.AppendTransactional(OffsetRecord("g", 2), Producer);
        Assert.Equal((1L, (short)0), (group.Fetch().CommittedOffset, group.Fetch().ErrorCode));
        Assert.Equal(
            (-1L, (short)ErrorCode.UnstableOffsetCommit),
            (group.Fetch(requireStable: true).CommittedOffset, group.Fetch(requireStable: true).ErrorCode)
        );
        Assert.Equal((short)ErrorCode.UnstableOffsetCommit, group.FetchAll(requireStable: true).Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(-1, group.Fetch(partition: 1, requireStable: true).CommittedOffset);
    }

    [Fact]
    public void A_committed_transaction_commits_its_offsets()
    {
        driver.AppendTransactional(OffsetRecord("g", 2), Producer);
        driver.EndTransaction(Producer, committed: true);
        Assert.Equal(2, group.Fetch(requireStable: true).CommittedOffset);
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void The_offsets_of_a_transaction_wait_for_the_commit_of_its_marker()
    {
        group.Commit(1);
        driver.AppendTransactional(OffsetRecord("g", 2), Producer);
        driver.EndTransaction(Producer, committed: true);
        ShardDriver successor = driver.Reload(committed: 2);
        ReplyToken fetch = new GroupClient(successor, "g").AskFetch();
        Assert.False(successor.IsAnswered(fetch));
        successor.Commit();
        Assert.Equal(2, new GroupClient(successor, "g").Fetch().CommittedOffset);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_marker_that_is_not_appended_leaves_the_offsets_pending(bool committed)
    {
        group.Commit(1);
        driver.AppendTransactional(OffsetRecord("g", 2), Producer);
        string before = driver.Durable();
        driver.Shard.Undo.Begin();
        driver.Shard.ReplayEndTransaction(driver.Log.Count, Producer, committed);
        driver.Shard.Undo.Revert();
        Assert.Equal(before, driver.Durable());
        Assert.Equal((short)ErrorCode.UnstableOffsetCommit, group.Fetch(requireStable: true).ErrorCode);
        driver.EndTransaction(Producer, committed: true);
        Assert.Equal(2, group.Fetch(requireStable: true).CommittedOffset);
    }

    [Fact]
    public void TxnOffsetCommit_is_accepted_without_a_member_and_during_a_rebalance()
    {
        string member = group.Settle()[0];
        Assert.Equal(ErrorCode.UnknownMemberId, group.CommitError(group.Commit(1)));
        Assert.Equal(ErrorCode.None, CommitInTransaction("", -1));

        int generation = group.Joined(group.Join(member, metadata: GroupClient.Subscription("in", "other"))).GenerationId;
        Assert.Equal(ErrorCode.RebalanceInProgress, group.CommitError(group.Commit(1, member, generation)));
        Assert.Equal(ErrorCode.None, CommitInTransaction(member, generation));
        Assert.Equal(ErrorCode.IllegalGeneration, CommitInTransaction(member, generation - 1));
        Assert.Equal(ErrorCode.UnknownMemberId, CommitInTransaction("stranger", generation));
    }

    [Fact]
    public void An_aborted_transaction_drops_its_offsets()
    {
        group.Commit(1);
        driver.AppendTransactional(OffsetRecord("g", 2), Producer);
        driver.EndTransaction(Producer, committed: false);
        Assert.Equal(1, group.Fetch(requireStable: true).CommittedOffset);
    }

    [Fact]
    public void The_later_record_wins_and_not_the_later_end_of_a_transaction()
    {
        driver.AppendTransactional(OffsetRecord("g", 2), Producer);
        group.Commit(3);
        driver.EndTransaction(Producer, committed: true);
        Assert.Equal(3, group.Fetch().CommittedOffset);
    }

    [Fact]
    public void The_end_of_a_transaction_affects_only_its_producer()
    {
        driver.AppendTransactional(OffsetRecord("g", 2), Producer);
        driver.AppendTransactional(OffsetRecord("g", 3, 1), Other);
        driver.EndTransaction(Producer, committed: true);
        Assert.Equal((short)ErrorCode.UnstableOffsetCommit, group.Fetch(partition: 1, requireStable: true).ErrorCode);
        driver.EndTransaction(Producer, committed: true);
        Assert.Equal(2, group.Fetch().CommittedOffset);
    }

    [Fact]
    public void A_transaction_does_not_restore_a_deleted_offset()
    {
        driver.AppendTransactional(OffsetRecord("g", 2), Producer);
        Assert.Equal(ErrorCode.None, (ErrorCode)group.DeleteOffset().Topics[0].Partitions[0].ErrorCode);
        driver.EndTransaction(Producer, committed: true);
        Assert.Equal(-1, group.Fetch().CommittedOffset);
    }

    [Fact]
    public void Deleting_a_group_deletes_its_pending_offsets()
    {
        driver.AppendTransactional(OffsetRecord("g", 2), Producer);
        Assert.Equal(ErrorCode.None, group.Delete());
        driver.EndTransaction(Producer, committed: true);
        Assert.Equal("", driver.Durable());
    }

    [Fact]
    public void A_pending_offset_of_a_deleted_topic_is_not_unstable_for_one_with_the_same_name()
    {
        Uuid former = new(1, 2),
            current = new(3, 4);
        group.Commit(1, topicId: current);
        driver.AppendTransactional(OffsetRecord("g", 2, topicId: former), Producer);
        Assert.Equal((short)ErrorCode.UnstableOffsetCommit, group.Fetch(requireStable: true, topicId: former).ErrorCode);
        Assert.Equal(
            (1L, (short)0),
            (
                group.Fetch(requireStable: true, topicId: current).CommittedOffset,
                group.Fetch(requireStable: true, topicId: current).ErrorCode
            )
        );
    }

    [Fact]
    public void Deleting_a_topic_keeps_pending_offsets_of_one_with_the_same_name()
    {
        Uuid former = new(1, 2),
            current = new(3, 4);
        driver.AppendTransactional(OffsetRecord("g", 2, topicId: current), Producer);
        driver.Run((shard, now) => shard.OnClusterChanged(now, new ClusterChange([("in", former)], [], false, false))!);
        driver.EndTransaction(Producer, committed: true);
        Assert.Equal(2, group.Fetch(topicId: current).CommittedOffset);
    }

    private ErrorCode CommitInTransaction(string memberId, int generation)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = "g",
            MemberId = memberId,
            GenerationIdOrMemberEpoch = generation,
            Topics = [new() { Name = "in", Partitions = [new() { CommittedOffset = 2 }] }],
        };
        var transaction = new TransactionalWrite(Producer, 0, null);
        var origin = new RequestOrigin("client", "/host", 3);
        return group.CommitError(
            driver.Ask((shard, now, token) => shard.Offsets.TxnOffsetCommit(now, request, transaction, origin, token))
        );
    }

    internal static CoordinatorRecord OffsetRecord(string groupId, long offset, int partition = 0, Uuid topicId = default) =>
        new(
            new OffsetCommitKey
            {
                Group = groupId,
                Topic = "in",
                Partition = partition,
            },
            new OffsetCommitValue
            {
                Offset = offset,
                Metadata = "",
                CommitTimestamp = 1,
                TopicId = topicId,
            },
            4
        );
}

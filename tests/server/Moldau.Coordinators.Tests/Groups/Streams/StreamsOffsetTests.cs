using Moldau.Protocol;
using static Moldau.Coordinators.Tests.Groups.Streams.StreamsShards;

namespace Moldau.Coordinators.Tests.Groups.Streams;

/// <summary>Tests the committed offsets of streams groups.</summary>
public sealed class StreamsOffsetTests
{
    private readonly ShardDriver driver = NewShard();
    private readonly GroupClient group;
    private readonly StreamsClient a,
        b;

    public StreamsOffsetTests()
    {
        group = new GroupClient(driver, "g");
        (a, b) = (new StreamsClient(driver, "a"), new StreamsClient(driver, "b"));
    }

    [Fact]
    public void Offsets_are_committed_with_the_member_epoch()
    {
        StreamsClient.Settle(a, b);
        Assert.Equal(ErrorCode.UnknownMemberId, group.CommitError(group.Commit(1)));
        Assert.Equal(ErrorCode.StaleMemberEpoch, group.CommitError(group.Commit(1, "a", a.Epoch + 1)));
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(7, "a", a.Epoch)));
        Assert.Equal(ErrorCode.StaleMemberEpoch, (ErrorCode)group.FetchAll(memberId: "a", epoch: 1).ErrorCode);
        Assert.Single(group.FetchAll(memberId: "a", epoch: a.Epoch).Topics);
        Assert.Equal(ErrorCode.NonEmptyGroup, group.Delete());
    }

    [Fact]
    public void A_commit_that_the_epoch_overtakes_counts_for_tasks_that_the_member_keeps()
    {
        StreamsClient.Settle(a, b);
        int epoch = a.Epoch;
        b.Leave();
        a.Beat();
        Assert.True(a.Epoch > epoch);
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(7, "a", epoch)));
        Assert.Equal(ErrorCode.StaleMemberEpoch, group.CommitError(group.Commit(7, "a", epoch, partition: 3)));
    }

    [Fact]
    public void A_classic_group_replaces_an_empty_one_and_keeps_its_offsets()
    {
        a.Beat();
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(5, "a", a.Epoch)));
        a.Leave();
        Assert.Equal(ErrorCode.MemberIdRequired, (ErrorCode)group.Joined(group.Join()).ErrorCode);
        Assert.Equal("Empty", group.Describe().GroupState);
        Assert.Equal(5, group.Fetch().CommittedOffset);
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void An_empty_group_expires_with_its_last_offset()
    {
        a.Beat();
        group.Commit(5, "a", a.Epoch);
        a.Leave();
        driver.Advance(8L * 24 * 3600 * 1000);
        Assert.Equal("", driver.Durable());
    }
}

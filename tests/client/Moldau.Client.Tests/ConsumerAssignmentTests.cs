using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

/// <summary>Tests the partitions of a consumer while commits end that its caller does not await.</summary>
public sealed class ConsumerAssignmentTests
{
    private static readonly TopicPartition Partition = new("orders", 0);

    [Fact]
    public async Task A_commit_changes_partitions_in_the_next_call_of_the_consumer_only()
    {
        var assigned = new ConsumerAssignment();
        assigned.Add(Partition);
        AssignedPartition current = assigned[Partition];
        current.SeekTo(3);
        current.SeekTo(3);
        current.BeginGroup(awaitsCommit: false);
        current.HandOut(3, epoch: 0);
        current.FinishAll();
        // As when the response arrives on a thread of the pool, during a poll.
        await Task.Run(() => assigned.Settle([new CommittedOffset(Partition, 4)]), TestContext.Current.CancellationToken);
        Assert.Equal((3, 3, true), (current.Start, current.Settled.Offset, current.HasUnsettled));
        Assert.Empty(assigned.Unsettled);
        Assert.Equal((-1, 4, false), (current.Start, current.Settled.Offset, current.HasUnsettled));
    }

    [Fact]
    public void A_partition_that_returns_does_not_get_the_offset_of_an_earlier_commit()
    {
        var assigned = new ConsumerAssignment();
        assigned.Add(Partition);
        assigned[Partition].SeekTo(3);
        assigned.Settle([new CommittedOffset(Partition, 3)]);
        assigned.Remove(Partition);
        assigned.Add(Partition);
        Assert.Equal(-1, assigned[Partition].Settled.Offset);
    }
}

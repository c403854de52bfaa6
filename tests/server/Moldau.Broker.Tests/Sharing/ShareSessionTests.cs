using Moldau.Broker.Scheduling;
using Moldau.Broker.Sharing;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Sharing;

public sealed class ShareSessionTests
{
    private readonly ShareSession session = new("group", "member", firstTurn: 1);
    private readonly Watchers[] watchers = [new(), new(), new()];

    public ShareSessionTests()
    {
        for (int partition = 0; partition < watchers.Length; partition++)
            session.Add(Uuid.Zero, partition);
    }

    [Fact]
    public void A_fetch_reads_only_the_partitions_that_have_changed_and_keeps_their_order()
    {
        Assert.Equal([1, 2, 0], Fetch(0));
        Assert.Empty(Fetch(1));

        watchers[0].Wake();
        watchers[1].Wake();

        Assert.Equal([1, 0], Fetch(2));
        Assert.Empty(Fetch(3));
    }

    [Fact]
    public void A_partition_with_records_is_read_by_each_fetch()
    {
        Fetch(0, withRecords: 2);

        Assert.Equal([2], Fetch(1));
    }

    [Fact]
    public void All_partitions_are_read_often_enough_to_renew_their_leases()
    {
        Fetch(0);

        Assert.Empty(Fetch(ShareStateLease.RenewalWindowMs - 1));
        Assert.Equal([1, 2, 0], Fetch(ShareStateLease.RenewalWindowMs));
    }

    [Fact]
    public void A_change_of_the_log_wakes_the_session_through_the_share_partition()
    {
        var log = new Watchers();
        new WakeUpRelay(log).Arm(watchers[2]);
        Fetch(0);
        var waiter = new Waiter();
        session.Watchers.Add(waiter);

        log.Wake();

        Assert.True(waiter.IsDone);
        Assert.Equal([2], Fetch(1));
    }

    [Fact]
    public void No_partition_of_a_closed_session_is_idle()
    {
        Fetch(0);

        session.Close();

        Assert.Equal(3, Fetch(1).Length);
        Assert.Equal(3, Fetch(2).Length);
    }

    private int[] Fetch(long nowMs, int withRecords = -1)
    {
        ShareTurn[] turns = session.InTurn(MetadataImage.Empty, nowMs);
        foreach (ShareTurn turn in turns)
        {
            turn.Observe(watchers[turn.Partition]);
            turn.IsDrained = turn.Partition != withRecords;
        }

        session.Settle();
        return [.. turns.Select(static turn => turn.Partition)];
    }
}

using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Sharing;

/// <summary>Tests the limit that counts unfinished records, the back-off (KIP-1395), and the causes of dead letters.</summary>
public sealed class JobQueueTests
{
    private static readonly SharePartitionKey Key = new("g", new Uuid(1, 1), 0);
    private static readonly ShareLimits Wide = new() { RecordLocks = 100, CountsUnfinished = true };
    private static readonly ShareLimits Doubling = Wide with
    {
        DeliveryLimit = 10,
        Backoff = new ReleaseBackoff(1000, Doubles: true, 5000),
    };

    private readonly StateDriver coordinator = new StateDriver(new ShareStateConfig()).With(Key.TopicId);
    private SharePartition partition = new(0, []);

    public JobQueueTests() => coordinator.Ask(new InitializeShareState(Key, 0, 0));

    private ShareState Stored => coordinator.Ask(new ReadShareState(Key, 0)).State!;

    [Fact]
    public void Markers_retries_and_rejections_behind_a_slow_record_do_not_divide_the_state()
    {
        Fetch("slow", 1, Wide);
        for (int round = 0; round < 2000; round++)
        {
            // A transaction of two records, and its marker.
            long first = partition.EndOffset;
            LogBatch[] log = [new(first, first, IsDelivered: false), new(first + 1, first + 2)];
            Assert.Single(partition.Acquire(0, new ShareFetchDemand("a", 2, true, 2), first, log, Wide));
            Settle("a", first + 1, round % 2 == 0 ? AcknowledgeType.Accept : AcknowledgeType.Reject, Wide);
            Settle("a", first + 2, AcknowledgeType.Release, Wide);
            Assert.Equal(new AcquiredRecords(first + 2, first + 2, 2), Assert.Single(Fetch("a", 1, Wide)));
            Settle("a", first + 2, AcknowledgeType.Accept, Wide);
        }

        Assert.Equal((0L, 1L, 2), (partition.StartOffset, partition.InFlight(Wide), partition.RangeCount));
        Assert.Equal([new DeliveryBatch(1, 6000, DeliveryState.Archived, 2)], Stored.Batches);
        Assert.Equal(6000, Stored.CompleteCount);
        Assert.Equal(Stored.Batches, coordinator.Reload().With(Key.TopicId).Ask(new ReadShareState(Key, 0)).State!.Batches);

        partition = new SharePartition(Stored.StartOffset, Stored.Batches);
        Assert.Equal(new AcquiredRecords(0, 0, 1), Assert.Single(Fetch("b", 10, Wide)));
        Settle("b", 0, AcknowledgeType.Accept, Wide);
        Assert.Equal((6001L, 0), (Stored.StartOffset, Stored.Batches.Count));
    }

    [Theory]
    [InlineData(true, 99)]
    [InlineData(false, 0)]
    public void The_limit_counts_unfinished_records_or_as_in_Kafka_all_from_the_first_one(bool countsUnfinished, int further)
    {
        ShareLimits limits = Wide with { CountsUnfinished = countsUnfinished };
        Fetch("a", 100, limits);
        Assert.Null(partition.FindWork(1, limits));
        for (long offset = 1; offset < 100; offset++)
            Settle("a", offset, AcknowledgeType.Accept, limits);
        Assert.Equal(further, Fetch("b", 500, limits).Sum(static each => each.Last - each.First + 1));
        Assert.Null(partition.FindWork(1, limits));
    }

    [Fact]
    public void A_late_write_does_not_reopen_joined_records()
    {
        DeliveryBatch[] finished = [new(1, 1, DeliveryState.Acknowledged, 3), new(2, 2, DeliveryState.Acknowledged, 1)];
        coordinator.Ask(new WriteShareState(Key, 0, 0, 0, 2, finished));
        coordinator.Ask(new WriteShareState(Key, 0, 0, 0, 0, [new(1, 1, DeliveryState.Available, 2)]));
        Assert.Equal([new DeliveryBatch(1, 2, DeliveryState.Acknowledged, 3)], Stored.Batches);
    }

    [Fact]
    public void The_span_stays_within_what_Kafkas_formats_can_count()
    {
        partition = new SharePartition(0, [new DeliveryBatch(1, ShareLimits.SpanMax - 1, DeliveryState.Acknowledged, 1)]);
        Assert.Equal(new AcquiredRecords(0, 0, 1), Assert.Single(Fetch("a", 10, Wide)));
        Assert.Null(partition.FindWork(1, Wide));
    }

    [Fact]
    public void Waits_double_up_to_their_limit()
    {
        long nowMs = 0;
        foreach ((long shortest, long longest) in ((long, long)[])[(800, 1200), (1600, 2400), (3200, 4800), (4000, 5000), (4000, 5000)])
        {
            Assert.Equal(0, Assert.Single(Fetch("a", 1, Doubling, nowMs)).First);
            Settle("a", 0, AcknowledgeType.Release, Doubling, nowMs);
            long dueMs = partition.NextExpiryMs!.Value;
            Assert.InRange(dueMs - nowMs, shortest, longest);
            partition.EndWaits(dueMs - 1);
            Assert.Equal((1L, 1L), (partition.WaitingRecords, partition.FindWork(1, Doubling)!.Value.First));
            partition.EndWaits(dueMs);
            nowMs = dueMs;
        }
    }

    [Fact]
    public void Records_that_fail_at_the_same_time_get_different_waits()
    {
        Fetch("a", 100, Doubling);
        for (long offset = 0; offset < 100; offset++)
            Settle("a", offset, AcknowledgeType.Release, Doubling);
        Assert.InRange(partition.Ranges.Select(static range => range.DueMs).Distinct().Count(), 50, 100);
    }

    [Fact]
    public void Expired_and_abandoned_records_wait_but_not_those_of_a_member_that_closes()
    {
        Fetch("late", 1, Doubling);
        Fetch("crashed", 1, Doubling, nowMs: 10);
        Fetch("closing", 1, Doubling, nowMs: 10);
        partition.ExpireLocks(Doubling.LockDurationMs, Doubling);
        partition.Abandon(Doubling.LockDurationMs, "crashed", Doubling);
        partition.Release("closing", Doubling);
        Assert.Equal((2L, 2L), (partition.WaitingRecords, partition.FindWork(1, Doubling)!.Value.First));
    }

    [Fact]
    public void A_release_that_is_not_written_begins_no_wait()
    {
        Fetch("a", 1, Doubling);
        partition.Acknowledge(0, "a", [new(0, 0, [AcknowledgeType.Release])], Doubling, out _);
        partition.TakeWrite();
        partition.WriteEnded(isSaved: false);
        Assert.Equal((0L, (long?)Doubling.LockDurationMs), (partition.WaitingRecords, partition.NextExpiryMs));
    }

    [Fact]
    public void A_waiting_record_that_retention_overtakes_is_lost_but_not_the_finished_ones_behind_it()
    {
        Fetch("a", 10, Doubling);
        for (long offset = 0; offset < 10; offset++)
            Settle("a", offset, offset == 0 ? AcknowledgeType.Release : AcknowledgeType.Accept, Doubling);
        partition.LogStartMoved(8);
        Assert.Equal([new ShareLoss(ShareLossCause.Deleted, 1, 0, 0)], partition.TakeLosses());
        Assert.Equal((10L, 0L), (partition.StartOffset, partition.WaitingRecords));
    }

    [Fact]
    public void A_dead_letter_has_the_cause_of_its_rejection_or_of_its_last_release()
    {
        ShareLimits limits = Wide with { HasDeadLetters = true, DeliveryLimit = 1 };
        Fetch("a", 3, limits);
        Acknowledgement[] failures =
        [
            new(0, 0, [AcknowledgeType.Reject]) { Cause = "bad" },
            new(1, 1, [AcknowledgeType.Release]) { Cause = "down" },
            new(2, 2, [AcknowledgeType.Reject]),
        ];
        partition.Acknowledge(0, "a", failures, limits, out _);
        Save();
        Assert.Equal([new(0, 0, 1, "bad"), new(1, 1, 1, "down"), new(2, 2, 1)], partition.DeadLetters);
    }

    private IReadOnlyList<AcquiredRecords> Fetch(string member, int records, ShareLimits limits, long nowMs = 0) =>
        partition.FindWork(records, limits) is { } window
            ? partition.Acquire(nowMs, new(member, records, true, records), window.First, [new LogBatch(window.First, window.Last)], limits)
            : [];

    private void Settle(string member, long offset, AcknowledgeType type, ShareLimits limits, long nowMs = 0)
    {
        Assert.Equal(ErrorCode.None, partition.Acknowledge(nowMs, member, [new(offset, offset, [type])], limits, out _));
        Save();
    }

    private void Save()
    {
        ShareWrite write = partition.TakeWrite()!;
        Assert.Equal(
            ErrorCode.None,
            coordinator.Ask(new WriteShareState(Key, 0, 0, write.StartOffset, write.CompleteCount, write.Batches)).Error
        );
        partition.WriteEnded(isSaved: true);
    }
}

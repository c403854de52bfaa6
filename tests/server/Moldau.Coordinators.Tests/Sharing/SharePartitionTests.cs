using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Sharing;

public sealed class SharePartitionTests
{
    private static readonly ShareLimits Limits = new();

    [Fact]
    public void Only_the_member_with_the_lock_can_acknowledge()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 10, (0, 9));
        Assert.Equal(ErrorCode.InvalidRecordState, Acknowledge(partition, "b", 0, 9));
        Assert.Equal(ErrorCode.InvalidRequest, Acknowledge(partition, "a", 5, 10));
        Assert.Equal(ErrorCode.None, Acknowledge(partition, "a", 0, 4));
        Assert.Equal(ErrorCode.InvalidRecordState, Acknowledge(partition, "a", 4, 5));
        Assert.Equal(ErrorCode.None, Acknowledge(partition, "a", 5, 9));
    }

    [Fact]
    public void A_refused_acknowledgement_changes_nothing()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 5, (0, 4));
        Acknowledgement[] both = [Accept(0, 1), Accept(1, 2)];
        Assert.Equal(ErrorCode.InvalidRecordState, partition.Acknowledge(0, "a", both, Limits, out long write));
        Assert.Equal((0L, null), (write, partition.TakeWrite()));
        Assert.Equal(ErrorCode.None, Acknowledge(partition, "a", 0, 4));
    }

    [Fact]
    public void An_acknowledgement_takes_effect_when_it_is_written()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 5, (0, 4));
        Acknowledge(partition, "a", 0, 2);
        ShareWrite write = partition.TakeWrite()!;
        Assert.Equal((3L, 0, 0), (write.StartOffset, write.CompleteCount, write.Batches.Count));
        Assert.Equal(0, partition.StartOffset);
        partition.WriteEnded(isSaved: true);
        Assert.Equal(3, partition.StartOffset);
    }

    [Fact]
    public void Writes_follow_each_other()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 5, (0, 4));
        Acknowledge(partition, "a", 1, 1);
        Assert.Equal(1, partition.TakeWrite()!.Number);
        partition.Acknowledge(0, "a", [Accept(3, 3)], Limits, out long second);
        Assert.Equal(2, second);
        Assert.Null(partition.TakeWrite());
        partition.WriteEnded(isSaved: false);
        ShareWrite next = partition.TakeWrite()!;
        Assert.Equal([new DeliveryBatch(3, 3, DeliveryState.Acknowledged, 1)], next.Batches);
        Assert.Equal((2L, 1), (next.Number, next.CompleteCount));
        partition.WriteEnded(isSaved: true);
        Assert.Equal(ErrorCode.None, Acknowledge(partition, "a", 1, 1));
    }

    [Fact]
    public void Other_changes_of_a_failed_write_of_acknowledgements_are_written_again()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 5, (0, 4));
        Fetch(partition, "b", 5, (5, 9));
        partition.Release("a", Limits);
        Acknowledge(partition, "b", 7, 7);
        Assert.Equal(2, partition.TakeWrite()!.Batches.Count);
        partition.WriteEnded(isSaved: false);
        Assert.Equal([new DeliveryBatch(0, 4, DeliveryState.Available, 1)], partition.TakeWrite()!.Batches);
        partition.WriteEnded(isSaved: true);
        Assert.Null(partition.TakeWrite());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_start_that_moves_without_an_acknowledgement_is_written(bool areDeleted)
    {
        // The former leader took the write of record 4 for failed, and so wrote 4 as the start with record 5.
        var partition = new SharePartition(4, areDeleted ? [] : [new DeliveryBatch(4, 5, DeliveryState.Acknowledged, 1)]);
        if (areDeleted)
            partition.LogStartMoved(6);
        foreach (bool isSaved in (bool[])[false, true])
        {
            ShareWrite write = partition.TakeWrite()!;
            Assert.Equal((6L, 0, 0), (write.StartOffset, write.CompleteCount, write.Batches.Count));
            partition.WriteEnded(isSaved);
        }

        Assert.Null(partition.TakeWrite());
    }

    [Fact]
    public void A_state_may_reach_to_the_last_offset_that_there_is()
    {
        DeliveryBatch[] written = [new(3, long.MaxValue, DeliveryState.Available, 1), new(5, long.MaxValue, DeliveryState.Available, 2)];
        var partition = new SharePartition(0, written);
        Assert.Equal(long.MaxValue, partition.EndOffset);
        Assert.Equal(new ShareFetchWindow(0, 4), partition.FindWork(5, Limits));
    }

    // KAFKA-19476, KAFKA-20505.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lock_may_expire_while_its_acknowledgement_is_written(bool isSaved)
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 5, (0, 4));
        Acknowledge(partition, "a", 0, 4);
        partition.TakeWrite();
        partition.ExpireLocks(Limits.LockDurationMs, Limits);
        Assert.Null(partition.NextExpiryMs);
        Assert.Equal(5, partition.FindWork(5, Limits)!.Value.First);
        partition.WriteEnded(isSaved);
        if (!isSaved)
        {
            Assert.Equal(Limits.LockDurationMs, partition.NextExpiryMs);
            partition.ExpireLocks(Limits.LockDurationMs, Limits);
        }

        Assert.Equal(isSaved ? 5 : 0, partition.FindWork(5, Limits)!.Value.First);
        Assert.Null(partition.NextExpiryMs);
    }

    [Fact]
    public void Records_of_a_member_that_leaves_during_a_failed_write_become_free()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 5, (0, 4));
        Acknowledge(partition, "a", 0, 1);
        partition.TakeWrite();
        partition.Release("a", Limits);
        Assert.Equal(new ShareFetchWindow(2, 4), partition.FindWork(3, Limits));
        partition.WriteEnded(isSaved: false);
        partition.ExpireLocks(0, Limits);
        Assert.Equal(new ShareFetchWindow(0, 4), partition.FindWork(5, Limits));
    }

    // KAFKA-19954, KAFKA-19632, KAFKA-20742.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_partition_may_start_again_inside_of_a_batch(bool isExact)
    {
        DeliveryBatch[] written = [new(15, 18, DeliveryState.Acknowledged, 1), new(25, 26, DeliveryState.Available, 2)];
        var partition = new SharePartition(5, written);
        var delivered = new SortedDictionary<long, int>();
        while (partition.FindWork(3, Limits) is { First: < 100 } window)
        {
            var demand = new ShareFetchDemand("a", 3, isExact, 500);
            foreach (AcquiredRecords records in partition.Acquire(0, demand, window.First, [new LogBatch(0, 99)], Limits))
            {
                for (long offset = records.First; offset <= records.Last; offset++)
                    Assert.True(delivered.TryAdd(offset, records.Deliveries));
                Assert.Equal(ErrorCode.None, Acknowledge(partition, "a", records.First, records.Last));
            }

            partition.TakeWrite();
            partition.WriteEnded(isSaved: true);
        }

        Assert.Equal(Enumerable.Range(5, 95).Where(static offset => offset is < 15 or > 18), delivered.Keys.Select(static key => (int)key));
        Assert.All(delivered, static record => Assert.Equal(record.Key is 25 or 26 ? 3 : 1, record.Value));
        Assert.Equal(100, partition.StartOffset);
    }

    [Fact]
    public void An_expired_lock_frees_the_records_for_others()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 3, (0, 2));
        partition.ExpireLocks(Limits.LockDurationMs - 1, Limits);
        Assert.Empty(Fetch(partition, "b", 3, (0, 2)));
        partition.ExpireLocks(Limits.LockDurationMs, Limits);
        Assert.Equal([new AcquiredRecords(0, 2, 2)], Fetch(partition, "b", 3, (0, 2)));
        Assert.Equal(ErrorCode.InvalidRecordState, Acknowledge(partition, "a", 0, 2));
    }

    [Fact]
    public void A_member_can_extend_its_lock()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 3, (0, 2));
        Acknowledgement[] renewal = [new(0, 1, [AcknowledgeType.Renew])];
        Assert.Equal(ErrorCode.InvalidRecordState, partition.Acknowledge(9, "a", renewal, Limits with { CanRenew = false }, out _));
        Assert.Equal(ErrorCode.None, partition.Acknowledge(10_000, "a", renewal, Limits, out long write));
        Assert.Equal(0, write);
        partition.ExpireLocks(Limits.LockDurationMs, Limits);
        Assert.Equal(new ShareFetchWindow(2, 2), partition.FindWork(1, Limits));
    }

    [Theory]
    [InlineData(7)]
    [InlineData(2)]
    public void A_record_is_delivered_as_often_as_the_limit_allows(long endOfFirstBatch)
    {
        (long, long)[] log = endOfFirstBatch == 7 ? [(0, 7)] : [(0, endOfFirstBatch), (endOfFirstBatch + 1, 7)];
        var partition = new SharePartition(0, []);
        int[] deliveries = new int[8];
        List<long> sizes = [];
        while (Fetch(partition, "a", 8, log) is [var acquired])
        {
            sizes.Add(acquired.Last - acquired.First + 1);
            for (long offset = acquired.First; offset <= acquired.Last; offset++)
                Assert.Equal(++deliveries[offset], acquired.Deliveries);
            partition.Release("a", Limits);
        }

        // From half of the limit on, the records are isolated from each other.
        Assert.Equal([8, 8, 8, 4, 1, 1, 1, 1, 4, 1, 1, 1, 1], sizes);
        Assert.All(deliveries, static count => Assert.Equal(Limits.DeliveryLimit, count));
        Assert.Equal(8, partition.StartOffset);
    }

    [Fact]
    public void Records_are_isolated_together_with_those_behind_processed_ones()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 8, (0, 7));
        foreach (long offset in (long[])[1, 3, 5, 7])
            Acknowledge(partition, "a", offset, offset);
        partition.TakeWrite();
        partition.WriteEnded(isSaved: true);
        partition.Release("a", Limits);
        List<long> sizes = [];
        while (Fetch(partition, "a", 8, (0, 7)) is { Count: > 0 } acquired)
        {
            sizes.Add(acquired.Sum(static range => range.Last - range.First + 1));
            partition.Release("a", Limits);
        }

        Assert.Equal([4, 4, 2, 1, 1, 2, 1, 1], sizes);
    }

    [Fact]
    public void Rejected_records_wait_for_the_dead_letter_queue()
    {
        ShareLimits limits = Limits with { HasDeadLetters = true };
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 4, (0, 3));
        Acknowledgement[] mixed =
        [
            new(0, 3, [AcknowledgeType.Accept, AcknowledgeType.Reject, AcknowledgeType.Reject, AcknowledgeType.Gap]),
        ];
        Assert.Equal(ErrorCode.None, partition.Acknowledge(0, "a", mixed, limits, out _));
        Assert.Empty(partition.DeadLetters);
        partition.TakeWrite();
        partition.WriteEnded(isSaved: true);
        DeadRecords dead = Assert.Single(partition.DeadLetters);
        Assert.Equal(new DeadRecords(1, 2, 1), dead);
        Assert.Equal(1, partition.StartOffset);

        var reloaded = new SharePartition(1, [new DeliveryBatch(1, 2, DeliveryState.Archiving, 1)]);
        Assert.Equal(dead, Assert.Single(reloaded.DeadLetters));
        partition.DeadLettersCopied(dead);
        Assert.Equal(4, partition.StartOffset);
        Assert.Equal(4, partition.TakeWrite()!.StartOffset);
        Assert.Empty(partition.TakeLosses());

        reloaded.DropDeadLetters();
        Assert.Equal(3, reloaded.StartOffset);
        Assert.Equal([new ShareLoss(ShareLossCause.DeadLettersUnset, 2, 1, 2)], reloaded.TakeLosses());
    }

    [Fact]
    public void Whole_batches_are_delivered_unless_the_number_is_a_maximum()
    {
        (long, long)[] log = [(0, 5), (6, 9)];
        Assert.Equal([new AcquiredRecords(0, 5, 1)], Fetch(new SharePartition(0, []), "a", 4, log));
        var partition = new SharePartition(0, []);
        Assert.Equal([new AcquiredRecords(0, 3, 1)], FetchExactly(partition, "a", 4, log));
        Assert.Equal([new AcquiredRecords(4, 7, 1)], FetchExactly(partition, "a", 4, log));
    }

    [Fact]
    public void Acquired_records_are_split_at_batches()
    {
        var partition = new SharePartition(0, []);
        var demand = new ShareFetchDemand("a", 100, false, BatchSize: 4);
        LogBatch[] log = [new(0, 2), new(3, 5), new(6, 6), new(7, 9)];
        Assert.Equal([new AcquiredRecords(0, 5, 1), new AcquiredRecords(6, 9, 1)], partition.Acquire(0, demand, 0, log, Limits));
    }

    [Fact]
    public void The_number_of_locks_is_limited()
    {
        ShareLimits limits = Limits with { RecordLocks = 10 };
        var partition = new SharePartition(0, []);
        partition.Acquire(0, new ShareFetchDemand("a", 100, true, 100), 0, [new LogBatch(0, 99)], limits);
        Assert.Equal(10, partition.EndOffset);
        Assert.Null(partition.FindWork(1, limits));
        Assert.Equal(ErrorCode.None, partition.Acknowledge(0, "a", [new(4, 4, [AcknowledgeType.Release])], limits, out _));
        partition.TakeWrite();
        partition.WriteEnded(isSaved: true);
        Assert.Equal(new ShareFetchWindow(4, 4), partition.FindWork(5, limits));
        Assert.Equal(
            [new AcquiredRecords(4, 4, 2)],
            partition.Acquire(0, new ShareFetchDemand("b", 5, true, 100), 4, [new LogBatch(0, 99)], limits)
        );
    }

    [Fact]
    public void Markers_aborted_records_and_compacted_ones_are_passed_over()
    {
        var partition = new SharePartition(0, []);
        LogBatch[] log = [new(2, 3), new(4, 6, IsDelivered: false), new(9, 9)];
        Assert.Equal(
            [new AcquiredRecords(2, 3, 1), new AcquiredRecords(9, 9, 1)],
            partition.Acquire(0, new ShareFetchDemand("a", 100, false, 100), 0, log, Limits)
        );
        Assert.Equal(2, partition.StartOffset);
        Acknowledge(partition, "a", 2, 3);
        partition.TakeWrite();
        partition.WriteEnded(isSaved: true);
        Assert.Equal(9, partition.StartOffset);
    }

    [Fact]
    public void A_marker_that_is_passed_over_during_the_last_write_is_written_too()
    {
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 3, (0, 2));
        Acknowledge(partition, "a", 0, 2);
        Assert.Equal(3, partition.TakeWrite()!.StartOffset);
        Assert.Empty(partition.Acquire(0, new ShareFetchDemand("a", 100, false, 100), 3, [new LogBatch(3, 3, IsDelivered: false)], Limits));
        partition.WriteEnded(isSaved: true);
        ShareWrite? write = partition.TakeWrite();
        Assert.NotNull(write);
        Assert.Equal((4L, 0), (write.StartOffset, write.CompleteCount));
    }

    // KAFKA-19859.
    [Fact]
    public void Late_acknowledgements_wait_until_the_end_of_the_record_is_written()
    {
        ShareLimits once = new() { DeliveryLimit = 1 };
        var partition = new SharePartition(0, []);
        Fetch(partition, "a", 5, (0, 4));
        partition.ExpireLocks(long.MaxValue, once);
        Assert.Equal(5, partition.StartOffset);
        Assert.Equal(1, WriteOfLateAcceptance());
        Assert.Equal(1, partition.TakeWrite()!.Number);
        Assert.Equal(1, WriteOfLateAcceptance());
        partition.WriteEnded(isSaved: false);
        Assert.Equal(2, WriteOfLateAcceptance());
        Assert.Equal(2, partition.TakeWrite()!.Number);
        partition.WriteEnded(isSaved: true);
        Assert.Equal(0, WriteOfLateAcceptance());

        long WriteOfLateAcceptance()
        {
            Assert.Equal(ErrorCode.None, partition.Acknowledge(0, "a", [Accept(0, 4)], once, out long write));
            return write;
        }
    }

    [Fact]
    public void Deleted_records_are_lost_unless_they_were_processed_or_a_member_still_accepts_them()
    {
        var partition = new SharePartition(0, [new DeliveryBatch(12, 13, DeliveryState.Acknowledged, 1)]);
        Fetch(partition, "a", 10, (0, 9));
        Acknowledge(partition, "a", 0, 2);
        partition.TakeWrite();
        partition.LogStartMoved(20);
        partition.WriteEnded(isSaved: true);
        Assert.Equal([new ShareLoss(ShareLossCause.Deleted, 8, 10, 19)], partition.TakeLosses());

        Assert.Equal(ErrorCode.None, Acknowledge(partition, "a", 3, 6));
        partition.TakeWrite();
        partition.WriteEnded(isSaved: true);
        partition.Release("a", Limits);
        partition.LogStartMoved(20);
        Assert.Equal([new ShareLoss(ShareLossCause.Deleted, 3, 7, 9)], partition.TakeLosses());
        Assert.Equal((20L, 20L), (partition.StartOffset, partition.EndOffset));
        partition.LogStartMoved(20);
        Assert.Empty(partition.TakeLosses());
    }

    private static Acknowledgement Accept(long first, long last) => new(first, last, [AcknowledgeType.Accept]);

    private static ErrorCode Acknowledge(SharePartition partition, string member, long first, long last) =>
        partition.Acknowledge(0, member, [Accept(first, last)], Limits, out _);

    private static IReadOnlyList<AcquiredRecords> Fetch(
        SharePartition partition,
        string member,
        int records,
        params (long First, long Last)[] log
    ) => Fetch(partition, new ShareFetchDemand(member, records, false, 500), log);

    private static IReadOnlyList<AcquiredRecords> FetchExactly(
        SharePartition partition,
        string member,
        int records,
        params (long First, long Last)[] log
    ) => Fetch(partition, new ShareFetchDemand(member, records, true, 500), log);

    private static IReadOnlyList<AcquiredRecords> Fetch(SharePartition partition, ShareFetchDemand demand, (long First, long Last)[] log)
    {
        long from = partition.FindWork(demand.Records, Limits)!.Value.First;
        LogBatch[] batches = [.. log.Where(batch => batch.Last >= from).Select(static batch => new LogBatch(batch.First, batch.Last))];
        return partition.Acquire(0, demand, from, batches, Limits);
    }
}

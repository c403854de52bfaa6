using Moldau.Connect.Scheduling;

namespace Moldau.Connect.Tests.Scheduling;

#pragma warning disable CA5394 // The values have to repeat with the seed.

public sealed class PendingSchedulesTests
{
    private const long Today = 1_800_000_000_000,
        DayMs = 24 * 3600 * 1000;

    [Fact]
    public void Schedules_are_found_by_offset_and_id_while_thousands_come_and_go()
    {
        var random = new Random(1);
        var pending = new PendingSchedules();
        var offsets = new SortedSet<long>();
        var latest = new Dictionary<ScheduleId, long>();
        for (long offset = 0; offset < 60_000; offset += random.Next(1, 3))
        {
            var id = new ScheduleId(0, (uint)random.Next(20_000));
            Assert.Equal(latest.TryGetValue(id, out long former) && offsets.Remove(former), pending.Remove(id));
            pending.Add(new ScheduleTurn(Today, offset), 100, id, 0, isBlocked: false);
            offsets.Add(offset);
            latest[id] = offset;
            // In the second half, far more are removed than added, and their ids stay behind.
            for (int i = offset < 30_000 ? 1 : 30; i > 0; i--)
            {
                long removed = random.NextInt64(offset + 2);
                Assert.Equal(offsets.Remove(removed), pending.Remove(removed));
            }

            Assert.Equal((offsets.Count, offsets.Count > 0 ? offsets.Min : (long?)null), (pending.Count, pending.FirstOffset));
        }

        Assert.Equal(offsets, pending.DueAfter(0).Select(static each => each.Turn.Offset));
    }

    [Theory]
    [InlineData(long.MaxValue, 1)]
    [InlineData(DayMs, 2)]
    public void A_schedule_is_endangered_if_it_is_blocked_or_waits_for_longer_than_the_retention(long retentionMs, int endangered)
    {
        var pending = new PendingSchedules();
        pending.Add(new ScheduleTurn(Today, 0), 100, null, waitMs: -1000, isBlocked: false);
        pending.Add(new ScheduleTurn(Today, 1), 100, null, waitMs: 2 * DayMs, isBlocked: false);
        pending.Add(new ScheduleTurn(Today, 2), 100, null, waitMs: 0, isBlocked: true);
        Assert.Equal(endangered, pending.CountEndangered(retentionMs));
    }

    [Fact]
    public void A_million_distant_schedules_with_ids_allocate_less_than_55_bytes_each()
    {
        const int Schedules = 1_000_000;
        var pending = new PendingSchedules();
        var queue = new ScheduleQueue(pending, budget: 1500);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int offset = 0; offset < Schedules; offset++)
        {
            var turn = new ScheduleTurn(Today + DayMs - offset, offset);
            pending.Add(turn, 100, new ScheduleId(0, (uint)offset), DayMs, isBlocked: false);
            queue.Store(turn, 100);
        }

        Assert.Empty(queue.BeginLoad(Today));
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Schedules, 0, 54);
        Assert.Equal(Today + DayMs - (Schedules - 1), queue.NextAtMs);
    }
}

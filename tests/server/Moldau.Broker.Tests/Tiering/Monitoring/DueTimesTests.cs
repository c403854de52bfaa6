using Moldau.Broker.Tiering.Monitoring;

namespace Moldau.Broker.Tests.Tiering.Monitoring;

public sealed class DueTimesTests
{
    private readonly DueTimes due = new();

    [Fact]
    public void Each_segment_keeps_its_time_while_earlier_ones_are_copied()
    {
        due.Note(0, 10, nowMs: 1);
        due.Note(0, 10, nowMs: 2);
        due.Note(0, 30, nowMs: 3);
        Assert.Equal(1, due.SinceMs(0));
        due.Note(10, 30, nowMs: 4);
        Assert.Equal([3, 3, null], new long[] { 10, 20, 30 }.Select(due.SinceMs));
        due.Note(10, 10, nowMs: 5);
        Assert.Null(due.SinceMs(10));
    }

    [Fact]
    public void A_long_backlog_merges_times_and_keeps_the_oldest()
    {
        const int Segments = 10 * DueTimes.MarksMax;
        for (int i = 1; i <= Segments; i++)
            due.Note(0, i, nowMs: i);
        long?[] times = [.. Enumerable.Range(0, Segments).Select(offset => due.SinceMs(offset))];
        Assert.Equal(DueTimes.MarksMax, times.Distinct().Count());
        Assert.Equal(1, times[0]);
        Assert.All(times.Index(), static each => Assert.InRange(each.Index + 1 - each.Item!.Value, 0, Segments / 50));
    }
}

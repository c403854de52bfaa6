using Microsoft.Extensions.Time.Testing;
using Moldau.Broker.Node.Monitoring;

namespace Moldau.Broker.Tests.Metrics;

public sealed class RecentFlushesTests
{
    private readonly FakeTimeProvider time = new();

    [Fact]
    public void A_disk_that_has_become_slow_is_not_hidden_by_the_number_of_its_earlier_flushes()
    {
        var flushes = new RecentFlushes(time);
        Flush(flushes, count: 10_000, milliseconds: 1);
        Assert.InRange(flushes.MedianMs()!.Value, 0.5, 2);
        Flush(flushes, count: 60, milliseconds: 250);
        Assert.InRange(flushes.MedianMs()!.Value, 200, 300);
    }

    [Fact]
    public void One_long_flush_does_not_make_a_disk_slow()
    {
        var flushes = new RecentFlushes(time);
        Flush(flushes, count: 2000, milliseconds: 1);
        Flush(flushes, count: 1, milliseconds: 5000);
        Assert.InRange(flushes.MedianMs()!.Value, 0.5, 2);
    }

    private void Flush(RecentFlushes flushes, int count, int milliseconds)
    {
        for (int i = 0; i < count; i++)
        {
            time.Advance(TimeSpan.FromMilliseconds(milliseconds));
            flushes.Add(TimeSpan.FromMilliseconds(milliseconds));
        }
    }
}

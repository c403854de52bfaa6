using Moldau.Security.Quotas;

namespace Moldau.Security.Tests.Quotas;

/// <summary>The figures are those of Apache Kafka for the same requests.</summary>
public sealed class SampledRateTests
{
    private static readonly QuotaWindows Default = new(11, 1000);

    [Fact]
    public void A_burst_is_throttled_until_the_average_of_all_windows_is_back_at_the_limit()
    {
        var rate = new SampledRate(Default);
        long now = 1_000_000;
        for (int i = 0; i < 10; i++, now += 1000)
        {
            rate.Record(400, now);
            Assert.Equal(0, rate.ThrottleMs(500, now));
        }

        now += 500;
        rate.Record(2300, now);
        Assert.Equal((600, 2100), (rate.PerSecond(now), rate.ThrottleMs(500, now)));
        now += 2100;
        for (int i = 0; i < 10; i++, now += 1000)
            rate.Record(400, now);
        Assert.Equal(0, rate.ThrottleMs(500, now));
    }

    [Fact]
    public void The_first_amount_counts_as_if_the_windows_before_had_been_empty()
    {
        var rate = new SampledRate(Default);
        rate.Record(5000, 0);
        Assert.Equal((500, 0, 10_000), (rate.PerSecond(0), rate.ThrottleMs(500, 0), rate.ThrottleMs(250, 0)));
    }

    [Fact]
    public void Withdrawn_errors_do_not_count()
    {
        var rate = new SampledRate(Default);
        rate.Record(1_000_000, 0);
        rate.Record(-1_000_000, 10);
        Assert.Equal(0, rate.ThrottleMs(1, 10));
    }

    [Fact]
    public void After_a_pause_as_long_as_all_windows_nothing_counts()
    {
        var rate = new SampledRate(Default);
        Assert.True(rate.IsIdle(0));
        rate.Record(1_000_000, 0);
        Assert.False(rate.IsIdle(10_999));
        Assert.True(rate.IsIdle(11_000));
        Assert.Equal(0, rate.PerSecond(11_000));
    }

    [Fact]
    public void A_pause_beyond_the_range_of_the_response_is_limited()
    {
        var rate = new SampledRate(Default);
        rate.Record(1e12, 0);
        Assert.Equal(int.MaxValue, rate.ThrottleMs(1, 0));
    }
}

using Microsoft.Extensions.Time.Testing;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Scheduling;

public sealed class WarningLimiterTests
{
    private readonly FakeTimeProvider time = new();

    [Fact]
    public void A_warning_is_logged_once_in_an_interval_with_the_number_of_occurrences()
    {
        var limiter = new WarningLimiter(time, TimeSpan.FromSeconds(10));
        Assert.Equal((true, 1), Try(limiter));
        Assert.Equal((false, 1), Try(limiter));
        time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal((false, 2), Try(limiter));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((true, 3), Try(limiter));
        time.Advance(TimeSpan.FromSeconds(15));
        Assert.Equal((true, 1), Try(limiter));
        time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal((false, 1), Try(limiter));
    }

    [Fact]
    public void A_burst_is_logged_after_a_silence_and_one_in_an_interval_in_the_long_run()
    {
        var limiter = new WarningLimiter(time, TimeSpan.FromSeconds(10), burst: 3);
        Assert.Equal([true, true, true, false, false], Enumerable.Range(0, 5).Select(_ => Try(limiter).IsLogged));
        int logged = 0;
        for (int second = 0; second < 100; second++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            if (Try(limiter).IsLogged)
                logged++;
        }

        Assert.Equal(10, logged);
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal([true, true, true, false], Enumerable.Range(0, 4).Select(_ => Try(limiter).IsLogged));
    }

    private static (bool IsLogged, int Times) Try(WarningLimiter limiter) => (limiter.ShouldLog(out int times), times);
}

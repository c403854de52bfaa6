using Moldau.Mirroring.Service.Copying;

namespace Moldau.Mirroring.Tests;

public sealed class CopyLagTests
{
    // The source gets one record a second.
    [Theory]
    [InlineData(60)]
    [InlineData(13 * 3600)]
    public void A_steady_lag_is_never_understated_and_overstated_by_little(long behind)
    {
        var lag = new CopyLag();
        for (long now = behind; now < behind * 5; now++)
        {
            lag.Advance(logEnd: now - behind, sourceEnd: now, sentMs: now * 1000);
            if (now >= behind * 2)
                Assert.InRange(now - (lag.Progress.CompleteAtMs / 1000), behind, behind * 1.2);
        }
    }

    [Fact]
    public void A_copy_that_reaches_the_end_is_complete_as_of_the_request()
    {
        var lag = new CopyLag();
        lag.Advance(logEnd: 1, sourceEnd: 5, sentMs: 1000);
        lag.Advance(logEnd: 7, sourceEnd: 7, sentMs: 1010);

        Assert.Equal(new CopyProgress(7, 7, 1010), lag.Progress);
    }
}

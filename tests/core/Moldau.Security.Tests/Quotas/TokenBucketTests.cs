using Moldau.Security.Quotas;

namespace Moldau.Security.Tests.Quotas;

public sealed class TokenBucketTests
{
    private readonly TokenBucket bucket = new(new QuotaWindows(10, 1000));

    [Fact]
    public void A_request_may_take_more_than_is_left_and_the_next_one_waits()
    {
        bucket.Take(90, 10, 0);
        Assert.False(bucket.IsExhausted(10, 0));
        bucket.Take(90, 10, 0);
        Assert.Equal((true, 8000), (bucket.IsExhausted(10, 0), bucket.ThrottleMs(10, 0)));
        Assert.Equal(3000, bucket.ThrottleMs(10, 5000));
        Assert.False(bucket.IsExhausted(10, 8000));
    }

    [Fact]
    public void A_bucket_is_idle_when_it_is_full()
    {
        Assert.True(bucket.IsIdle(0));
        bucket.Take(150, 10, 0);
        Assert.False(bucket.IsIdle(14_999));
        Assert.True(bucket.IsIdle(15_000));
    }
}

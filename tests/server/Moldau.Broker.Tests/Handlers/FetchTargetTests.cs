using Moldau.Broker.Handlers;

namespace Moldau.Broker.Tests.Handlers;

public sealed class FetchTargetTests
{
    [Theory]
    [InlineData(1, 0, false)]
    [InlineData(2, 0, true)]
    [InlineData(2, -1, false)]
    public void A_follower_gets_the_high_watermark_again_in_a_later_leader_epoch(int epoch, long followerLogStart, bool isSent)
    {
        var target = new FetchTarget();
        target.Update(7, currentLeaderEpoch: 1, lastFetchedEpoch: 1, followerLogStart, maxBytes: 1);
        target.Result = new FetchResult { HighWatermark = 7, DivergingEndOffset = -1 };
        target.MarkSent();

        target.Update(7, epoch, lastFetchedEpoch: 1, followerLogStart, maxBytes: 1);

        Assert.Equal(isSent, target.SentHighWatermark != target.Result.HighWatermark);
    }
}

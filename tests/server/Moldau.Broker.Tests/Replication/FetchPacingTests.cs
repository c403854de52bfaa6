using Moldau.Broker.Replication;

namespace Moldau.Broker.Tests.Replication;

public sealed class FetchPacingTests
{
    [Theory]
    [InlineData(0, 1, 0, true)]
    [InlineData(0, 20, 0, false)]
    [InlineData(0, 20, 20, false)]
    [InlineData(30, 10, 0, true)]
    [InlineData(30, 100, 0, false)]
    [InlineData(30, 100, 75, true)]
    public void Other_partitions_wait_if_their_fetch_would_outlast_the_flush(int roundTripMs, int flushMs, int afterMs, bool wait)
    {
        var pacing = new FetchPacing();
        pacing.Answered(roundTripMs, mayHaveWaited: false);
        pacing.FlushBegan(1000);

        Assert.Equal(wait, pacing.HoldUntil(1000 + afterMs, flushMs) is not null);
        // A disk that hangs does not keep them waiting.
        Assert.Null(pacing.HoldUntil(1000 + flushMs + 50, flushMs));
    }

    [Fact]
    public void Neither_waits_at_the_leader_nor_one_slow_response_count_as_distance()
    {
        var pacing = new FetchPacing();
        pacing.FlushBegan(0);

        pacing.Answered(500, mayHaveWaited: true);
        Assert.Null(pacing.HoldUntil(0, lastFlushMs: 20));
        pacing.Answered(200, mayHaveWaited: false);
        pacing.Answered(1, mayHaveWaited: true);
        pacing.Answered(200, mayHaveWaited: false);
        Assert.Null(pacing.HoldUntil(0, lastFlushMs: 20));
    }
}

using Moldau.Load.Compare.Groups;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Tests;

public sealed class GroupWatchTests
{
    private readonly Clock clock = new();
    private readonly GroupWatch watch;

    public GroupWatchTests()
    {
        watch = new GroupWatch(4, clock);
        watch.Starting(1);
        watch.Assigned(1, [0, 1, 2, 3]);
        watch.Starting(2);
    }

    [Fact]
    public void A_partition_with_two_readers_voids_the_run()
    {
        watch.Assigned(2, [3]);

        Assert.Contains("partition 3", Assert.Throws<ReplayException>(() => watch.IsSettled()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_gap_lasts_from_the_revocation_to_the_next_assignment()
    {
        clock.NowMs = 1_000;
        watch.Revoked(1, [2]);
        clock.NowMs = 1_200;
        watch.Revoked(1, [3]);
        clock.NowMs = 1_250;
        watch.Assigned(2, [2, 3]);

        Assert.Equal([250, 50], watch.TakeGaps().Select(gap => gap.TotalMilliseconds));
        Assert.Empty(watch.TakeGaps());
    }

    [Fact]
    public void A_group_is_settled_when_all_partitions_are_read_and_spread_evenly()
    {
        Assert.False(watch.IsSettled());
        watch.Revoked(1, [2, 3]);
        watch.Assigned(2, [2]);
        Assert.False(watch.IsSettled());
        watch.Assigned(2, [3]);
        Assert.True(watch.IsSettled());

        watch.Revoked(1, [0, 1]);
        watch.Stopped(1);
        Assert.False(watch.IsSettled());
        watch.Assigned(2, [0, 1]);
        Assert.True(watch.IsSettled());
    }

    private sealed class Clock : TimeProvider
    {
        public long NowMs { get; set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => NowMs;
    }
}

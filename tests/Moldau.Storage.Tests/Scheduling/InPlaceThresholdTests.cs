using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Tests.Scheduling;

public sealed class InPlaceThresholdTests
{
    private const double Step = 0.5;

    private readonly InPlaceThreshold threshold = new();
    private TimeSpan now;
    private double durable,
        dirty;

    [Fact]
    public void A_journal_that_carries_the_load_gets_no_trial() => Assert.Equal(0, ShareInPlace(600, load: 50, journal: 58, inPlace: 87));

    [Fact]
    public void The_smaller_threshold_is_kept_while_it_carries_more() => Assert.InRange(ShareInPlace(600, 200, 58, 87), 0.95, 1);

    [Fact]
    public void A_trial_begins_long_before_the_ring_is_full()
    {
        ShareInPlace(2, 200, 58, 87);

        Assert.True(threshold.IsOnTrial);
    }

    [Fact]
    public void A_trial_is_not_judged_while_it_writes_what_the_journal_has_left()
    {
        dirty = 800e6;

        Assert.InRange(ShareInPlace(30, 200, 58, 87), 0.9, 1);
    }

    [Fact]
    public void Failed_trials_become_rare()
    {
        Assert.InRange(ShareInPlace(600, 200, 45, 25), 0.01, 0.08);
        Assert.InRange(ShareInPlace(3000, 200, 45, 25), 0.01, 0.05);
    }

    [Theory]
    [InlineData(30, 58, 87, 5)]
    [InlineData(200, 45, 25, 5)]
    [InlineData(200, 400, 87, 90)]
    public void It_is_given_up_when_the_load_falls_or_the_limits_change(double load, double journal, double inPlace, int seconds)
    {
        ShareInPlace(30, 200, 58, 87);
        ShareInPlace(seconds, load, journal, inPlace);

        Assert.InRange(ShareInPlace(600, load, journal, inPlace), 0, 0.08);
    }

    [Fact]
    public void A_trial_that_won_against_a_slow_moment_of_the_journal_ends_soon()
    {
        ShareInPlace(2, load: 30, journal: 15, inPlace: 25);
        Assert.True(threshold.IsOnTrial);

        Assert.InRange(ShareInPlace(120, load: 30, journal: 45, inPlace: 25), 0.1, 0.25);
    }

    [Fact]
    public void A_trial_ends_at_once_when_the_volume_gets_its_bandwidth_back()
    {
        Assert.InRange(ShareInPlace(150, load: 30, journal: 10, inPlace: 15), 0.9, 1);

        Assert.InRange(ShareInPlace(60, load: 30, journal: 45, inPlace: 25), 0, 0.08);
    }

    [Fact]
    public void The_time_for_what_the_journal_has_left_does_not_make_a_trial_a_success()
    {
        dirty = 2000e6;

        Assert.InRange(ShareInPlace(600, 200, 45, 25), 0.01, 0.1);
    }

    [Fact]
    public void Releases_during_a_trial_do_not_prolong_it()
    {
        ShareInPlace(2, load: 30, journal: 15, inPlace: 25);
        for (int i = 0; i < 30 / Step && threshold.IsOnTrial; i++)
        {
            (durable, dirty) = (durable + 25e6 * Step, i % 16 * 3e6);
            Observe(isBehind: false);
        }

        Assert.False(threshold.IsOnTrial);
    }

    [Fact]
    public void Earlier_wins_do_not_prolong_a_trial_for_a_new_load()
    {
        ShareInPlace(104, load: 200, journal: 58, inPlace: 87);
        ShareInPlace(600, load: 1, journal: 58, inPlace: 87);
        ShareInPlace(2, load: 30, journal: 15, inPlace: 25);

        Assert.InRange(ShareInPlace(120, load: 30, journal: 45, inPlace: 25), 0.1, 0.25);
    }

    [Theory]
    [InlineData(5, 10)]
    [InlineData(7, 100)]
    [InlineData(33, 400)]
    public void Replicas_that_fall_behind_at_different_times_come_to_share_a_trial(int second, int third)
    {
        int[] behindFrom = [0, second, third];
        InPlaceThreshold[] replicas = [.. behindFrom.Select(static _ => new InPlaceThreshold())];
        double before = 0;
        for (; now.TotalSeconds < third + 600; now += TimeSpan.FromSeconds(Step))
        {
            before = now.TotalSeconds <= third + 300 ? durable : before;
            durable += (Array.TrueForAll(replicas, static each => each.IsOnTrial) ? 87e6 : 58e6) * Step;
            foreach ((InPlaceThreshold replica, int from) in replicas.Zip(behindFrom))
                replica.Observe(now + TimeSpan.FromSeconds(from), now, (long)durable, static () => 0, isBehind: now.TotalSeconds >= from);
        }

        Assert.InRange((durable - before) / 300, 84e6, 87e6);
    }

    [Fact]
    public void One_large_frame_among_small_ones_begins_no_trial()
    {
        for (int i = 0; i < 10; i++)
        {
            threshold.Framed(Limits.JournalFrameBytes);
            for (int small = 0; small < 10; small++)
                threshold.Framed(Limits.BlockBytes);
            Observe(isBehind: false);
        }

        Assert.False(threshold.IsOnTrial);
    }

    // Rates are in MB/s, and that of the journal is half of the bandwidth. Returns the share of the time with the smaller threshold.
    private double ShareInPlace(int seconds, double load, double journal, double inPlace)
    {
        const double RingBytes = 100e6;
        int small = 0;
        for (int i = 0; i < seconds / Step; i++)
        {
            // Frames go first until the ring is full. A flush in place first writes what is left of them.
            double bandwidth = 2 * journal * 1e6 * Step,
                offered = load * 1e6 * Step,
                taken = threshold.IsOnTrial
                    ? Math.Min(offered, inPlace * 1e6 * Step * Math.Max(0, 1 - dirty / bandwidth))
                    : Math.Min(offered, dirty < RingBytes ? bandwidth : bandwidth / 2);
            dirty = Math.Max(0, dirty + (threshold.IsOnTrial ? -bandwidth : 2 * taken - bandwidth));
            durable += taken;
            small += threshold.IsOnTrial ? 1 : 0;
            if (!threshold.IsOnTrial)
                threshold.Framed(taken >= bandwidth ? Limits.JournalFrameBytes : Limits.BlockBytes);
            Observe(isBehind: dirty >= RingBytes);
        }

        return small * Step / seconds;
    }

    private void Observe(bool isBehind) =>
        threshold.Observe(now += TimeSpan.FromSeconds(Step), now, (long)durable, () => (long)dirty, isBehind);
}

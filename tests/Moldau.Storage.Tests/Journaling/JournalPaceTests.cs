using Moldau.Storage.Journaling;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Plays ten seconds of producers against a disk whose flush takes 0.2 ms.</summary>
public sealed class JournalPaceTests
{
    private const int Seconds = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(2),
        Flush = TimeSpan.FromMicroseconds(200),
        Step = TimeSpan.FromMicroseconds(50);

    [Theory]
    [InlineData(200, 1)]
    [InlineData(900, 4)]
    [InlineData(1050, 5)]
    [InlineData(1100, 5)]
    [InlineData(1150, 5)]
    [InlineData(1300, 6)]
    public void Steady_appends_to_many_logs_get_one_round_in_each_interval(int everyMicroseconds, int atOnce)
    {
        Played played = Play(Interval, logs: 500, Steady(everyMicroseconds, atOnce));

        Assert.InRange(played.RoundsPerSecond, 450, 520);
        Assert.InRange(played.MeanLatency, Flush, Flush + 0.8 * Interval);
    }

    [Theory]
    [InlineData(2_500, 357)]
    [InlineData(5_000, 250)]
    [InlineData(100_000, 250)]
    public void Rounds_leave_operations_to_the_flushes_in_place_of_very_many_logs(int logs, int roundsPerSecond) =>
        Assert.InRange(Play(Interval, logs, Steady(200, 1)).RoundsPerSecond, roundsPerSecond - 15, roundsPerSecond + 15);

    [Fact]
    public void A_producer_in_step_with_the_rounds_is_not_taken_for_one_that_waits() =>
        Assert.InRange(Play(TimeSpan.FromMicroseconds(2200), logs: 500, Steady(1100, 5)).RoundsPerSecond, 300, 470);

    [Fact]
    public void Few_logs_never_wait() => Assert.Equal(0, Play(Interval, JournalPace.ManyLogs - 1, Steady(200, 1)).Waits);

    [Fact]
    public void An_interval_of_zero_never_waits() => Assert.Equal(0, Play(TimeSpan.Zero, logs: 500, Steady(200, 1)).Waits);

    [Fact]
    public void Rare_appends_never_wait() => Assert.Equal(0, Play(Interval, logs: 500, Steady(2500, 5)).Waits);

    [Fact]
    public void Producers_that_wait_for_their_answers_keep_their_speed()
    {
        static int AfterAnswers(TimeSpan now, int unanswered) => 4 - unanswered;

        Played paced = Play(Interval, logs: 500, AfterAnswers);

        Assert.InRange(paced.Waits, 1, JournalPace.FutileWaitsMax + Seconds);
        Assert.True(paced.RoundsPerSecond > 0.99 * Play(TimeSpan.Zero, logs: 500, AfterAnswers).RoundsPerSecond);
    }

    [Fact]
    public void Rounds_are_paced_again_when_producers_no_longer_wait()
    {
        Func<TimeSpan, int, int> steady = Steady(200, 1);

        Played played = Play(Interval, logs: 500, (now, unanswered) => now.TotalSeconds < 1 ? 4 - unanswered : steady(now, unanswered));

        Assert.True(played.Waits > (Seconds - 3) * 450, $"{played.Waits} waits");
    }

    [Fact]
    public void A_system_that_cannot_sleep_briefly_is_rarely_asked_to() =>
        Assert.InRange(
            Play(Interval, logs: 500, Steady(200, 1), shortestSleep: TimeSpan.FromMilliseconds(16)).Waits,
            1,
            JournalPace.FutileWaitsMax + Seconds
        );

    private static Func<TimeSpan, int, int> Steady(int everyMicroseconds, int atOnce) =>
        (now, _) => (long)now.TotalMicroseconds % everyMicroseconds == 0 ? atOnce : 0;

    // The producers return the number of appends at a time, given how many are unanswered.
    private static Played Play(TimeSpan interval, int logs, Func<TimeSpan, int, int> producers, TimeSpan shortestSleep = default)
    {
        var pace = new JournalPace(interval);
        int[] countedIn = new int[logs];
        Queue<TimeSpan> unanswered = [];
        TimeSpan now = TimeSpan.Zero,
            latency = TimeSpan.Zero;
        int appends = 0,
            rounds = 0,
            waits = 0;
        for (; now.TotalSeconds < Seconds; rounds++)
        {
            while (unanswered.Count == 0)
                Pass(Step);
            (TimeSpan from, TimeSpan wait) = (now, pace.NextWait(now, logs));
            if (wait > TimeSpan.Zero)
            {
                Pass(wait > shortestSleep ? wait : shortestSleep);
                pace.Waited(from, wait, now);
                waits++;
            }

            int covered = unanswered.Count;
            Pass(Flush);
            while (covered-- > 0)
                latency += now - unanswered.Dequeue();
        }

        return new Played((double)rounds / Seconds, waits, latency / appends);

        void Pass(TimeSpan time)
        {
            for (TimeSpan end = now + time; now < end; now += Step)
            {
                for (int count = producers(now, unanswered.Count); count > 0; count--)
                {
                    pace.Requested(now, ref countedIn[appends++ % logs]);
                    unanswered.Enqueue(now);
                }
            }
        }
    }

    private sealed record Played(double RoundsPerSecond, int Waits, TimeSpan MeanLatency);
}

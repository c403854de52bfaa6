using Moldau.Testing.Nodes;

namespace Moldau.Testing;

/// <summary>
/// Moves a <see cref="TestClock"/> in steps. Between two steps, loops that run periodically get time to run: heartbeats keep their sessions
/// alive as if the time had passed.
/// </summary>
internal static class ClockSteps
{
    // A third of the sessions of the nodes.
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    // A longer time begins with a leap, after which the nodes begin new sessions. The rest is enough for all periodic jobs to run.
    private static readonly TimeSpan StepsMax = TimeSpan.FromHours(1),
        AfterLeap = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1),
        ElectionTime = TimeSpan.FromSeconds(1);

    /// <summary>Moves the clock. An election stops it until it has ended.</summary>
    public static async Task RunAsync(TestClock clock, TestNodes nodes, TimeSpan time)
    {
        if (time > StepsMax)
        {
            clock.Skip(time - AfterLeap);
            time = AfterLeap;
            await Poll.Real.UntilAsync(nodes.AreReady, ElectionTime);
        }

        while (time > TimeSpan.Zero)
        {
            TimeSpan step = time < Step ? time : Step;
            clock.Skip(step);
            time -= step;
            await Poll.Real.DelayAsync(Pause);
            if (nodes.AreElecting())
                await Poll.Real.UntilAsync(() => !nodes.AreElecting(), ElectionTime);
        }
    }
}

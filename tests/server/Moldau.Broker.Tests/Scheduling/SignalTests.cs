using Moldau.Broker.Quorum;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Scheduling;

public sealed class SignalTests
{
    private static void Run(Func<Signal, IScheduler, Func<long>, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        IScheduler scheduler = world.Driver.Scheduler;
        long start = scheduler.Time.GetTimestamp();
        world.Run(() =>
            scenario(new Signal(scheduler.Time), scheduler, () => (long)scheduler.Time.GetElapsedTime(start).TotalMilliseconds)
        );
    }

    [Fact]
    public void A_wait_ends_at_its_deadline() =>
        Run(
            async (signal, _, now) =>
            {
                await signal.WaitUntilAsync(now() + 100, now());
                Assert.Equal(100, now());
                await signal.WaitUntilAsync(now() + 50, now());
                Assert.Equal(150, now());
                await signal.WaitUntilAsync(now(), now());
                Assert.Equal(150, now());
            }
        );

    [Fact]
    public void A_signal_ends_a_wait_and_its_deadline_does_not_end_the_next_one() =>
        Run(
            async (signal, scheduler, now) =>
            {
                _ = scheduler.Start("signal", async () =>
                {
                    await scheduler.Delay(TimeSpan.FromMilliseconds(30));
                    signal.Set();
                    await scheduler.Delay(TimeSpan.FromMilliseconds(300));
                    signal.Set();
                });
                await signal.WaitUntilAsync(now() + 100, now());
                Assert.Equal(30, now());
                await signal.WaitAsync();
                Assert.Equal(330, now());
            }
        );

    [Fact]
    public void Signals_before_a_wait_count_as_one() =>
        Run(
            async (signal, _, now) =>
            {
                signal.Set();
                signal.Set();
                await signal.WaitAsync();
                Assert.Equal(0, now());
                await signal.WaitUntilAsync(now() + 10, now());
                Assert.Equal(10, now());
            }
        );
}

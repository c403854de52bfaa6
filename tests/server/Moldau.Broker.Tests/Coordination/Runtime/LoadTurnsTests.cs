using Moldau.Broker.Coordination.Runtime;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Coordination.Runtime;

public sealed class LoadTurnsTests
{
    [Fact]
    public void The_number_of_concurrent_turns_is_limited_and_waiting_is_fair()
    {
        using var world = new SimulatedWorld(1);
        IScheduler scheduler = world.Driver.Scheduler;
        world.Run(async () =>
        {
            var turns = new LoadTurns(2);
            var order = new List<int>();
            int running = 0;
            Task[] all = [.. Enumerable.Range(0, 10).Select(LoadAsync)];
            foreach (Task each in all)
                await each;
            Assert.Equal(Enumerable.Range(0, 10), order);

            async Task LoadAsync(int number)
            {
                Assert.True(await turns.TryEnterAsync(default));
                order.Add(number);
                Assert.InRange(++running, 1, 2);
                await scheduler.Delay(TimeSpan.FromMilliseconds(10));
                running--;
                turns.Leave();
            }
        });
    }

    [Fact]
    public void A_cancelled_wait_ends_at_once_and_takes_no_turn()
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            var turns = new LoadTurns(1);
            using var cancellation = new CancellationTokenSource();
            Assert.True(await turns.TryEnterAsync(default));
            Task<bool> cancelled = turns.TryEnterAsync(cancellation.Token),
                next = turns.TryEnterAsync(default);
            cancellation.Cancel();
            Assert.False(await cancelled);
            Assert.False(next.IsCompleted);
            turns.Leave();
            Assert.True(await next);
        });
    }
}

using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Scheduling;

public sealed class BackgroundLoopTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Calls_during_a_turn_cause_one_more() =>
        Play(async scheduler =>
        {
            var loop = new Scripted(scheduler, async (_, stopped) =>
            {
                await scheduler.Delay(Second, stopped);
                return NextTurn.WhenWoken;
            });
            loop.Wake();
            await scheduler.Delay(Second / 2);
            loop.Wake();
            loop.Wake();
            await loop.Idle;
            Assert.Equal([0, 10], loop.Tenths);
        });

    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 50)]
    public void Waking_ends_only_a_pause_that_allows_it(bool isWakeable, int secondTurn) =>
        Play(async scheduler =>
        {
            NextTurn pause = isWakeable ? NextTurn.Within(5 * Second) : NextTurn.After(5 * Second);
            var loop = new Scripted(scheduler, (turn, _) => Task.FromResult(turn == 1 ? pause : NextTurn.WhenWoken));
            loop.Wake();
            await scheduler.Delay(Second);
            loop.Wake();
            await loop.Idle;
            Assert.Equal([0, secondTurn], loop.Tenths);
        });

    [Fact]
    public void Retries_back_off_up_to_a_limit_and_start_over_after_a_success() =>
        Play(async scheduler =>
        {
            var loop = new Scripted(scheduler, (turn, _) => Task.FromResult(
                    turn switch
                    {
                        8 => NextTurn.Now,
                        10 => NextTurn.WhenWoken,
                        _ => NextTurn.Retry,
                    }
                ));
            loop.Wake();
            await loop.Idle;
            Assert.Equal([0, 0, 1, 3, 5, 7, 9, 11, 11, 12], loop.Tenths);
        });

    [Fact]
    public void A_turn_that_runs_out_of_memory_is_reported_and_repeated() =>
        Play(async scheduler =>
        {
            var memory = new MemoryBudget();
            var loop = new Scripted(
                scheduler,
                (turn, _) => turn == 1 ? throw new InsufficientMemoryException() : Task.FromResult(NextTurn.WhenWoken),
                memory
            );
            loop.Wake();
            await loop.Idle;
            Assert.Equal([0, 20], loop.Tenths);
            Assert.Equal(1, memory.OutOfMemoryCount);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Stopping_ends_a_turn_or_a_pause_for_good(bool isInTurn) =>
        Play(async scheduler =>
        {
            var loop = new Scripted(scheduler, async (_, stopped) =>
            {
                if (isInTurn)
                    await scheduler.Delay(Timeout.InfiniteTimeSpan, stopped);
                return NextTurn.After(TimeSpan.MaxValue);
            });
            loop.Wake();
            await scheduler.Delay(Second);
            await loop.StopAsync();
            loop.Wake();
            await scheduler.Delay(Second);
            Assert.Equal([0], loop.Tenths);
        });

    private static void Play(Func<IScheduler, Task> scenario)
    {
        using var world = new SimulatedWorld(seed: 1);
        world.Run(() => scenario(world.Driver.Scheduler));
    }

    private sealed class Scripted(IScheduler scheduler, Func<int, CancellationToken, Task<NextTurn>> turn, MemoryBudget? memory = null)
        : BackgroundLoop(scheduler, "scripted", memory)
    {
        private readonly long began = scheduler.Time.GetTimestamp();

        /// <summary>Gets when each turn began, in tenths of a second.</summary>
        public List<int> Tenths { get; } = [];

        protected override Task<NextTurn> TurnAsync(CancellationToken stopped)
        {
            Tenths.Add((int)(Scheduler.Time.GetElapsedTime(began).TotalMilliseconds / 100));
            return turn(Tenths.Count, stopped);
        }
    }
}

using Microsoft.Extensions.Time.Testing;
using Moldau.Runtime;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Tests.Scheduling;

public sealed class BlockedWritesTests
{
    private readonly FakeTimeProvider time = new();
    private readonly CountingScheduler scheduler;
    private readonly BlockedWrites writes;

    public BlockedWritesTests()
    {
        scheduler = new CountingScheduler(time);
        writes = new BlockedWrites(GuardedScheduler.Over(scheduler));
    }

    [Fact]
    public void Long_writes_whose_thread_was_only_preempted_are_not_blocked()
    {
        for (int i = 0; i < 10; i++)
        {
            Write(ms: 50, sleeps: 0);
            // The thread waits for its sockets between two writes.
            scheduler.Sleeps++;
            Assert.False(writes.AreLikely);
        }
    }

    [Fact]
    public void Long_writes_in_which_the_thread_sleeps_delay_appends_for_200_ms()
    {
        Write(ms: 50, sleeps: 1);
        Write(ms: 1, sleeps: 0);
        Write(ms: 50, sleeps: 1);

        time.Advance(TimeSpan.FromMilliseconds(199));
        Assert.True(writes.AreLikely);
        time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.False(writes.AreLikely);
    }

    [Fact]
    public void A_short_sleep_is_no_blocked_write()
    {
        Write(ms: 50, sleeps: 0);
        Write(ms: 2, sleeps: 1);

        Assert.False(writes.AreLikely);
    }

    [Fact]
    public void Sleeps_are_counted_only_for_a_second_after_a_long_write()
    {
        Write(ms: 1, sleeps: 0);
        Assert.Equal(0, scheduler.Calls);

        Write(ms: 50, sleeps: 0);
        time.Advance(TimeSpan.FromSeconds(1));
        int calls = scheduler.Calls;
        Write(ms: 1, sleeps: 0);
        Assert.Equal(calls, scheduler.Calls);
    }

    [Fact]
    public void The_clock_decides_where_the_system_counts_no_sleeps()
    {
        scheduler.Sleeps = null;

        Write(ms: 50, sleeps: 0);

        Assert.True(writes.AreLikely);
    }

    [Fact]
    public void Linux_counts_the_wait_of_a_thread()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux counts the sleeps of a thread");
        IScheduler real = new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { });
        long before = real.CountSleeps()!.Value;

        real.Pause(TimeSpan.FromMilliseconds(20));

        Assert.InRange(real.CountSleeps()!.Value - before, 1, 1000);
    }

    private void Write(int ms, int sleeps)
    {
        WriteStart start = writes.Begin();
        time.Advance(TimeSpan.FromMilliseconds(ms));
        scheduler.Sleeps += sleeps;
        writes.End(start);
    }

    private sealed class CountingScheduler(FakeTimeProvider time) : IScheduler
    {
        private readonly InlineScheduler inner = new(time);

        public long? Sleeps { get; set; } = 0;

        public int Calls { get; private set; }

        public TimeProvider Time => inner.Time;

        public void FillRandom(Span<byte> target) => inner.FillRandom(target);

        public Task Start(string name, Func<Task> loop) => inner.Start(name, loop);

        public Task RunBlocking(Action work) => inner.RunBlocking(work);

        public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inner.Delay(delay, cancellation);

        long? IScheduler.CountSleeps()
        {
            Calls++;
            return Sleeps;
        }
    }
}

using System.Collections.Concurrent;

namespace Moldau.Runtime.Tests;

public sealed class ThreadPoolSchedulerTests
{
    private readonly ConcurrentQueue<(string Name, Exception Failure)> escaped = new();
    private readonly ThreadPoolScheduler scheduler;

    public ThreadPoolSchedulerTests() => scheduler = new(TimeProvider.System, (name, failure) => escaped.Enqueue((name, failure)));

    [Fact]
    public async Task An_exception_that_escapes_a_loop_is_reported_and_faults_its_task()
    {
        InvalidOperationException bug = new("bug");
        Assert.Same(bug, await Assert.ThrowsAsync<InvalidOperationException>(() => scheduler.Start("loop", () => throw bug)));
        Assert.Equal([("loop", bug)], escaped);
    }

    [Fact]
    public async Task A_cancelled_loop_ends_without_a_report()
    {
        using CancellationTokenSource source = new();
        Task loop = scheduler.Start("loop", () => scheduler.Delay(Timeout.InfiniteTimeSpan, source.Token));
        await source.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
        Assert.Empty(escaped);
    }

    [Fact]
    public async Task A_failure_of_blocking_work_goes_to_the_caller()
    {
        await Assert.ThrowsAsync<IOException>(() => scheduler.RunBlocking(() => throw new IOException("device")));
        Assert.Empty(escaped);
    }

    [Fact]
    public void Work_on_several_threads_runs_at_the_same_time_and_has_ended_when_a_failure_is_thrown()
    {
        using var all = new Barrier(4);
        int ended = 0;
        Assert.Throws<IOException>(() => ((IScheduler)scheduler).RunOnThreads("device", 4, Work));
        Assert.Equal(4, ended);

        void Work()
        {
            all.SignalAndWait(TestContext.Current.CancellationToken);
            if (Interlocked.Increment(ref ended) == 1)
                throw new IOException("device");
        }
    }

    /// <summary>Its caller would take it for failed, and reuse the buffer that it still fills later.</summary>
    [Fact]
    public async Task Blocking_work_runs_although_the_system_refuses_another_thread()
    {
        var threads = new BlockingThreads(2, static _ => throw new OutOfMemoryException());
        int done = 0;
        await Task.WhenAll(
            threads.Run(() => Interlocked.Increment(ref done)),
            threads.Run(() => Interlocked.Increment(ref done)),
            threads.Run(() => Interlocked.Increment(ref done))
        );
        Assert.Equal(3, done);
    }

    [Fact]
    public async Task A_loop_does_not_begin_on_the_callers_stack()
    {
        using ManualResetEventSlim returned = new();
        Task loop = scheduler.Start("loop", () =>
        {
            returned.Wait(TestContext.Current.CancellationToken);
            return Task.CompletedTask;
        });
        returned.Set();
        await loop;
    }

    [Fact]
    public async Task Blocking_work_runs_in_parallel_up_to_the_limit()
    {
        const int Pieces = TransportLimits.BlockingThreads * 3;
        using CountdownEvent together = new(TransportLimits.BlockingThreads);
        int running = 0;
        int most = 0;
        Task[] all = new Task[Pieces];
        for (int i = 0; i < Pieces; i++)
        {
            all[i] = scheduler.RunBlocking(() =>
            {
                int now = Interlocked.Increment(ref running);
                InterlockedMax(ref most, now);
                if (!together.IsSet)
                    together.Signal();
                together.Wait(TestContext.Current.CancellationToken);
                Interlocked.Decrement(ref running);
            });
        }

        await Task.WhenAll(all);
        Assert.Equal(TransportLimits.BlockingThreads, most);
    }

    [Fact]
    public async Task A_hanging_device_does_not_delay_the_others()
    {
        using ManualResetEventSlim answers = new();
        Task[] hung =
        [
            .. Enumerable
                .Range(0, TransportLimits.BlockingThreads * 2)
                .Select(_ => scheduler.RunBlockingOn("/hung", () => answers.Wait(TestContext.Current.CancellationToken))),
        ];
        await scheduler.RunBlockingOn("/sound", static () => { });
        await scheduler.RunBlocking(static () => { });
        Assert.DoesNotContain(hung, static work => work.IsCompleted);
        answers.Set();
        await Task.WhenAll(hung);
    }

    [Fact]
    public void Random_bytes_differ()
    {
        byte[] first = new byte[32];
        byte[] second = new byte[32];
        scheduler.FillRandom(first);
        scheduler.FillRandom(second);
        Assert.NotEqual(first, second);
    }

    private static void InterlockedMax(ref int target, int value)
    {
        int seen;
        while ((seen = Volatile.Read(ref target)) < value && Interlocked.CompareExchange(ref target, value, seen) != seen) { }
    }
}

using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Scheduling;

public sealed class EventLoopTests
{
    private readonly ManualScheduler scheduler = new();
    private readonly List<string> done = [];
    private long deadlineMs = long.MaxValue;

    private EventLoop NewLoop(Action<long> run, Action<Exception>? failed = null) =>
        new("test", scheduler, new Purgatory(scheduler.Time), new LoopTimers(() => deadlineMs, run, failed ?? (failure => throw failure)));

    private void FireOnce(long nowMs)
    {
        done.Add("timer");
        deadlineMs = long.MaxValue;
    }

    [Fact]
    public void A_timer_fires_while_events_never_end()
    {
        EventLoop loop = NewLoop(FireOnce);
        deadlineMs = loop.NowMs + 100;
        int handled = 0;
        loop.Post(Busy);
        loop.Start();
        Assert.Equal(100, handled);

        void Busy()
        {
            if (done.Count > 0)
                return;
            handled++;
            scheduler.Advance(1);
            if (handled < 1000)
                loop.Post(Busy);
        }
    }

    [Fact]
    public void A_timer_that_stays_due_leaves_every_other_turn_to_events()
    {
        EventLoop loop = NewLoop(_ =>
        {
            done.Add("timer");
            if (done.Count > 10)
                deadlineMs = long.MaxValue;
        });
        deadlineMs = loop.NowMs;
        loop.Post(() => done.Add("a"));
        loop.Post(() => done.Add("b"));
        loop.Start();
        Assert.Equal(["timer", "a", "timer", "b", "timer"], done.Take(5));
    }

    [Fact]
    public void An_event_that_came_before_a_deadline_is_handled_before_the_timer()
    {
        EventLoop loop = NewLoop(FireOnce);
        deadlineMs = loop.NowMs + 10;
        loop.Post(() => done.Add("in time"));
        scheduler.Advance(20);
        loop.Post(() => done.Add("late"));
        loop.Start();
        Assert.Equal(["in time", "timer", "late"], done);
    }

    /// <summary>
    /// After a write that took long, other timers must not take the sessions of members with them whose heartbeats are waiting.
    /// </summary>
    [Fact]
    public void An_event_that_came_between_two_deadlines_can_renew_the_later_timer()
    {
        List<long> deadlines = [];
        EventLoop loop = NewLoop(dueMs =>
        {
            done.AddRange(deadlines.Where(due => due <= dueMs).Select(due => $"timer {due}"));
            deadlines.RemoveAll(due => due <= dueMs);
            deadlineMs = deadlines.Count > 0 ? deadlines.Min() : long.MaxValue;
        });
        long startMs = loop.NowMs;
        deadlines.AddRange([startMs + 10, startMs + 30]);
        deadlineMs = startMs + 10;
        scheduler.Advance(20);
        loop.Post(() =>
        {
            done.Add("heartbeat");
            deadlines[0] = startMs + 100;
            deadlineMs = startMs + 100;
        });
        scheduler.Advance(20);
        loop.Start();
        Assert.Equal([$"timer {startMs + 10}", "heartbeat"], done);
    }

    [Fact]
    public async Task A_busy_loop_does_not_keep_the_thread_of_the_request_that_woke_it()
    {
        const int events = 1_000;
        var threads = new ThreadPoolScheduler(TimeProvider.System, (_, failure) => throw failure);
        using var purgatory = new Purgatory(threads.Time);
        var loop = new EventLoop("test", threads, purgatory, new LoopTimers(() => deadlineMs, FireOnce, failure => throw failure));
        deadlineMs = loop.NowMs + 3_600_000;
        loop.Start();

        // Waits twice, as the first wait is compiled while the request already posts.
        for (int i = 0; i < 2; i++)
        {
            var idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            loop.Post(idle.SetResult);
            await idle.Task;
            Assert.True(SpinWait.SpinUntil(() => purgatory.Count == 1, 120_000), "the loop waits for its timer");
        }

        int handled = 0,
            handledInRequest = 0;
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        // A thread of its own, as the test's has a synchronization context, which network threads do not have.
        Thread? request = null;
        request = new Thread(() =>
        {
            using (ActionQueue.Open())
                loop.Post(Busy);
        });
        request.Start();
        request.Join();
        await all.Task;
        await loop.StopAsync();
        Assert.InRange(handledInRequest, 0, events / 2);

        void Busy()
        {
            if (Thread.CurrentThread == request)
                handledInRequest++;
            if (++handled == events)
                all.SetResult();
            else
                loop.Post(Busy);
        }
    }

    [Fact]
    public void An_exception_fails_the_request_that_it_comes_from_and_no_other()
    {
        EventLoop loop = NewLoop(FireOnce);
        loop.TryPost(() => throw new InvalidOperationException("broken"), failure => done.Add(failure.Message));
        loop.TryPost(() => done.Add("next"), failure => done.Add(failure.Message));
        loop.Start();
        Assert.Equal(["broken", "next"], done);
    }

    [Fact]
    public async Task A_broken_invariant_ends_the_loop()
    {
        EventLoop loop = NewLoop(FireOnce);
        loop.TryPost(() => Invariant.That(false), failure => done.Add(failure.Message));
        loop.Start();
        await Assert.ThrowsAsync<InvariantViolationException>(loop.StopAsync);
        Assert.Empty(done);
    }

    [Fact]
    public void A_timer_that_throws_is_reported_and_pauses()
    {
        EventLoop loop = NewLoop(_ => throw new InvalidOperationException("broken"), failure => done.Add(failure.Message));
        deadlineMs = loop.NowMs;
        for (int i = 0; i < 5; i++)
            loop.Post(() => done.Add("event"));
        loop.Start();
        Assert.Equal(["broken", "event", "event", "event", "event", "event"], done);
    }
}

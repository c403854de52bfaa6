using Moldau.Broker.Scheduling;

namespace Moldau.Broker.Tests.Scheduling;

public sealed class ActionQueueTests
{
    [Fact]
    public void Continuations_run_after_the_request_on_its_thread()
    {
        int wentOnAt = 0;
        var waiter = new Waiter();
        _ = WaitAsync();
        using (ActionQueue.Open())
        {
            Assert.True(waiter.TryEnd(true));
            Assert.True(waiter.IsDone);
            Assert.Equal(0, wentOnAt);
        }

        Assert.Equal(Environment.CurrentManagedThreadId, wentOnAt);

        async Task WaitAsync()
        {
            await waiter.WaitAsync().ConfigureAwait(false);
            wentOnAt = Environment.CurrentManagedThreadId;
        }
    }

    [Fact]
    public void Continuations_may_complete_others()
    {
        List<string> order = [];
        using (ActionQueue.Open())
        {
            ActionQueue.TryAdd(
                new Action(() =>
                {
                    Assert.True(ActionQueue.TryAdd(new Action(() => order.Add("second"))));
                    order.Add("first");
                })
            );
        }

        Assert.Equal(["first", "second"], order);
    }

    [Fact]
    public void Outside_of_a_request_actions_run_on_the_scheduler()
    {
        using (ActionQueue.Open()) { }

        Assert.False(ActionQueue.TryAdd(new Action(() => { })));
    }

    [Fact]
    public void Each_request_runs_a_limited_number_of_queued_actions()
    {
        for (int request = 0; request < 2; request++)
        {
            int ran = 0;
            using (ActionQueue.Open())
            {
                for (int i = 0; i < ActionQueue.ActionsPerRequest; i++)
                    Assert.True(ActionQueue.TryAdd(new Action(() => ran++)));
                Assert.False(ActionQueue.TryAdd(new Action(() => ran++)));
            }

            Assert.Equal(ActionQueue.ActionsPerRequest, ran);
        }
    }

    [Fact]
    public void Concurrent_requests_do_not_change_the_measured_count()
    {
        int ran = 0;
        using (ActionQueue.Open())
        {
            using (ActionQueue.Open())
                Assert.False(ActionQueue.TryAdd(new Action(() => ran++)));
            Assert.True(ActionQueue.TryAdd(new Action(() => ran++)));
            Assert.Equal(0, ran);
        }

        Assert.Equal(1, ran);
    }

    private sealed class Action(System.Action run) : IQueuedAction
    {
        public void Run() => run();
    }
}

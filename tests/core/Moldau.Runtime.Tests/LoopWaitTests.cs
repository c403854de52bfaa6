using Moldau.Protocol;

namespace Moldau.Runtime.Tests;

/// <summary>Tests on which thread code continues after a wait.</summary>
public sealed class LoopWaitTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    public LoopWaitTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "other systems have no loops");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_wait_that_another_thread_ends_returns_to_its_loop()
    {
        PollLoop loop = NewLoop();
        for (int i = 0; i < 1000; i++)
        {
            TaskCompletionSource done = NewSource();
            Task<PollLoop?> continued = await OnAsync(loop, () => LoopAfterAsync(done.Task.OnLoop()));
            await EndOffLoopsAsync(done);
            Assert.Same(loop, await continued.WaitAsync(Patience, Token));
        }
    }

    [Fact]
    public async Task A_loop_keeps_some_of_the_waits_that_it_ends_and_returns_the_others()
    {
        PollLoop home = NewLoop(),
            waker = NewLoop();
        TaskCompletionSource done = NewSource();
        Task<PollLoop?>[] waits = await OnAsync(home, () =>
            Enumerable.Range(0, 100).Select(_ => LoopAfterAsync(done.Task.OnLoop())).ToArray()
        );
        await OnAsync(waker, done.TrySetResult);

        PollLoop?[] loops = await Task.WhenAll(waits).WaitAsync(Patience, Token);
        Assert.Equal(TransportLimits.PostedForOthers, loops.Count(loop => loop == waker));
        Assert.Equal(100 - TransportLimits.PostedForOthers, loops.Count(loop => loop == home));
    }

    [Fact]
    public async Task Code_of_the_thread_pool_moves_to_a_loop_only_if_it_asks()
    {
        PollLoop loop = NewLoop();
        var done = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<PollLoop?>[] waits = await Task.Run(
            () => new[] { LoopAfterAsync(done.Task.OnLoop()), LoopAfterAsync(done.Task.StayOnLoop()) },
            Token
        );
        await OnAsync(loop, () => done.TrySetResult(1));

        Assert.Equal([loop, null], await Task.WhenAll(waits).WaitAsync(Patience, Token));
    }

    [Fact]
    public async Task What_waits_for_a_blocked_loop_continues_when_it_is_abandoned()
    {
        PollLoop loop = NewLoop();
        TaskCompletionSource early = NewSource(),
            late = NewSource(),
            caught = NewSource();
        var deferred = new Deferred();
        using var over = new ManualResetEventSlim();
        Task<PollLoop?>[] waits = await OnAsync(loop, () =>
            new[] { LoopAfterAsync(early.Task.OnLoop()), LoopAfterAsync(late.Task.OnLoop()) }
        );
        // A loop defers work only while it has more to do.
        Task<bool> blocked = await OnAsync(loop, () =>
        {
            Task<bool> blocking = OnAsync(loop, () => PollLoop.TryPutOff(deferred) && caught.TrySetResult() && over.Wait(Patience, Token));
            _ = OnAsync(loop, static () => true);
            return blocking;
        });
        await caught.Task;
        await EndOffLoopsAsync(early);

        loop.Abandon();
        await EndOffLoopsAsync(late);
        Assert.Equal([null, null], await Task.WhenAll(waits).WaitAsync(Patience, Token));
        await deferred.Done.Task.WaitAsync(Patience, Token);
        over.Set();
        Assert.True(await blocked);
    }

    [Fact]
    public async Task A_connection_of_the_data_path_is_served_by_a_loop_that_code_which_posts_itself_does_not_starve()
    {
        var loops = PollLoopPool.Threads(1);
        ITransport transport = new SocketTransport { Loops = loops };
        using IListener listener = transport.Listen("127.0.0.1", 0);
        await using IConnection client = await transport.OnLoops.ConnectAsync("127.0.0.1", listener.Local.Port, Token),
            server = (await listener.AcceptAsync(Token))!;
        PollLoop loop = loops.Next();
        Task<PollLoop?> received = await OnAsync(loop, () => LoopAfterAsync(client.ReceiveAsync(new byte[1], Token).AsTask()));
        Repeat(null);

        await server.SendAsync([new WireSegment(new byte[1])], Token);
        Assert.Same(loop, await received.WaitAsync(Patience, Token));

        void Repeat(object? state)
        {
            if (!received.IsCompleted)
                loop.Post(new PostedWork(Repeat, null));
        }
    }

    [Fact]
    public async Task A_connection_of_the_data_path_reports_a_refusal_and_a_cancellation()
    {
        ITransport transport = new SocketTransport();
        int port;
        using (IListener listener = transport.Listen("127.0.0.1", 0))
        {
            port = listener.Local.Port;
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                transport.OnLoops.ConnectAsync("127.0.0.1", port, new CancellationToken(canceled: true)).AsTask()
            );
        }

        IOException refusal = await Assert.ThrowsAsync<IOException>(() =>
            transport.OnLoops.ConnectAsync("127.0.0.1", port, Token).AsTask()
        );
        Assert.Contains($"cannot connect to 127.0.0.1:{port}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_rounds_of_a_device_stay_on_one_thread_and_report_their_failures()
    {
        IScheduler scheduler = new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { });
        HashSet<Thread> threads = [];
        Task rounds = await OnAsync(NewLoop(), () => scheduler.StartOn("disk", "rounds", async () =>
            {
                for (int i = 0; i < 100; i++)
                {
                    await scheduler.RunInPlaceOn("disk", () => threads.Add(Thread.CurrentThread));
                    threads.Add(Thread.CurrentThread);
                }

                await scheduler.RunInPlaceOn("disk", static () => throw new IOException("device"));
            }));

        await Assert.ThrowsAsync<IOException>(() => rounds.WaitAsync(Patience, Token));
        Assert.Equal("moldau-blocking", Assert.Single(threads).Name);
    }

    private static PollLoop NewLoop() => new("test", ring: null);

    private static TaskCompletionSource NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    // A test may begin on the loop on which the previous one has ended.
    private static Task EndOffLoopsAsync(TaskCompletionSource wait) =>
        Task.Run(() =>
        {
            using (LoopQueue.Gather())
                wait.SetResult();
        });

    private static async Task<PollLoop?> LoopAfterAsync(Task wait)
    {
        await wait;
        return PollLoop.Current;
    }

    private static Task<T> OnAsync<T>(PollLoop loop, Func<T> code)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(new PostedWork(_ => result.SetResult(code()), null));
        return result.Task;
    }

    private sealed class Deferred : IPutOff
    {
        public TaskCompletionSource Done { get; } = NewSource();

        public void Run() => Done.SetResult();
    }
}

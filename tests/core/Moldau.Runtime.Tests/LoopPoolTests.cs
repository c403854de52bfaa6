namespace Moldau.Runtime.Tests;

public sealed class LoopPoolTests
{
    private static readonly Lazy<PollLoop[]> Loops = new(static () => PollLoopPool.Threads(2).Create());

    [Fact]
    public async Task A_loop_keeps_what_it_returns_for_itself()
    {
        var pool = new LoopPool<string>(perLoop: 4, shared: 4);

        Assert.True(await OnLoopAsync(0, () => pool.TryReturn("own")));

        Assert.Null(pool.Take());
        Assert.Null(await OnLoopAsync(1, pool.Take));
        Assert.Equal("own", await OnLoopAsync(0, pool.Take));
    }

    [Fact]
    public async Task What_one_loop_has_too_much_reaches_another_and_the_rest_is_refused()
    {
        var pool = new LoopPool<object>(perLoop: 4, shared: 6);

        int kept = await OnLoopAsync(0, () => Enumerable.Range(0, 100).Count(_ => pool.TryReturn(new object())));
        int taken = await OnLoopAsync(1, () => Enumerable.Range(0, 100).Select(_ => pool.Take()).OfType<object>().Distinct().Count());

        Assert.Equal((10, 6), (kept, taken));
    }

    [Fact]
    public async Task The_buffers_of_a_loop_are_counted_and_trimmed()
    {
        var pool = new BufferPool();
        PooledBuffer first = await OnLoopAsync(0, Use);

        Assert.NotSame(first, await OnLoopAsync(1, Use));
        Assert.Same(first, await OnLoopAsync(0, Use));
        Assert.Equal(2 * first.Capacity, pool.IdleBytes);
        pool.Trim();
        pool.Trim();
        Assert.Equal(0, pool.IdleBytes);

        PooledBuffer Use()
        {
            using PooledBuffer buffer = pool.Rent(100);
            return buffer;
        }
    }

    private static Task<T> OnLoopAsync<T>(int number, Func<T> work)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.ProcessorCount > 1, "needs Linux and two processors");
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Loops.Value[number].Post(new PostedWork(_ => done.SetResult(work()), null));
        return done.Task;
    }
}

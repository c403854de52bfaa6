using System.Runtime.CompilerServices;

namespace Moldau.Runtime.Tests;

public sealed class LoopTaskBuilderTests
{
    private readonly Turnstile turnstile = new();
    private readonly AsyncLocal<int> ambient = new();

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Results_and_failures_reach_the_caller(int waits)
    {
        Task<int> good = DivideAsync(6, 2, waits).AsTask(),
            bad = DivideAsync(6, 0, waits).AsTask();
        Assert.Equal(waits == 0, good.IsCompleted);

        turnstile.Open();

        Assert.Equal(3, await good);
        await Assert.ThrowsAsync<DivideByZeroException>(() => bad);
    }

    [Fact]
    public async Task The_execution_context_flows_through_a_wait_and_not_back_to_the_caller()
    {
        Task call = KeepAmbientAsync().AsTask();
        turnstile.Open();

        await call;
        Assert.Equal(0, ambient.Value);
    }

    [Fact]
    public async Task Many_calls_that_wait_together_reuse_their_states()
    {
        var calls = new ValueTask<int>[100];
        long least = long.MaxValue,
            wrong = 0;
        for (int round = 0; round < 10; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
#pragma warning disable CA2012 // Each is awaited once, below.
            for (int i = 0; i < calls.Length; i++)
                calls[i] = DivideAsync(round + i, 1, waits: 1);
#pragma warning restore CA2012
            turnstile.Open();
            for (int i = 0; i < calls.Length; i++)
                wrong += await calls[i] == round + i ? 0 : 1;
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.Equal(0, wrong);
#if !DEBUG // There the compiler allocates the state.
        Assert.Equal(0, least);
#endif
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder<>))]
    private async ValueTask<int> DivideAsync(int dividend, int divisor, int waits)
    {
        for (int i = 0; i < waits; i++)
            await turnstile;
        return dividend / divisor;
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    private async ValueTask KeepAmbientAsync()
    {
        ambient.Value = 7;
        await turnstile;
        Assert.Equal(7, ambient.Value);
    }

    private sealed class Turnstile : INotifyCompletion
    {
        private readonly Queue<Action> waiting = new();
        private bool isOpen;

        public bool IsCompleted { get; }

        public Turnstile GetAwaiter() => this;

        public void OnCompleted(Action continuation) => waiting.Enqueue(continuation);

        public void GetResult() => Assert.True(isOpen);

        public void Open()
        {
            isOpen = true;
            while (waiting.TryDequeue(out Action? next))
                next();
            isOpen = false;
        }
    }
}

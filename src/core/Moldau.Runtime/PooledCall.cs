using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;

namespace Moldau.Runtime;

/// <summary>Represents the outcome of a call of an async method that has waited or failed. See <see cref="LoopTaskBuilder{TResult}"/>.</summary>
internal class PooledCall<TResult> : IValueTaskSource<TResult>, IValueTaskSource
{
    private ManualResetValueTaskSourceCore<TResult> source;

    public short Version => source.Version;

    public void SetResult(TResult result) => source.SetResult(result);

    public void SetException(Exception failure) => source.SetException(failure);

    public ValueTaskSourceStatus GetStatus(short token) => source.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        source.OnCompleted(continuation, state, token, flags);

    // A call that has failed is left to the garbage collector.
    public TResult GetResult(short token)
    {
        TResult result = source.GetResult(token);
        source.Reset();
        Recycle();
        return result;
    }

    void IValueTaskSource.GetResult(short token) => GetResult(token);

    protected virtual void Recycle() { }
}

/// <summary>Holds the state of an async method while it waits, and returns to its pool when the result has been read.</summary>
internal sealed class PooledCall<TResult, TMachine> : PooledCall<TResult>
    where TMachine : IAsyncStateMachine
{
    private static readonly LoopPool<PooledCall<TResult, TMachine>> Idle = new(TransportLimits.IdleWaits, TransportLimits.IdleWaits);

    // Most calls follow the end of the previous one on the same thread, and then need no lock.
    [ThreadStatic]
    private static PooledCall<TResult, TMachine>? latest;

    private readonly Action resume;
    private TMachine? machine;
    private ExecutionContext? context;

    private PooledCall() => resume = Resume;

    /// <summary>Moves a method from the stack to a call at its first wait, and returns what continues the method.</summary>
    /// <param name="machine">The state of the method.</param>
    /// <param name="call">The field of its builder, which is part of that state and so has to be set before the state is copied.</param>
    public static Action Suspend(ref TMachine machine, ref PooledCall<TResult>? call)
    {
        if (call is not PooledCall<TResult, TMachine> own)
        {
            call = own = latest ?? Idle.Take() ?? new();
            latest = null;
            own.machine = machine;
        }

        own.context = ExecutionContext.Capture();
        return own.resume;
    }

    protected override void Recycle()
    {
        (machine, context) = (default, null);
        if (latest is null)
            latest = this;
        else
            Idle.TryReturn(this);
    }

    private void Resume()
    {
        if (context is null)
            machine!.MoveNext();
        else
            ExecutionContext.Run(context, static call => ((PooledCall<TResult, TMachine>)call!).machine!.MoveNext(), this);
    }
}

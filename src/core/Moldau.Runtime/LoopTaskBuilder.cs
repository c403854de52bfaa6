using System.Runtime.CompilerServices;

namespace Moldau.Runtime;

#pragma warning disable CA1822 // The compiler calls the members of a builder on an instance.

/// <summary>
/// Builds the async methods of the request path, whose state is reused from a <see cref="LoopPool{T}"/>. The runtime's
/// <see cref="PoolingAsyncValueTaskMethodBuilder{TResult}"/> keeps one state for each thread and one for each processor, while hundreds of
/// requests wait for the same flush. As there, a task may be awaited only once.
/// </summary>
internal struct LoopTaskBuilder<TResult>
{
    private PooledCall<TResult>? call;
    private TResult result;

    public readonly ValueTask<TResult> Task => call is null ? new(result) : new(call, call.Version);

    public readonly ValueTask TaskWithoutResult => call is null ? default : new(call, call.Version);

    public static LoopTaskBuilder<TResult> Create() => default;

    // The runtime's builder restores the contexts of the thread afterwards, and keeps no state for that.
    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => default(AsyncValueTaskMethodBuilder).Start(ref machine);

    public readonly void SetStateMachine(IAsyncStateMachine machine) => ArgumentNullException.ThrowIfNull(machine);

    public void SetResult(TResult value)
    {
        if (call is null)
            result = value;
        else
            call.SetResult(value);
    }

    public void SetException(Exception failure) => (call ??= new PooledCall<TResult>()).SetException(failure);

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.OnCompleted(PooledCall<TResult, TMachine>.Suspend(ref machine, ref call));

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.UnsafeOnCompleted(PooledCall<TResult, TMachine>.Suspend(ref machine, ref call));
}

/// <summary>The <see cref="LoopTaskBuilder{TResult}"/> of methods without a result.</summary>
internal struct LoopTaskBuilder
{
    private LoopTaskBuilder<bool> inner;

    public readonly ValueTask Task => inner.TaskWithoutResult;

    public static LoopTaskBuilder Create() => default;

    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => inner.Start(ref machine);

    public readonly void SetStateMachine(IAsyncStateMachine machine) => inner.SetStateMachine(machine);

    public void SetResult() => inner.SetResult(true);

    public void SetException(Exception failure) => inner.SetException(failure);

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => inner.AwaitOnCompleted(ref awaiter, ref machine);

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => inner.AwaitUnsafeOnCompleted(ref awaiter, ref machine);
}

using System.Threading.Tasks.Sources;

namespace Moldau.Runtime;

/// <summary>
/// Readiness of one direction of a socket, awaitable without allocation. The owner of that direction calls <see cref="Clear"/> and waits.
/// The <see cref="PollLoop"/> calls <see cref="Set"/>, and the waiting code continues on the stack of the loop.
/// </summary>
internal sealed class Readiness : IValueTaskSource
{
    private const int Unknown = 0,
        Ready = 1,
        Awaited = 2;

    private ManualResetValueTaskSourceCore<bool> source;
    private int state;
    private volatile bool isClosed;

    /// <summary>Resets the state. Call it before an attempt to receive or send, so that an event after the attempt is not missed.</summary>
    public void Clear() => Interlocked.Exchange(ref state, Unknown);

    /// <summary>Marks the socket as readable or writable. Waiting code continues on the caller's stack.</summary>
    public void Set()
    {
        if (Volatile.Read(ref state) != Ready && Interlocked.Exchange(ref state, Ready) == Awaited)
            source.SetResult(true);
    }

    /// <summary>Marks the socket as closed. Waiting code fails.</summary>
    public void Close()
    {
        isClosed = true;
        Release();
    }

    /// <summary>Completes when the socket may be ready. The attempt that follows can still find it not ready.</summary>
    public ValueTask WaitAsync(CancellationToken cancellation) => cancellation.CanBeCanceled ? WaitOrCancelAsync(cancellation) : Wait();

    void IValueTaskSource.GetResult(short token)
    {
        source.GetResult(token);
        ThrowIfClosed();
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        source.OnCompleted(continuation, state, token, flags);

    private ValueTask Wait()
    {
        ThrowIfClosed();
        if (Volatile.Read(ref state) == Ready)
            return default;
        source.Reset();
        source.RunContinuationsAsynchronously = false;
        return Interlocked.CompareExchange(ref state, Awaited, Unknown) == Unknown ? new ValueTask(this, source.Version) : default;
    }

    private async ValueTask WaitOrCancelAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        await using (cancellation.UnsafeRegister(static waited => ((Readiness)waited!).Release(), this))
            await Wait();
        cancellation.ThrowIfCancellationRequested();
    }

    // The caller's thread has other work, so waiting code continues on the thread pool.
    private void Release()
    {
        if (Interlocked.Exchange(ref state, Ready) != Awaited)
            return;
        source.RunContinuationsAsynchronously = true;
        source.SetResult(true);
    }

    private void ThrowIfClosed()
    {
        if (isClosed)
            throw new IOException("connection lost: it was closed here");
    }
}

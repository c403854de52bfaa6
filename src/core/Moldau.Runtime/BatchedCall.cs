using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Moldau.Runtime;

/// <summary>
/// A receive or send that is submitted together with those of other connections. Each connection reuses one instance for each direction, so
/// that nothing is allocated.
/// </summary>
/// <param name="socket">The socket of the connection.</param>
/// <param name="done">Called with <see cref="Result"/> on the thread of the loop. Completes the wait.</param>
internal sealed class BatchedCall(SafeSocketHandle socket, Action<int> done) : IValueTaskSource<int>, IValueTaskSource
{
    private ManualResetValueTaskSourceCore<int> source;
    private bool isHeld;

    public SafeSocketHandle Socket => socket;

    /// <summary>Gets the address of the pinned buffer.</summary>
    public nint Address { get; private set; }

    public int Length { get; private set; }

    /// <summary>
    /// Gets the number of bytes received or sent, or a negative number after a failure. The caller then repeats the operation with an
    /// ordinary call, which reports the reason.
    /// </summary>
    public int Result { get; private set; }

    /// <param name="pinned">The bytes to send, or the buffer to receive into.</param>
    public unsafe void Prepare(Span<byte> pinned)
    {
        fixed (byte* first = pinned)
            Address = (nint)first;
        Length = pinned.Length;
        source.Reset();
    }

    /// <summary>Keeps the socket open, so that its descriptor is not reused meanwhile. Returns false if it is closed.</summary>
    public bool TryHold()
    {
        Result = -1;
        isHeld = false;
        try
        {
            socket.DangerousAddRef(ref isHeld);
        }
        catch (ObjectDisposedException)
        {
            // The ordinary call that follows reports it.
        }

        return isHeld;
    }

    public void Release(int result)
    {
        Result = result;
        isHeld = false;
        socket.DangerousRelease();
    }

    /// <summary>Ends a call that the system did not perform.</summary>
    public void Abandon()
    {
        if (isHeld)
            Release(-1);
    }

    public void Done() => done(Result);

    public void Complete(int count) => source.SetResult(count);

    public void Fail(Exception cause) => source.SetException(cause);

    public ValueTask<int> CountAsync() => new(this, source.Version);

    public ValueTask WaitAsync() => new(this, source.Version);

    int IValueTaskSource<int>.GetResult(short token) => source.GetResult(token);

    void IValueTaskSource.GetResult(short token) => source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => source.GetStatus(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => source.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        source.OnCompleted(continuation, state, token, flags);
}

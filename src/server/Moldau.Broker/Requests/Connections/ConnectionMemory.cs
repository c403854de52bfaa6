namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// One connection's part of <see cref="RequestMemory"/>: the size of the request that is being received or whose frame is in use. One at a
/// time: the next request begins when this one has left its frame. Used by the read loop, and by the handler that allows the next request.
/// </summary>
internal sealed class ConnectionMemory(RequestMemory memory)
{
    private int taken;
    private volatile bool isWaiting;

    /// <summary>Gets whether the connection waits for other requests to return memory.</summary>
    public bool IsWaiting => isWaiting;

    public bool IsTaken => taken > 0;

    /// <summary>
    /// Takes the size of the next request, before the rest of it is received. Nothing if the size has not arrived, or is taken.
    /// </summary>
    public async ValueTask TakeAsync(FrameReader frames, int maxFrameBytes, CancellationToken closed)
    {
        if (taken > 0 || !frames.TryPeekSize(maxFrameBytes, out int bytes))
            return;
        isWaiting = true;
        await memory.TakeAsync(bytes, closed);
        taken = bytes;
        isWaiting = false;
    }

    public void Return()
    {
        if (taken == 0)
            return;
        memory.Return(taken);
        taken = 0;
    }
}

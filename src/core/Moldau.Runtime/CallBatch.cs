namespace Moldau.Runtime;

/// <summary>Collects the receives, or the sends, of the connections of one thread and submits them with one system call.</summary>
/// <param name="ring">Null if the system has no io_uring. Then nothing is collected, and each connection uses ordinary calls.</param>
/// <param name="operation">The operation of all calls.</param>
internal sealed class CallBatch(CallRing? ring, SocketOperation operation)
{
    private readonly BatchedCall[] calls = new BatchedCall[TransportLimits.EventsPerWait];
    private int count;
    private bool isOpen;
    private int left;

    /// <summary>Gets the number of connections that still have to continue. Any thread.</summary>
    public int Left => Volatile.Read(ref left);

    /// <summary>Starts to collect calls, unless <see cref="Run"/> is still completing the previous ones.</summary>
    public void Open() => isOpen |= ring is { IsUsable: true } && count == 0;

    /// <summary>Adds a call to the next <see cref="Run"/>. Returns its index, or -1 if no calls are collected at present.</summary>
    public int TryAdd(BatchedCall call)
    {
        if (!isOpen || count == calls.Length)
            return -1;
        calls[count] = call;
        left = count + 1;
        return count++;
    }

    /// <summary>Submits the collected calls, then completes them in order. The waiting connections continue on this stack.</summary>
    public void Run()
    {
        if (!isOpen)
            return;
        isOpen = false;
        Span<BatchedCall> collected = calls.AsSpan(0, count);
        if (count > 0)
            ring!.Do(operation, collected);
        foreach (BatchedCall call in collected)
        {
            left--;
            call.Done();
        }

        collected.Clear();
        count = 0;
    }
}

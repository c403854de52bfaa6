using System.Runtime.CompilerServices;
using Moldau.Runtime;

namespace Moldau.Broker.Scheduling;

/// <summary>
/// Holds requests that wait for an event or a deadline, like Kafka's purgatory. Each socket thread has its own deadlines; before its
/// deadline a request is woken by the partitions that it watches (<see cref="Watchers"/>). Thread-safe.
/// </summary>
internal sealed class Purgatory(TimeProvider time) : IDisposable
{
    private readonly PerLoop<DeadlineHeap> heaps = new(new DeadlineHeap(time), () => new DeadlineHeap(time));

    /// <summary>Gets the number of waiting requests.</summary>
    public int Count => heaps.All.Sum(static heap => heap.Count);

    /// <summary>Gets the time of the deadlines' clock in milliseconds.</summary>
    public long NowMs => time.MonotonicMs;

    /// <summary>Returns the number of waiting requests of a kind.</summary>
    public int CountOf(DelayedOperation operation) => heaps.All.Sum(heap => heap.CountOf(operation));

    public long DeadlineAfter(TimeSpan delay) =>
        delay == Timeout.InfiniteTimeSpan ? long.MaxValue : time.GetTimestamp() + (long)(delay.TotalSeconds * time.TimestampFrequency);

    /// <summary>
    /// Waits until the waiter is woken (true) or its deadline has passed (false). The caller must add it to the watchers of its partitions
    /// first, and then check once more whether it has to wait:
    /// otherwise it could miss the wake-up.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    [AsyncMethodBuilder(typeof(LoopTaskBuilder<>))]
    public async ValueTask<bool> WaitAsync(Waiter waiter, long deadline, CancellationToken cancellation)
    {
        if (waiter.IsDone)
            return await waiter.WaitAsync();
        DeadlineHeap heap = heaps.Current;
        heap.Add(waiter, deadline);
        using (cancellation.UnsafeRegister(static state => ((Waiter)state!).TryEnd(false), waiter))
        {
            bool woken = await waiter.WaitAsync();
            heap.Remove(waiter);
            cancellation.ThrowIfCancellationRequested();
            return woken;
        }
    }

    public void Dispose()
    {
        foreach (DeadlineHeap heap in heaps.All)
            heap.Dispose();
    }
}

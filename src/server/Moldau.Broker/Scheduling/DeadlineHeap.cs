using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Scheduling;

/// <summary>Ends waits at their deadlines, with one heap and one timer for all of them. Thread-safe.</summary>
internal sealed class DeadlineHeap : IDisposable
{
    private readonly TimeProvider time;
    private readonly Lock gate = new();
    private readonly ITimer timer;
    private Waiter?[] heap = new Waiter?[16];
    private readonly int[] countByOperation = new int[Enum.GetValues<DelayedOperation>().Length];
    private int count;
    private long armedFor = long.MaxValue;

    public DeadlineHeap(TimeProvider time)
    {
        this.time = time;
        timer = time.CreateTimer(static self => ((DeadlineHeap)self!).Expire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Gets the number of waiting requests.</summary>
    public int Count
    {
        get
        {
            lock (gate)
                return count;
        }
    }

    /// <summary>Returns the number of waiting requests of a kind.</summary>
    public int CountOf(DelayedOperation operation)
    {
        lock (gate)
            return countByOperation[(int)operation];
    }

    public void Dispose() => timer.Dispose();

    public void Add(Waiter waiter, long deadline)
    {
        lock (gate)
        {
            waiter.Deadline = deadline;
            if (count == heap.Length)
                Array.Resize(ref heap, count * 2);
            countByOperation[(int)waiter.Operation]++;
            SiftUp(count++, waiter);
            Arm();
        }
    }

    public void Remove(Waiter waiter)
    {
        lock (gate)
        {
            if (waiter.HeapIndex >= 0)
                RemoveAt(waiter.HeapIndex);
        }
    }

    private void Expire()
    {
        using (LoopQueue.Gather())
            lock (gate)
            {
                armedFor = long.MaxValue;
                long now = time.GetTimestamp();
                while (count > 0 && heap[0]!.Deadline <= now)
                {
                    Waiter first = heap[0]!;
                    RemoveAt(0);
                    first.TryEnd(false);
                }

                Arm();
            }
    }

    // The timer may fire too early if its request has ended before the deadline. That costs less than to set it again for each such
    // request.
    private void Arm()
    {
        if (count == 0 || heap[0]!.Deadline >= armedFor)
            return;
        armedFor = heap[0]!.Deadline;
        TimeSpan wait = TimeSpan.FromSeconds((double)(armedFor - time.GetTimestamp()) / time.TimestampFrequency);
        // Rounded up: a timer that fires before the deadline would be set again and again within the last millisecond. A timer is limited
        // to 49 days; if it fires early, it is set again.
        timer.Change(
            TimeSpan.FromMilliseconds(Math.Clamp(Math.Ceiling(wait.TotalMilliseconds), 1, int.MaxValue)),
            Timeout.InfiniteTimeSpan
        );
    }

    private void RemoveAt(int index)
    {
        Waiter removed = heap[index]!;
        Waiter last = heap[--count]!;
        heap[count] = null;
        removed.HeapIndex = -1;
        countByOperation[(int)removed.Operation]--;
        if (removed == last)
            return;
        if (index > 0 && last.Deadline < heap[(index - 1) / 2]!.Deadline)
            SiftUp(index, last);
        else
            SiftDown(index, last);
    }

    private void SiftUp(int index, Waiter waiter)
    {
        while (index > 0 && heap[(index - 1) / 2]!.Deadline > waiter.Deadline)
        {
            Place(index, heap[(index - 1) / 2]!);
            index = (index - 1) / 2;
        }

        Place(index, waiter);
    }

    private void SiftDown(int index, Waiter waiter)
    {
        while (2 * index + 1 < count)
        {
            int child = 2 * index + 1;
            if (child + 1 < count && heap[child + 1]!.Deadline < heap[child]!.Deadline)
                child++;
            if (heap[child]!.Deadline >= waiter.Deadline)
                break;
            Place(index, heap[child]!);
            index = child;
        }

        Place(index, waiter);
    }

    private void Place(int index, Waiter waiter)
    {
        heap[index] = waiter;
        waiter.HeapIndex = index;
        Invariant.That(index < count);
    }
}

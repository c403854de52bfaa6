using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>
/// Wakes a loop when there is work, or after a timeout. Signals that arrive before the next wait count as one. Any thread may signal; one
/// loop waits.
/// </summary>
/// <remarks>
/// One timer serves all waits. A delay that is cancelled whenever the loop is woken earlier would throw an exception each time.
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="isOnLoops">Whether the loop never blocks, and so continues on socket threads (<see cref="LoopWaits.OnLoop(Task)"/>).</param>
internal sealed class Signal(TimeProvider time, bool isOnLoops = false) : IDisposable
{
    private static readonly TimeSpan LongestTimer = TimeSpan.FromMilliseconds(int.MaxValue);

    private readonly Lock gate = new();
    private TaskCompletionSource? waiter;
    private ITimer? timer;
    private bool isTimerSet;
    private bool isSet;

    /// <summary>Wakes the loop, or lets its next wait end at once.</summary>
    public void Set()
    {
        TaskCompletionSource? woken;
        lock (gate)
        {
            isSet = true;
            (woken, waiter) = (waiter, null);
        }

        woken?.TrySetResult();
    }

    /// <summary>Waits for the next signal.</summary>
    public Task<bool> WaitAsync() => WaitAsync(Timeout.InfiniteTimeSpan);

    /// <summary>Waits for the next signal until a deadline on the monotonic clock.</summary>
    /// <param name="deadlineMs">The deadline; <see cref="long.MaxValue"/> for none.</param>
    /// <param name="nowMs">The current time.</param>
    public Task<bool> WaitUntilAsync(long deadlineMs, long nowMs) =>
        WaitAsync(
            deadlineMs == long.MaxValue
                ? Timeout.InfiniteTimeSpan
                : TimeSpan.FromMilliseconds(Math.Clamp(deadlineMs - nowMs, 0, int.MaxValue))
        );

    /// <summary>
    /// Waits for the next signal and returns true, or false after the timeout. A wait may end early without a signal: loops check the time
    /// themselves.
    /// </summary>
    public async Task<bool> WaitAsync(TimeSpan timeout)
    {
        Task woken;
        lock (gate)
        {
            Invariant.That(waiter is null);
            if (isSet || (timeout <= TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan))
                return Take();
            waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            woken = waiter.Task;
            SetTimer(timeout);
        }

        await (isOnLoops ? woken.OnLoop() : woken);
        lock (gate)
            return Take();
    }

    public void Dispose() => timer?.Dispose();

    private bool Take()
    {
        bool wasSet = isSet;
        isSet = false;
        return wasSet;
    }

    private void SetTimer(TimeSpan delay)
    {
        bool isNeeded = delay != Timeout.InfiniteTimeSpan;
        if (!isNeeded && !isTimerSet)
            return;
        isTimerSet = isNeeded;
        if (delay > LongestTimer)
            delay = LongestTimer;
        if (timer is null)
            timer = time.CreateTimer(static self => ((Signal)self!).Elapse(), this, delay, Timeout.InfiniteTimeSpan);
        else
            timer.Change(delay, Timeout.InfiniteTimeSpan);
    }

    // A timer that fires late, after its wait has ended, wakes the next wait early.
    private void Elapse()
    {
        TaskCompletionSource? woken;
        lock (gate)
            (woken, waiter) = (waiter, null);
        woken?.TrySetResult();
    }
}

using System.Runtime.CompilerServices;

namespace Moldau.Runtime;

/// <summary>
/// Lets code continue on a <see cref="PollLoop"/> after a wait, instead of on the thread pool (docs/design/requests.md#waits). Such code
/// must not block. Without loops, as on other systems and in simulations, these are ordinary waits.
/// </summary>
internal static class LoopWaits
{
    private static readonly LoopContext Homeless = new(null);

    /// <summary>
    /// Returns a task whose awaiter continues on the loop that completes <paramref name="task"/>, or else on the loop of the caller, or
    /// else on the thread pool.
    /// </summary>
    public static Task OnLoop(this Task task)
    {
        if (!MayMove(task))
            return task;
        using (new Capture())
            return RelayAsync(task);

        static async Task RelayAsync(Task task) => await task;
    }

    /// <inheritdoc cref="OnLoop(Task)"/>
    public static Task<T> OnLoop<T>(this Task<T> task)
    {
        if (!MayMove(task))
            return task;
        using (new Capture())
            return RelayAsync(task);

        static async Task<T> RelayAsync(Task<T> task) => await task;
    }

    /// <summary>As <see cref="OnLoop{T}"/>, but only for a caller that is on a loop: others may block after their wait.</summary>
    public static Task<T> StayOnLoop<T>(this Task<T> task) => PollLoop.Current is null ? task : task.OnLoop();

    /// <summary>Completes after the loop has served its connections, if the caller has had its thread for long; otherwise at once.</summary>
    public static NextRound ShareLoopAsync() => new(PollLoop.TurnTime > TransportLimits.LongestTurn ? PollLoop.Current : null);

    private static bool MayMove(Task task) => !task.IsCompleted && SynchronizationContext.Current is null;

    /// <summary>Represents the wait for the next round of a loop.</summary>
    /// <param name="loop">The loop; null for no wait.</param>
    public readonly struct NextRound(PollLoop? loop) : INotifyCompletion
    {
        public bool IsCompleted => loop is null;

        public NextRound GetAwaiter() => this;

        public void OnCompleted(Action continuation) => loop!.Post(new PostedWork(static next => ((Action)next!)(), continuation));

        public void GetResult() { }
    }

    // The context is current only while the wait begins. Code on a loop has none, so that its other waits end on the stack that ends them.
    private readonly ref struct Capture : IDisposable
    {
        public Capture() => SynchronizationContext.SetSynchronizationContext(PollLoop.Current?.Context ?? Homeless);

        public void Dispose() => SynchronizationContext.SetSynchronizationContext(null);
    }
}

/// <summary>Decides where code continues after a wait that began on a loop, or that a loop ends.</summary>
/// <param name="home">The loop on which the wait began; null for another thread.</param>
internal sealed class LoopContext(PollLoop? home) : SynchronizationContext
{
    /// <summary>Gets the context of the calling thread; null if it runs no loop.</summary>
    public static LoopContext? OfThread => PollLoop.Current?.Context;

    /// <summary>
    /// Runs code on the calling loop, which wakes no thread. If that has much to do, as after an append for which many consumers have
    /// waited, the code returns to its own loop.
    /// </summary>
    public override void Post(SendOrPostCallback d, object? state)
    {
        var work = new PostedWork(d, state);
        if ((PollLoop.Current is { HasRoomForOthers: true } caller ? caller : home ?? PollLoop.Current) is { } loop)
            loop.Post(work);
        else
            work.RunOnPool();
    }
}

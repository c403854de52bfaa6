using System.Threading.Tasks.Sources;
using Moldau.Runtime;

namespace Moldau.Broker.Scheduling;

/// <summary>An event that one loop of a connection awaits, without allocation. Set at most once after each <see cref="Reset"/>.</summary>
internal sealed class ConnectionSignal : IValueTaskSource, IQueuedAction
{
    private ManualResetValueTaskSourceCore<bool> source = new() { RunContinuationsAsynchronously = true };

    // Known only while the loop waits. A signal that nobody awaits is set at once, since it may be reset before posted work runs.
    private volatile LoopContext? home;
    private int isSet;

    public void Reset()
    {
        source.Reset();
        source.RunContinuationsAsynchronously = true;
        home = null;
        Volatile.Write(ref isSet, 0);
    }

    /// <summary>
    /// Lets the loop continue from the <see cref="ActionQueue"/>, on a socket thread or on the scheduler. Not on the caller's stack, where a
    /// chain of pipelined requests would recurse.
    /// </summary>
    public void Set()
    {
        if (Interlocked.Exchange(ref isSet, 1) == 0 && !ActionQueue.TryRun(this, home))
            source.SetResult(true);
    }

    /// <summary>Lets the loop continue on the caller's stack.</summary>
    public void SetInline()
    {
        source.RunContinuationsAsynchronously = false;
        source.SetResult(true);
    }

    void IQueuedAction.Run() => SetInline();

    public ValueTask WaitAsync() => new(this, source.Version);

    void IValueTaskSource.GetResult(short token) => source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        home = LoopContext.OfThread;
        source.OnCompleted(continuation, state, token, flags);
    }
}

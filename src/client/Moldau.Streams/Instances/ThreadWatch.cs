namespace Moldau.Streams.Instances;

/// <summary>Notices a thread that a delegate or a serializer blocks. The thread marks its work, and any other one reviews it.</summary>
internal sealed class ThreadWatch(InstanceContext context, int number)
{
    private const long Idle = long.MinValue;

    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(30);

    private long busySince = Idle;

    /// <summary>Runs work of the tasks, which calls the delegates of the application.</summary>
    public TResult Run<TState, TResult>(TState state, Func<TState, TResult> work)
    {
        Volatile.Write(ref busySince, context.Time.GetTimestamp());
        try
        {
            return work(state);
        }
        finally
        {
            Volatile.Write(ref busySince, Idle);
        }
    }

    /// <summary>Reports the thread if it is blocked. Returns whether it has been for so long that it has left the group.</summary>
    public bool Review()
    {
        TimeSpan busy = Volatile.Read(ref busySince) is not Idle and long since ? context.Time.GetElapsedTime(since) : TimeSpan.Zero;
        bool hasLeft = busy > context.Clients.Consumer.PollIntervalMax;
        string blocked = $"a delegate or a serializer has blocked thread {number} for {busy.TotalSeconds:0} s";
        if (hasLeft)
            context.Problems.Raise(this, $"{blocked}, and the group has taken its tasks (max.poll.interval.ms): restart the process");
        else if (busy > WarnAfter)
            context.Problems.Raise(this, $"{blocked}: use SelectAsync for work that waits");
        else
            context.Problems.Clear(this);
        return hasLeft;
    }
}

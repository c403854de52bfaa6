namespace Moldau.Streams.Tasks;

/// <summary>States that a partition has no record before a time from an offset on, except for disorder that its producers have caused.</summary>
internal readonly record struct Promise(long Offset, long TimeMs);

/// <summary>Keeps the promises for a partition until its reader has reached their offsets.</summary>
internal sealed class PromiseQueue
{
    // A reader that is further behind gets the later promises in one step.
    private const int WaitingMax = 1024;

    private readonly Queue<Promise> waiting = new();
    private long reachedMs = -1;

    public Promise Last { get; private set; } = new(0, -1);

    public void Add(Promise promise)
    {
        if (promise.TimeMs <= Last.TimeMs)
            return;
        Last = promise;
        if (waiting.Count < WaitingMax)
            waiting.Enqueue(promise);
    }

    /// <summary>Returns the time that is promised for the records from an offset on; -1 if there is none.</summary>
    public long TimeAt(long offset)
    {
        while (waiting.TryPeek(out Promise first) && first.Offset <= offset)
            reachedMs = waiting.Dequeue().TimeMs;
        return reachedMs = Last.Offset <= offset ? Last.TimeMs : reachedMs;
    }
}

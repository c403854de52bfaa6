using Moldau.Client.Waiting;

namespace Moldau.Client.Connections;

/// <summary>Detects that a request of a connection has timed out, with one timer for all requests.</summary>
internal sealed class RequestTimeouts : IDisposable
{
    private readonly Lock gate = new();
    private readonly TimeProvider time;
    private readonly RequestQueue requests;
    private readonly Action<string> overdue;
    private readonly ITimer timer;
    private long armed = long.MaxValue;

    /// <param name="time">The clock.</param>
    /// <param name="requests">The requests of the connection.</param>
    /// <param name="overdue">Called with a description of the first timeout.</param>
    public RequestTimeouts(TimeProvider time, RequestQueue requests, Action<string> overdue)
    {
        this.time = time;
        this.requests = requests;
        this.overdue = overdue;
        timer = time.CreateTimer(static self => ((RequestTimeouts)self!).Check(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Add(long deadline)
    {
        lock (gate)
        {
            if (deadline >= armed)
                return;
            Arm(deadline);
        }
    }

    public void Dispose() => timer.Dispose();

    private void Check()
    {
        lock (gate)
        {
            armed = long.MaxValue;
            if (requests.EarliestDeadline() is not { } earliest)
                return;
            if (earliest > time.GetTimestamp())
            {
                Arm(earliest);
                return;
            }
        }

        overdue("no response within the request timeout (request.timeout.ms)");
    }

    private void Arm(long deadline)
    {
        armed = deadline;
        // A throttled request can have three times the longest time limit, which is more than a timer takes. Check then arms it again.
        double seconds = Math.Clamp((deadline - time.GetTimestamp()) / (double)time.TimestampFrequency, 0, TimeLimit.Longest.TotalSeconds);
        // Timers truncate to whole milliseconds: the extra one keeps the timer from firing early.
        timer.Change(TimeSpan.FromSeconds(seconds) + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
    }
}

using Moldau.Protocol;

namespace Moldau.Client.Connections;

/// <summary>Holds the unsent and the unanswered requests of a connection in the order of their correlation ids. Thread-safe.</summary>
internal sealed class RequestQueue
{
    private readonly Lock gate = new();
    private readonly Queue<PendingRequest> unsent = new();
    private readonly Queue<PendingRequest> unanswered = new();
    private readonly HashSet<PendingRequest> sending = [];
    private readonly Stack<WireWriter> idle = new();
    private Exception? closed;
    private long lastQueuedAt;
    private int nextCorrelationId;

    // The ids after those of the last request that was taken, and of the last one that was answered.
    private int takenEnd,
        answeredEnd;

    /// <summary>Gets the last request without a response that was taken; null if there was none.</summary>
    public PendingRequest? LastPosted
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>Encodes a request and appends it to the queue.</summary>
    /// <param name="make">Creates the request for a correlation id and encodes it.</param>
    /// <exception cref="KafkaConnectionException">The connection is closed.</exception>
    public TRequest Add<TRequest>(Func<int, WireWriter, TRequest> make)
        where TRequest : PendingRequest
    {
        lock (gate)
        {
            if (closed is not null)
                throw new KafkaConnectionException(closed.Message, closed);
            WireWriter writer = idle.Count > 0 ? idle.Pop() : new WireWriter();
            TRequest request;
            try
            {
                request = make(nextCorrelationId, writer);
            }
            catch
            {
                writer.Dispose();
                throw;
            }

            nextCorrelationId = After(nextCorrelationId);
            request.Frame = writer;
            lastQueuedAt = request.QueuedAt;
            unsent.Enqueue(request);
            return request;
        }
    }

    /// <summary>
    /// Takes the requests to send next. They count as unanswered from this call on, because a response can arrive before the send call
    /// returns.
    /// </summary>
    public void TakeUnsent(List<PendingRequest> taken)
    {
        lock (gate)
        {
            while (taken.Count < Limits.RequestsPerSend && unsent.TryDequeue(out PendingRequest? request))
            {
                taken.Add(request);
                takenEnd = After(request.CorrelationId);
                if (request.HasResponse)
                {
                    unanswered.Enqueue(request);
                    continue;
                }

                sending.Add(request);
                LastPosted = request;
            }
        }
    }

    /// <summary>Recycles the writer of a request that has been sent.</summary>
    public void Sent(PendingRequest request)
    {
        WireWriter writer = request.Frame!;
        request.Frame = null;
        writer.Reset();
        lock (gate)
        {
            sending.Remove(request);
            if (closed is null && idle.Count < Limits.IdleWriters)
            {
                idle.Push(writer);
                return;
            }
        }

        writer.Dispose();
    }

    /// <summary>Returns the request to which the next response belongs; null if there is none.</summary>
    public PendingRequest? NextUnanswered(bool remove)
    {
        lock (gate)
        {
            if (!unanswered.TryPeek(out PendingRequest? next) || !remove)
                return next;
            answeredEnd = After(next.CorrelationId);
            return unanswered.Dequeue();
        }
    }

    /// <summary>Returns whether an id is that of a request without a response, which was sent between the last answered one and the next.</summary>
    public bool IsPosted(int correlationId)
    {
        lock (gate)
        {
            int end = unanswered.TryPeek(out PendingRequest? next) ? next.CorrelationId : takenEnd;
            return correlationId >= 0 && Distance(answeredEnd, correlationId) < Distance(answeredEnd, end);
        }
    }

    /// <summary>Returns the oldest incomplete request; null if there is none.</summary>
    public PendingRequest? Oldest()
    {
        lock (gate)
            return All.FirstOrDefault();
    }

    /// <summary>Returns the earliest deadline of all requests; null if there are none.</summary>
    public long? EarliestDeadline()
    {
        lock (gate)
        {
            long? earliest = null;
            foreach (PendingRequest request in All)
                earliest = Math.Min(earliest ?? long.MaxValue, request.Deadline);
            return earliest;
        }
    }

    /// <summary>Extends the deadlines of all requests by a number of ticks of the clock.</summary>
    public void Postpone(long ticks)
    {
        lock (gate)
        {
            foreach (PendingRequest request in All)
                request.Deadline += ticks;
        }
    }

    /// <summary>
    /// Returns the number of incomplete requests, and the time at which the oldest unanswered one was queued; null if there is none.
    /// </summary>
    public (int Count, long? OldestQueuedAt) Load()
    {
        lock (gate)
            return (unanswered.Count + unsent.Count, unanswered.TryPeek(out PendingRequest? oldest) ? oldest.QueuedAt : null);
    }

    /// <summary>Refuses further requests if there are no incomplete ones, and the last one was queued before a time.</summary>
    /// <param name="since">The time, as a timestamp of the clock.</param>
    /// <param name="reason">The exception for further requests.</param>
    /// <param name="queuedAt">The time at which the last request was queued.</param>
    /// <returns>Whether the queue is closed.</returns>
    public bool TryCloseIdle(long since, Exception reason, out long queuedAt)
    {
        lock (gate)
        {
            queuedAt = lastQueuedAt;
            if (lastQueuedAt > since || All.Any())
                return false;
            closed ??= reason;
            return true;
        }
    }

    // Ids begin at 0 again after the largest one.
    private static int After(int id) => id == int.MaxValue ? 0 : id + 1;

    private static int Distance(int from, int to) => (to - from) & int.MaxValue;

    private IEnumerable<PendingRequest> All => unanswered.Concat(sending).Concat(unsent);

    /// <summary>Closes the queue and returns its incomplete requests.</summary>
    public List<PendingRequest> Close(Exception reason)
    {
        lock (gate)
        {
            closed ??= reason;
            List<PendingRequest> left = [.. All];
            unanswered.Clear();
            sending.Clear();
            unsent.Clear();
            while (idle.TryPop(out WireWriter? writer))
                writer.Dispose();
            return left;
        }
    }
}

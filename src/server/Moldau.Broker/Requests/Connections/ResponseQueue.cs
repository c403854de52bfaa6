using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// The requests of one connection that are being handled or answered. Responses leave in the order of the requests, however these complete;
/// all that are ready leave in one send.
/// The read loop adds requests; they complete on any thread.
/// </summary>
internal sealed class ResponseQueue : IPutOff
{
    private readonly IConnection connection;
    private readonly ResponseWriters writers;
    private readonly IResponseOwner owner;
    private readonly ConnectionLeases leases;
    private readonly ResponseBatch batch;
    private readonly Lock gate = new();
    private readonly Queue<RequestContext> inOrder = new();
    private readonly ConnectionSignal work = new();
    private ConnectionSignal? room;
    private TaskCompletionSource? drained;
    private volatile int count;

    // Complete responses that may be large, and have not been sent; and those of them that are in the batch.
    private volatile int large;
    private int largeInBatch;
    private bool isSending,
        isClosed,
        hasFailed;

    public ResponseQueue(IConnection connection, ServerParts parts, IResponseOwner owner, ConnectionLeases leases)
    {
        this.connection = connection;
        this.owner = owner;
        this.leases = leases;
        writers = parts.Writers;
        batch = new ResponseBatch(parts.Metrics, owner);
        _ = SendLoopAsync();
    }

    /// <summary>Gets whether a request is being handled while no response waits for the client to read it.</summary>
    public bool IsHandling
    {
        get
        {
            lock (gate)
                return count > 0 && !isSending;
        }
    }

    /// <summary>Gets the number of complete responses that have not been sent.</summary>
    public int Waiting
    {
        get
        {
            lock (gate)
                return batch.Count + inOrder.Count(static context => context.IsDone);
        }
    }

    /// <summary>
    /// Gets whether another request may be added. As in Kafka, a client that does not read a large response gets no further ones made.
    /// </summary>
    public bool HasRoom => count < Limits.RequestsInFlight && large == 0;

    /// <summary>Adds a request, whose response is sent after those of earlier requests.</summary>
    public void Add(RequestContext context)
    {
        lock (gate)
        {
            inOrder.Enqueue(context);
            count++;
        }
    }

    /// <summary>
    /// Marks a response as ready. It is sent at once, or, if <paramref name="more"/> requests follow, when the read loop calls
    /// <see cref="Send"/>.
    /// </summary>
    public void Complete(RequestContext context, bool more = false)
    {
        lock (gate)
        {
            context.IsDone = true;
            if (context.Handler.HasLargeResponses)
                large++;
            if ((more && inOrder.Count < Limits.ResponsesPerSend) || !TryBegin())
                return;
        }

        Begin(mayWait: !more);
    }

    /// <summary>Sends the responses that are ready.</summary>
    /// <param name="mayWait">Whether the send may be deferred until the thread has looked at its other connections, so that the responses
    /// of several leave together.</param>
    public void Send(bool mayWait = false)
    {
        lock (gate)
        {
            if (!TryBegin())
                return;
        }

        Begin(mayWait);
    }

    void IPutOff.Run() => work.SetInline();

    /// <summary>Completes when another request may be added.</summary>
    public ValueTask WaitForRoomAsync()
    {
        Send();
        lock (gate)
        {
            if (isClosed || HasRoom)
                return ValueTask.CompletedTask;
            room ??= new ConnectionSignal();
            room.Reset();
            return room.WaitAsync();
        }
    }

    /// <summary>Completes when every request has been answered, or when a bug has ended the send loop.</summary>
    public Task WaitUntilDrainedAsync()
    {
        lock (gate)
        {
            if (count == 0 || hasFailed)
                return Task.CompletedTask;
            return (drained ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Drops all responses that have not been sent, also those that become ready later.</summary>
    public void Close()
    {
        lock (gate)
        {
            isClosed = true;
            room?.Set();
        }

        Send();
    }

    // Called with the lock. True if the caller has to send: the first response is ready and no send is in progress.
    private bool TryBegin()
    {
        if (isSending || !inOrder.TryPeek(out RequestContext? first) || !first.IsDone)
            return false;
        return isSending = true;
    }

    private void Begin(bool mayWait)
    {
        if (!mayWait || !connection.TryPutOff(this))
            work.SetInline();
    }

    // One loop for the life of the connection, so that a wait in it allocates nothing.
    private async Task SendLoopAsync()
    {
        try
        {
            while (true)
            {
                // ConfigureAwait: the loop continues on the stack of the caller that completes a response, not on the scheduler that
                // accepted the connection.
                await work.WaitAsync().ConfigureAwait(false);
                work.Reset();
                WireWriter writer = writers.Rent();
                while (TakeReady())
                {
                    batch.Encode(writer);
                    try
                    {
                        if (writer.Length > 0 && !Volatile.Read(ref isClosed))
                        {
                            ValueTask sending = connection.SendAsync(writer.Segments, CancellationToken.None);
                            using Transfer? transfer = sending.IsCompleted ? null : leases.TakeForResponses(writer, batch.Reserved);
                            await sending;
                        }
                    }
                    catch (IOException e)
                    {
                        owner.SendFailed(e);
                    }

                    batch.Release(writer);
                    if (batch.EndsConnection)
                        owner.EndAfterAnswers();
                }

                writers.Return(writer);
            }
        }
        catch (Exception e)
        {
            owner.SendFailed(e);
            // No response leaves after this. The read loop, which may wait for them, has to dispose the connection.
            lock (gate)
            {
                hasFailed = true;
                drained?.TrySetResult();
            }
        }
    }

    // Retires the last batch and fills the next one with ready responses from the head of the queue; false, and no longer sending, when
    // there are none.
    private bool TakeReady()
    {
        lock (gate)
        {
            Retire();
            while (!batch.IsFull && inOrder.TryPeek(out RequestContext? next) && next.IsDone)
            {
                largeInBatch += next.Handler.HasLargeResponses ? 1 : 0;
                batch.Add(inOrder.Dequeue());
            }

            isSending = batch.Count > 0;
            return isSending;
        }
    }

    private void Retire()
    {
        if (batch.Count == 0)
            return;
        count -= batch.Count;
        large -= largeInBatch;
        largeInBatch = 0;
        batch.Clear();
        if (HasRoom)
            room?.Set();
        if (count > 0)
            return;
        drained?.TrySetResult();
        drained = null;
    }
}

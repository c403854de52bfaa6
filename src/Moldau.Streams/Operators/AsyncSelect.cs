using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>An asynchronous delegate of the application.</summary>
/// <param name="Select">The delegate, which gets the value and the service.</param>
/// <param name="Service">The type of the service, if it takes one.</param>
/// <param name="Parallel">The most calls of one task at a time.</param>
internal sealed record AsyncDelegate<TValue, TResult>(
    Func<TValue, object?, CancellationToken, ValueTask<TResult>> Select,
    Type? Service,
    int Parallel
);

/// <summary>
/// Runs calls side by side, those of one key one after the other. Results leave in the order of the input, so that the speed of a service
/// makes no record late for a window.
/// </summary>
internal sealed class AsyncSelect<TKey, TValue, TResult>(
    Node node,
    Outlet<Message<TKey, TResult>> output,
    AsyncDelegate<TValue, TResult> work
)
{
    // Lets other calls go on behind a slow one. A commit waits for all records here, so it is not much more.
    private const int RecordsPerCall = 4;

    private readonly TaskContext task = node.Task;
    private readonly Queue<Call> inOrder = new();
    private readonly Queue<Call> ready = new();
    private readonly Dictionary<int, Call> lastOfLane = [];
    private int running;
    private int behindTheirKey;
    private bool isFull;

    private string Name => node.Name;

    private AsyncDelegate<TValue, TResult> Work => work;

    public void Receive(Message<TKey, TValue> message)
    {
        var call = new Call(this, message, task.Capture()) { IsDone = !message.Value.HasValue };
        inOrder.Enqueue(call);
        if (!call.IsDone)
            Schedule(call);
        Continue();
    }

    /// <summary>Returns a hash of a key. Keys with the same one only lose parallelism.</summary>
    private static int LaneOf(TKey key) =>
        key switch
        {
            byte[] bytes => BytesComparer.Hash(bytes),
            ReadOnlyMemory<byte> bytes => BytesComparer.Hash(bytes.Span),
            _ => EqualityComparer<TKey>.Default.GetHashCode(key!),
        };

    private void Schedule(Call call)
    {
        Call? before = null;
        if (call.Message.Key.HasValue)
        {
            call.Lane = LaneOf(call.Message.Key.Value);
            lastOfLane.TryGetValue(call.Lane.Value, out before);
            lastOfLane[call.Lane.Value] = call;
        }

        if (before is null)
        {
            ready.Enqueue(call);
            return;
        }

        before.Next = call;
        behindTheirKey++;
    }

    private void Finish(Call call)
    {
        running--;
        call.IsDone = true;
        if (call.Failure is ProcessingException fatal)
            throw fatal;
        if (call.Failure is not null)
        {
            // At once, so that the next call for the key does not start if the task has to stop.
            task.Resume(call.Origin);
            task.Fail(Name, call.Failure);
        }

        if (call.Next is not null)
        {
            behindTheirKey--;
            ready.Enqueue(call.Next);
        }
        else if (call.Lane is { } lane)
        {
            lastOfLane.Remove(lane);
        }

        Continue();
    }

    private void Continue()
    {
        for (; running < work.Parallel && ready.TryDequeue(out Call? next); running++)
            task.Start(next);
        Origin? current = task.Capture();
        while (inOrder.TryPeek(out Call? first) && first.IsDone)
        {
            inOrder.Dequeue();
            task.Resume(first.Origin);
            if (first.Failure is null)
                output.Send(new Message<TKey, TResult>(first.Message.Key, first.Result, first.Message.TimeMs));
        }

        task.Resume(current);
        bool wasFull = isFull;
        isFull = inOrder.Count / RecordsPerCall >= work.Parallel || behindTheirKey >= work.Parallel;
        task.FullOperators += (isFull ? 1 : 0) - (wasFull ? 1 : 0);
    }

    private sealed class Call(AsyncSelect<TKey, TValue, TResult> owner, Message<TKey, TValue> message, Origin? origin) : OperatorCall
    {
        public override string Operator => owner.Name;

        public Message<TKey, TValue> Message => message;

        public Origin? Origin => origin;

        public int? Lane { get; set; }

        /// <summary>Gets or sets the call for the same key that waits for this one.</summary>
        public Call? Next { get; set; }

        public bool IsDone { get; set; }

        public Maybe<TResult> Result { get; private set; }

        public Exception? Failure { get; private set; }

        public override async Task RunAsync(IServiceProvider? services, CancellationToken cancellation)
        {
            try
            {
                Result = new(await owner.Work.Select(message.Value.Value, FindService(services), cancellation));
            }
            catch (Exception e)
            {
                Failure = e;
            }
        }

        public override void Finish() => owner.Finish(this);

        /// <summary>A missing service is no fault of the record, so it is no dead letter.</summary>
        private object? FindService(IServiceProvider? services)
        {
            if (owner.Work.Service is not { } type)
                return null;
            try
            {
                return services?.GetService(type) ?? throw new InvalidOperationException($"there is no service {type}: register one");
            }
            catch (Exception e)
            {
                throw new ProcessingException(Operator, null, null, e);
            }
        }
    }
}

using Moldau.Client.Failures;
using Moldau.Runtime;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>How the calls of an operator are run.</summary>
/// <param name="service">The type of the service, if the delegate takes one.</param>
/// <param name="parallel">The most calls of one task at a time.</param>
internal sealed class CallSettings(Type? service, int parallel)
{
    public Type? Service => service;

    public int Parallel => parallel;

    public CallPolicy Policy { get; set; } = CallPolicy.Default;
}

/// <summary>An asynchronous delegate of the application, which gets the key, the value and the service.</summary>
internal delegate ValueTask<TResult> AsyncDelegate<TKey, TValue, TResult>(
    TKey key,
    TValue value,
    object? service,
    CancellationToken cancellation
);

/// <summary>
/// Runs calls side by side, those of one key one after the other. Results leave in the order of the input, and the clocks after the operator
/// wait for them, so that the speed of a service makes no record late.
/// </summary>
internal sealed class AsyncSelect<TKey, TValue, TResult>
{
    // Lets other calls go on behind a slow one. A commit waits for all records here, so it is not much more.
    private const int RecordsPerCall = 4;

    // How far paused calls look ahead for a record that succeeds.
    private const int ProbedRecordsMax = 1000;

    private readonly Node node;
    private readonly TaskContext task;
    private readonly Outlet<Message<TKey, TResult>> output;
    private readonly AsyncDelegate<TKey, TValue, TResult> select;
    private readonly CallSettings settings;
    private readonly FailurePolicy policy;
    private readonly CallPause pause;
    private readonly Queue<Call> inOrder = new();
    private readonly Queue<Call> ready = new();
    private readonly Queue<Call> postponed = new();
    private readonly Dictionary<int, Call> lastOfLane = [];
    private readonly OutageCheck outage;

    // Calls that have used up their retries, while no other one has shown that the service works. Each keeps its place among those that run.
    private readonly List<Call> suspects = [];
    private Call? probe;

    // The only call that runs while the suspects are examined. Its record keeps its place if it fails.
    private OperatorCall? trial;
    private int running;
    private int behindTheirKey;
    private bool isFull;

    public AsyncSelect(Node node, Outlet<Message<TKey, TResult>> output, AsyncDelegate<TKey, TValue, TResult> select, CallSettings settings)
    {
        (this.node, task, this.output, this.select, this.settings) = (node, node.Task, output, select, settings);
        policy = settings.Policy.Settings;
        pause = new CallPause(node.Name, policy);
        outage = pause.Outage;
        task.CallPauses.Add(pause);
        node.Hold(EarliestMs);
    }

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

    private long EarliestMs()
    {
        long earliestMs = long.MaxValue;
        foreach (Call call in inOrder)
            earliestMs = Math.Min(earliestMs, call.Message.TimeMs);
        return earliestMs;
    }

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
        if (call.Failure is ProcessingException fatal)
            throw fatal;
        (bool isFirstAttempt, bool isProbe, bool isTrial) = (++call.Attempts == 1, call == probe, call == trial);
        (probe, trial) = (isProbe ? null : probe, null);
        task.Resume(call.Origin);
        if (call.Failure is null)
        {
            pause.Succeed(isFirstAttempt, isProbe);
            JudgeSuspects(call);
            End(call);
        }
        else
        {
            Fail(call, pause.Fail(call.Failure, isFirstAttempt, isProbe), isTrial);
        }

        Continue();
    }

    private void Fail(Call call, FailureKind kind, bool isTrial)
    {
        if (call.Attempts == 1)
            call.FirstFailure = outage.Fail(call.Attempt, kind);
        if (!isTrial && !TryRepeat(call, kind))
        {
            if (kind == FailureKind.Retriable && task.Tolerates(call.Failure!) && !outage.HasSucceededAfter(call.FirstFailure))
                suspects.Add(call);
            else
                End(call);
        }

        if (!pause.IsActive)
            return;
        suspects.ForEach(postponed.Enqueue);
        suspects.Clear();
    }

    private void JudgeSuspects(Call succeeded)
    {
        bool wasDown = outage.Succeed(succeeded.Attempt);
        suspects.Remove(succeeded);
        for (int i = 0; i < suspects.Count; i++)
        {
            Call suspect = suspects[i];
            if (!outage.HasSucceededAfter(suspect.FirstFailure))
                continue;
            suspects.RemoveAt(i--);
            if (suspect.Lane is not null && suspect.Lane == succeeded.Lane)
            {
                // Another attempt would break the order of the key.
                for (Call earlier = suspect; earlier != succeeded; earlier = earlier.Next!)
                    End(earlier);
            }
            else if (wasDown)
            {
                suspect.Retries = 0;
                postponed.Enqueue(suspect);
            }
            else
            {
                End(suspect);
            }
        }
    }

    /// <summary>Tries another record, probes with a suspect, waits for further records, or gives the suspects up.</summary>
    private void ExamineSuspects()
    {
        if (outage.IsPatient(inOrder.Count(static call => call.IsUntried)))
        {
            if (outage.TryOther() && FindOther() is { } other)
            {
                trial = other;
                Start(other, null);
                return;
            }

            suspects.Add(suspects[0]);
            suspects.RemoveAt(0);
            trial = suspects[^1];
            Start(suspects[^1], outage.BeginProbe());
        }
        else if (task.HasUnreadRecords && outage.TryLookAhead())
        {
            task.Start(trial = new LookAhead(this));
        }
        else
        {
            suspects.ForEach(End);
            suspects.Clear();
            StartCalls();
        }
    }

    /// <summary>Returns a record whose success would show that the service works.</summary>
    private Call? FindOther()
    {
        // At first the next one, which keeps the order. Then the latest one, which is the most likely to be past a run of bad records.
        IEnumerable<Call> untried = ready.Where(static call => call.IsUntried);
        Call? other = outage.Probes == 0 ? untried.FirstOrDefault() : untried.LastOrDefault();
        if (other is not null)
            return other;
        other = suspects[^1].Next;
        while (other?.Attempts > policy.Retries)
            other = other.Next;
        return other;
    }

    private bool TryRepeat(Call call, FailureKind kind)
    {
        if (kind == FailureKind.Permanent || (kind == FailureKind.Retriable && call.Retries >= policy.Retries))
            return false;
        task.Report(IncidentKind.CallRetried, node.Name, exception: call.Failure);
        if (kind == FailureKind.Outage)
        {
            postponed.Enqueue(call);
            return true;
        }

        int earlier = call.Retries++;
        Start(call, scheduler => policy.DelayAfter(earlier, scheduler));
        return true;
    }

    private void End(Call call)
    {
        call.IsDone = true;

        // At once, so that the next call for the key does not start if the task has to stop.
        if (call.Failure is not null)
        {
            Origin? current = task.Capture();
            task.Resume(call.Origin);
            task.Fail(node.Name, call.Failure, call.Attempts);
            task.Resume(current);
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
    }

    private void Start(Call call, Func<IScheduler, TimeSpan>? delay)
    {
        (call.Wait, call.Attempt, running) = (delay, outage.Begin(), running + 1);
        task.Start(call);
    }

    private void StartCalls()
    {
        if (trial is not null)
            return;
        if (suspects.Count == 0)
            outage.End();
        while (!pause.IsActive && running + suspects.Count < settings.Parallel && (TakeFirst(postponed) ?? TakeFirst(ready)) is { } next)
            Start(next, null);
        if (running == 0 && suspects.Count > 0)
            ExamineSuspects();
        if (!pause.IsActive || probe is not null)
            return;
        int earlier = pause.FailedProbes;
        probe = (pause.TriesOthers ? TakeFirst(ready) : null) ?? postponed.Dequeue();
        Start(probe, scheduler => FailurePolicy.ProbeIntervals(scheduler).After(earlier));
    }

    // A call that has ended as a trial is still in its queue.
    private static Call? TakeFirst(Queue<Call> calls)
    {
        while (calls.TryDequeue(out Call? call))
        {
            if (!call.IsDone)
                return call;
        }

        return null;
    }

    private void Continue()
    {
        StartCalls();
        Origin? current = task.Capture();

        // A result holds the clocks until all operators have got it.
        for (; inOrder.TryPeek(out Call? first) && first.IsDone; inOrder.Dequeue())
        {
            task.Resume(first.Origin);
            if (first.Failure is null)
                output.Send(new Message<TKey, TResult>(first.Message.Key, first.Result, first.Message.TimeMs));
        }

        task.Resume(current);
        bool wasFull = isFull;
        isFull =
            (inOrder.Count / RecordsPerCall >= settings.Parallel || behindTheirKey >= settings.Parallel)
            && !((pause.TriesOthers || outage.IsProbing) && inOrder.Count < ProbedRecordsMax);
        task.FullOperators += (isFull ? 1 : 0) - (wasFull ? 1 : 0);
    }

    /// <summary>Gives the task the time to pass on further records.</summary>
    private sealed class LookAhead(AsyncSelect<TKey, TValue, TResult> owner) : OperatorCall
    {
        public override string Operator => owner.node.Name;

        public override TimeSpan Delay(IScheduler scheduler) => TimeSpan.FromMilliseconds(25);

        public override Task RunAsync(IServiceProvider? services, TimeProvider clock, CancellationToken cancellation) => Task.CompletedTask;

        public override void Finish()
        {
            owner.trial = null;
            owner.Continue();
        }
    }

    private sealed class Call(AsyncSelect<TKey, TValue, TResult> owner, Message<TKey, TValue> message, Origin? origin) : OperatorCall
    {
        public override string Operator => owner.node.Name;

        public override TimeSpan WarnAfter => owner.policy.WarnAfter ?? base.WarnAfter;

        public override bool HasFailed => Failure is not null;

        public override bool IsRepeated => Wait is not null;

        public Message<TKey, TValue> Message => message;

        public Origin? Origin => origin;

        public int? Lane { get; set; }

        /// <summary>Gets or sets the call for the same key that waits for this one.</summary>
        public Call? Next { get; set; }

        public Func<IScheduler, TimeSpan>? Wait { get; set; }

        public int Attempts { get; set; }

        public bool IsUntried => Attempts == 0 && !IsDone;

        /// <summary>Gets or sets the number of the latest attempt, among those of all calls.</summary>
        public long Attempt { get; set; }

        /// <summary>Gets or sets the number of the last attempt of any call that had begun when this one failed for the first time.</summary>
        public long FirstFailure { get; set; }

        /// <summary>Gets or sets the retries that the call has used up. Attempts in a pause do not count.</summary>
        public int Retries { get; set; }

        public bool IsDone { get; set; }

        public Maybe<TResult> Result { get; private set; }

        public Exception? Failure { get; private set; }

        public override TimeSpan Delay(IScheduler scheduler) => Wait?.Invoke(scheduler) ?? TimeSpan.Zero;

        public override async Task RunAsync(IServiceProvider? services, TimeProvider clock, CancellationToken cancellation)
        {
            try
            {
                Failure = null;
                object? service = FindService(services);
                await (
                    owner.policy.TimeLimit is { } limit
                        ? FailurePolicy.RunWithinAsync("the call", limit, clock, token => SelectAsync(service, token), cancellation)
                        : SelectAsync(service, cancellation)
                );
            }
            catch (Exception e)
            {
                Failure = e;
            }
        }

        public override void Finish() => owner.Finish(this);

        private async Task SelectAsync(object? service, CancellationToken cancellation) =>
            Result = new(await owner.select(message.Key.Value, message.Value.Value, service, cancellation));

        /// <summary>A missing service is no fault of the record, so it is no dead letter.</summary>
        private object? FindService(IServiceProvider? services)
        {
            if (owner.settings.Service is not { } type)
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

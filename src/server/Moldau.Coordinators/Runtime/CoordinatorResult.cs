using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Represents what an operation of a shard asks of the runtime: records to write, timers to set, replies to send, questions to other nodes,
/// long computations, events to log.
/// </summary>
/// <remarks>
/// The runtime replays and appends <see cref="RecordBytes"/> or <see cref="End"/>, then applies <see cref="Timers"/>, sends
/// <see cref="Replies"/> and, unless the append has failed, logs <see cref="Events"/> and starts what <see cref="Ask"/> and
/// <see cref="Compute"/> have added. If <see cref="AwaitsCommit"/> is set, it calls <see cref="Complete"/> when everything up to these
/// records is committed or the write has failed, and handles that result in the same way.
/// </remarks>
/// <param name="nowMs">The time of the operation, in milliseconds since 1970.</param>
public sealed class CoordinatorResult(long nowMs)
{
    private List<CoordinatorRecord>? records;
    private List<Reply>? replies;
    private List<TimerCommand>? timers;
    private List<DeferredReply>? deferred;
    private Action<ErrorCode, CoordinatorResult>? completion;
    private List<Action<IShardServices>>? work;
    private List<Occurrence>? events;

    /// <summary>Gets the time of the operation, in milliseconds since 1970.</summary>
    public long NowMs { get; } = nowMs;

    /// <summary>Gets the records to write, in order.</summary>
    public IReadOnlyList<CoordinatorRecord> Records => records ?? [];

    /// <summary>
    /// Gets or sets whether the records must be in one batch, so that all of them are written or none. Clean-up may take several.
    /// </summary>
    public bool IsAtomic { get; set; } = true;

    /// <summary>Gets or sets the transaction that the records belong to; null if they take effect when they are committed.</summary>
    public TransactionalWrite? Transaction { get; set; }

    /// <summary>Gets or sets the transaction that ends with this result, which has no records then; null for none.</summary>
    public TransactionEnd? End { get; set; }

    /// <summary>Gets whether there is anything to append.</summary>
    public bool HasWrites => records is not null || End is not null;

    /// <summary>Gets the replies to send at once.</summary>
    public IReadOnlyList<Reply> Replies => replies ?? [];

    /// <summary>Gets the timers to set or cancel, in order.</summary>
    public IReadOnlyList<TimerCommand> Timers => timers ?? [];

    /// <summary>Gets what has happened, for operators.</summary>
    public IReadOnlyList<Occurrence> Events => events ?? [];

    /// <summary>Gets whether the result has to be completed with the outcome of the write.</summary>
    public bool AwaitsCommit => deferred is not null || completion is not null;

    /// <summary>Gets the requests that are answered by <see cref="Complete"/>.</summary>
    public IEnumerable<ReplyToken> DeferredTokens => (deferred ?? []).Select(static reply => reply.Token);

    /// <summary>Adds a record to write. It gets the time of the operation.</summary>
    public void Append(CoordinatorRecord record) => (records ??= []).Add(record with { TimestampMs = NowMs });

    /// <summary>Adds an event.</summary>
    public void Report(Occurrence occurrence) => (events ??= []).Add(occurrence);

    /// <summary>Answers a request at once.</summary>
    public void Answer(ReplyToken token, object response) => (replies ??= []).Add(new Reply(token, response));

    /// <summary>Answers a request when everything written so far, this result's records included, is committed.</summary>
    /// <param name="token">The request.</param>
    /// <param name="response">The answer after the commit.</param>
    /// <param name="onFailure">Creates the answer for a write that failed, from an error that clients of a coordinator know.</param>
    public void AnswerWhenCommitted(ReplyToken token, object response, Func<ErrorCode, object> onFailure) =>
        (deferred ??= []).Add(new DeferredReply(token, response, onFailure));

    /// <summary>Adds an action that follows the commit or the failure of the write.</summary>
    /// <param name="action">Called with the outcome, as an error that clients of a coordinator know, and the result to add to.</param>
    public void WhenCompleted(Action<ErrorCode, CoordinatorResult> action) => completion += action;

    /// <summary>Returns the result that an operation fills.</summary>
    internal static CoordinatorResult Of(long nowMs, Action<CoordinatorResult> operation)
    {
        var result = new CoordinatorResult(nowMs);
        operation(result);
        return result;
    }

    /// <summary>Sets a timer, or moves the deadline of one that is set.</summary>
    public void SetTimer(TimerKey key, long delayMs) =>
        (timers ??= []).Add(new TimerCommand(key, NowMs + Math.Min(delayMs, Limits.TimerDelayMs)));

    /// <summary>Cancels a timer.</summary>
    public void CancelTimer(TimerKey key) => (timers ??= []).Add(new TimerCommand(key, null));

    /// <summary>Asks a node of the cluster.</summary>
    /// <param name="question">The question, which names the node.</param>
    /// <param name="then">Handles the answer as an operation of the shard, with the time.</param>
    public void Ask<TAnswer>(ShardQuestion<TAnswer> question, Func<long, Outcome<TAnswer>, CoordinatorResult> then) =>
        (work ??= []).Add(services => services.Ask(question, then));

    /// <summary>
    /// Runs a long computation on another thread, so that it does not delay other requests. It must only read what does not change. The
    /// shard goes on meanwhile: <paramref name="then"/> has to check whether the result still fits, for example by an epoch.
    /// </summary>
    /// <param name="compute">The computation.</param>
    /// <param name="then">Handles the result as an operation of the shard, with the time.</param>
    public void Compute<T>(Func<T> compute, Func<long, Outcome<T>, CoordinatorResult> then) =>
        (work ??= []).Add(services => services.Compute(compute, then));

    /// <summary>Starts what was added by <see cref="Ask"/> and <see cref="Compute"/>.</summary>
    public void StartWork(IShardServices services)
    {
        foreach (Action<IShardServices> start in work ?? [])
            start(services);
    }

    /// <summary>Returns what follows the outcome of the write.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="outcome">NONE if everything up to these records is committed, or the log's error.</param>
    public CoordinatorResult Complete(long nowMs, ErrorCode outcome)
    {
        var next = new CoordinatorResult(nowMs);
        ErrorCode error = CoordinatorErrors.FromLog(outcome);
        foreach (DeferredReply reply in deferred ?? [])
            next.Answer(reply.Token, error == ErrorCode.None ? reply.Response : reply.OnFailure(error));
        completion?.Invoke(error, next);
        return next;
    }
}

using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>
/// Represents the results of a shard that wait for their records to be committed, in order. One wait at a time covers everything written
/// before it began. Used by the shard's loop only.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="timeout">How long a result waits.</param>
/// <param name="post">Runs an action on the loop.</param>
/// <param name="committed">Called on the loop when more records are committed, before the results that wait for them.</param>
/// <param name="complete">Called on the loop for each result with the outcome of its commit.</param>
internal sealed class ShardCommits(
    ICoordinatorLog log,
    TimeSpan timeout,
    Func<Action, bool> post,
    Action committed,
    Action<CoordinatorResult, ErrorCode> complete
)
{
    private readonly Queue<(long End, CoordinatorResult Result)> waiting = new();
    private readonly CancellationTokenSource ended = new();
    private long written;
    private bool isWatching,
        isOver;

    /// <summary>
    /// Completes a result when everything below an offset is committed, which may be at once. Fails it while too few replicas are in sync.
    /// </summary>
    public void Await(CoordinatorResult result, long end)
    {
        if (waiting.Count == 0 && log.HighWatermark >= end)
        {
            complete(result, ErrorCode.None);
            return;
        }

        written = Math.Max(written, end);
        if (waiting.Count == 0 && !log.HasEnoughReplicas && log.IsLed)
            complete(result, ErrorCode.NotEnoughReplicasAfterAppend);
        else
            waiting.Enqueue((end, result));
        Watch();
    }

    /// <summary>Reports what is committed, and again when everything below an offset is, however long that takes.</summary>
    public void Watch(long end)
    {
        written = Math.Max(written, end);
        committed();
        Watch();
    }

    /// <summary>Completes all results with an error, and ends.</summary>
    public void End(ErrorCode error)
    {
        ended.Cancel();
        while (waiting.TryDequeue(out (long End, CoordinatorResult Result) first))
            complete(first.Result, error);
    }

    /// <summary>Drops all results, and ends.</summary>
    public void Forget()
    {
        waiting.Clear();
        ended.Cancel();
    }

    private void Watch()
    {
        bool isPending = waiting.Count > 0 || (!isOver && log.HighWatermark < written);
        if (isWatching || !isPending || ended.IsCancellationRequested)
            return;
        isWatching = true;
        _ = WatchAsync(written, waiting.Count);
    }

    private async Task WatchAsync(long end, int covered)
    {
        ErrorCode outcome;
        try
        {
            // A wait without results outlasts the lack of replicas: the shard has to learn of the commit.
            outcome = await log.WaitForCommitAsync(end, timeout, needsReplicas: covered > 0 || log.HasEnoughReplicas, ended.Token);
        }
        catch (OperationCanceledException)
        {
            return;
        }

        post(() => WaitEnded(covered, outcome));
    }

    // An error applies to the results that were waiting when the wait began, unless they are committed. Later ones get another wait, with
    // its own timeout.
    private void WaitEnded(int covered, ErrorCode outcome)
    {
        isOver = outcome is not (ErrorCode.None or ErrorCode.RequestTimedOut or ErrorCode.NotEnoughReplicasAfterAppend);
        committed();
        while (waiting.TryPeek(out (long End, CoordinatorResult Result) first))
        {
            bool isCommitted = log.HighWatermark >= first.End;
            if (covered-- <= 0 && !isCommitted)
                break;
            waiting.Dequeue();
            complete(first.Result, isCommitted ? ErrorCode.None : FailureOf(outcome));
        }

        isWatching = false;
        Watch();
    }

    // The leadership may have ended after a successful wait. The records can be lost then, so that the outcome is unknown.
    private static ErrorCode FailureOf(ErrorCode outcome) => outcome == ErrorCode.None ? ErrorCode.NotLeaderOrFollower : outcome;
}

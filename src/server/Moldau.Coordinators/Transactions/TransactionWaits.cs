using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Transactions;

/// <summary>
/// Represents the requests that were refused with CONCURRENT_TRANSACTIONS, and wait until it is worth repeating them. Each is answered with
/// whether it is.
/// </summary>
internal sealed class TransactionWaits(TransactionTable table)
{
    /// <summary>
    /// How long after the last record of a transactional id requests wait for it. Not counted from the request, because brokers ask for
    /// several transactions in one: a transaction that is stuck delays the others once, and not with each repetition.
    /// </summary>
    private const long WaitMs = 100;

    private readonly List<(string Id, ReplyToken Token)> waiting = [];

    /// <summary>Lets a request wait until the markers of a transactional id are written, or its last record is committed.</summary>
    public void Add(string id, ReplyToken token, CoordinatorResult result)
    {
        if (IsSettled(id))
        {
            result.Answer(token, true);
            return;
        }

        long leftMs = WaitMs - Math.Max(0, result.NowMs - table.Find(id)!.UpdatedMs);
        if (leftMs <= 0)
        {
            result.Answer(token, false);
            return;
        }

        waiting.Add((id, token));
        result.SetTimer(new WaitTimer(token), leftMs);
    }

    /// <summary>Wakes the requests of a transaction that a result completes. The next one can begin before that record is committed.</summary>
    public void OnCompleted(string id, CoordinatorResult result) => End(each => each.Id == id, true, result);

    /// <summary>Wakes the requests that have waited for a commit. Returns the result, which is created if it is needed.</summary>
    public CoordinatorResult? OnCommitted(long nowMs, CoordinatorResult? result)
    {
        if (waiting.Count > 0 && waiting.Exists(each => IsSettled(each.Id)))
            End(each => IsSettled(each.Id), true, result ??= new CoordinatorResult(nowMs));
        return result;
    }

    /// <summary>Ends a wait without success; all of them if the token is null.</summary>
    public void GiveUp(ReplyToken? token, CoordinatorResult result) => End(each => token is null || each.Token == token, false, result);

    private bool IsSettled(string id) => table.Find(id) is not { } current || !(current.IsPrepared || table.IsPending(current));

    private void End(Predicate<(string Id, ReplyToken Token)> isEnded, bool answer, CoordinatorResult result)
    {
        foreach ((_, ReplyToken token) in waiting.FindAll(isEnded))
        {
            result.CancelTimer(new WaitTimer(token));
            result.Answer(token, answer);
        }

        waiting.RemoveAll(isEnded);
    }
}

/// <summary>Ends a wait of <see cref="TransactionWaits"/>.</summary>
internal sealed record WaitTimer(ReplyToken Token) : TransactionTimer;

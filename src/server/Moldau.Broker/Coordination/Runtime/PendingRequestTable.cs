using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Represents the unanswered requests of a shard, by token. Used by the shard's loop only.</summary>
internal sealed class PendingRequestTable
{
    private readonly Dictionary<ReplyToken, PendingRequest> pending = [];
    private long lastToken,
        lastFailed;

    public int Count => pending.Count;

    public ReplyToken Add(PendingRequest request)
    {
        var token = new ReplyToken(++lastToken);
        try
        {
            pending.Add(token, request);
            return token;
        }
        catch (OutOfMemoryException)
        {
            request.Fail(ErrorCode.NotCoordinator);
            throw;
        }
    }

    public void Answer(Reply reply)
    {
        if (pending.Remove(reply.Token, out PendingRequest? request))
            request.Answer(reply.Response);
        // An operation that threw may have left its token in the shard, which answers it later.
        else
            Invariant.That(reply.Token.Value <= lastFailed);
    }

    /// <summary>Answers a request whose operation threw, unless it has been answered.</summary>
    public void Fail(ReplyToken token, ErrorCode error)
    {
        lastFailed = Math.Max(lastFailed, token.Value);
        if (pending.Remove(token, out PendingRequest? request))
            request.Fail(error);
    }

    /// <summary>Answers all requests with an error.</summary>
    public void FailAll(ErrorCode error)
    {
        foreach (PendingRequest request in pending.Values)
            request.Fail(error);
        pending.Clear();
    }
}

/// <summary>Represents a request that waits for the answer of its shard.</summary>
internal abstract class PendingRequest
{
    public abstract void Answer(object response);

    public abstract void Fail(ErrorCode error);
}

/// <inheritdoc/>
/// <param name="onError">Creates the answer for an error.</param>
internal sealed class PendingRequest<T>(Func<ErrorCode, T> onError) : PendingRequest
{
    private readonly TaskCompletionSource<T> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets the task that completes with the answer. It never fails: an error is an answer too.</summary>
    public Task<T> Task => answer.Task;

    public override void Answer(object response) => answer.SetResult((T)response);

    public override void Fail(ErrorCode error) => answer.SetResult(onError(error));
}

using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>Handles the requests for offsets, which are the same for groups of every type.</summary>
public sealed class OffsetRequests
{
    private readonly OffsetCommitOperation commit;
    private readonly OffsetFetchOperation fetch;
    private readonly OffsetDeleteOperation delete;

    internal OffsetRequests(GroupConfig config, GroupDirectory directory, OffsetStore store, IShardContext context)
    {
        commit = new OffsetCommitOperation(config, directory, store, context);
        fetch = new OffsetFetchOperation(store, directory);
        delete = new OffsetDeleteOperation(store, directory);
    }

    /// <summary>Returns whether a commit is that of an application's client that is no member, so that nothing fences it.</summary>
    public static bool IsFromOutside(OffsetCommitRequest request) =>
        !OffsetCommitOperation.NamesMember(request) && !OffsetResets.IsBookkeeping(request.GroupId);

    /// <summary>
    /// Handles OffsetCommit, v2-10, for topics that exist: names and ids must be set. Answered with an <see cref="OffsetCommitResponse"/>.
    /// </summary>
    public CoordinatorResult OffsetCommit(long nowMs, OffsetCommitRequest request, RequestOrigin origin, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        commit.Commit(request, origin, token, result);
        return result;
    }

    /// <summary>
    /// Handles TxnOffsetCommit, v0-6, for topics that exist: names and ids must be set. The offsets take effect with the marker of the
    /// transaction. Answered with an <see cref="OffsetCommitResponse"/>.
    /// </summary>
    public CoordinatorResult TxnOffsetCommit(
        long nowMs,
        OffsetCommitRequest request,
        in TransactionalWrite transaction,
        RequestOrigin origin,
        ReplyToken token
    )
    {
        var result = new CoordinatorResult(nowMs) { Transaction = transaction };
        commit.CommitInTransaction(request, origin.ApiVersion, token, result);
        return result;
    }

    /// <summary>
    /// Handles OffsetFetch for one group, in the form of v8. Answered with an <see cref="OffsetFetchResponse.OffsetFetchResponseGroup"/>.
    /// </summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="request">The request, with topic names.</param>
    /// <param name="requireStable">
    /// Whether offsets of open transactions make a partition unstable (KIP-447), and the answer waits until all earlier OffsetCommits are
    /// committed. Otherwise it has the offsets before those.
    /// </param>
    /// <param name="topicId">Returns the id of a topic, or zero if there is no such topic. Offsets that were committed for an earlier topic
    /// of the same name are not returned.</param>
    /// <param name="token">The token to answer to.</param>
    public CoordinatorResult OffsetFetch(
        long nowMs,
        OffsetFetchRequest.OffsetFetchRequestGroup request,
        bool requireStable,
        Func<string, Uuid> topicId,
        ReplyToken token
    )
    {
        var result = new CoordinatorResult(nowMs);
        fetch.Fetch(request, requireStable, topicId, token, result);
        return result;
    }

    /// <summary>Handles OffsetDelete, v0. Answered with an <see cref="OffsetDeleteResponse"/>.</summary>
    public CoordinatorResult OffsetDelete(long nowMs, OffsetDeleteRequest request, RequestOrigin origin, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        delete.Delete(request, origin, token, result);
        return result;
    }
}

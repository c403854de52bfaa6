using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Stores up to <c>group.share.max.share.sessions</c> sessions. A session ends with its connection, and frees the records of its member.
/// Thread-safe.
/// </summary>
internal sealed class ShareSessionTable(SharePartitionTable partitions, int capacity)
{
    private const int Initial = 0,
        Final = -1;

    private readonly Lock gate = new();
    private readonly Dictionary<(string GroupId, string MemberId), ShareSession> sessions = [];
    private uint begunSessions;

    /// <summary>Returns how many sessions there are, of those that there may be.</summary>
    public ResourceUse Count()
    {
        lock (gate)
            return new ResourceUse(ResourceUse.ShareSessions, sessions.Count, capacity)
            {
                Setting = ShareGroupKeys.GroupShareMaxShareSessions.Name,
            };
    }

    /// <summary>Finds the session of a request, and advances its epoch.</summary>
    /// <param name="groupId">The group.</param>
    /// <param name="memberId">The member.</param>
    /// <param name="epoch">The epoch in the request: 0 begins a session, -1 ends it when the request has been handled.</param>
    /// <param name="change">Changes the partitions of the session.</param>
    /// <param name="closed">Ends the session when the connection is closed.</param>
    /// <param name="session">The session.</param>
    /// <returns>NONE, SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH or SHARE_SESSION_LIMIT_REACHED.</returns>
    public ErrorCode Use(
        string groupId,
        string memberId,
        int epoch,
        Action<ShareSession> change,
        CancellationToken closed,
        out ShareSession? session
    )
    {
        lock (gate)
        {
            if (epoch == Initial)
                return (session = Begin(groupId, memberId, change, closed)) is null ? ErrorCode.ShareSessionLimitReached : ErrorCode.None;
            if (!sessions.TryGetValue((groupId, memberId), out session))
                return ErrorCode.ShareSessionNotFound;
            if (epoch == Final)
                return ErrorCode.None;
            if (session.Epoch != epoch)
                return ErrorCode.InvalidShareSessionEpoch;
            session.Epoch = epoch == int.MaxValue ? 1 : epoch + 1;
            change(session);
            return ErrorCode.None;
        }
    }

    /// <summary>Ends a session, unless another one has replaced it.</summary>
    public void End(ShareSession session, SessionEnd end = SessionEnd.Closed)
    {
        lock (gate)
        {
            if (sessions.GetValueOrDefault((session.GroupId, session.MemberId)) != session)
                return;
            sessions.Remove((session.GroupId, session.MemberId));
            session.Close();
        }

        session.WhenClosed.Unregister();
        partitions.Release(session.GroupId, session.MemberId, end, () => !HasSessions(session.GroupId));
    }

    private bool HasSessions(string groupId)
    {
        lock (gate)
            return sessions.Keys.Any(key => key.GroupId == groupId);
    }

    // Returns null if the table is full. A member that begins again keeps its locks.
    private ShareSession? Begin(string groupId, string memberId, Action<ShareSession> change, CancellationToken closed)
    {
        if (sessions.Remove((groupId, memberId), out ShareSession? former))
        {
            former.WhenClosed.Unregister();
            former.Close();
        }

        if (sessions.Count >= capacity)
            return null;
        // A member may begin a session for each fetch. Fibonacci hashing keeps the turns out of step with those of other members.
        var session = new ShareSession(groupId, memberId, (int)(unchecked(begunSessions++ * 2654435769u) >> 15));
        change(session);
        sessions.Add((groupId, memberId), session);
        session.WhenClosed = closed.UnsafeRegister(_ => End(session, SessionEnd.Lost), null);
        return session;
    }
}

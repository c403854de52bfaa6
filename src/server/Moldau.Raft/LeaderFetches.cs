using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>The leader's side of Fetch and FetchSnapshot. The offset of each fetch tells the progress of its replica.</summary>
internal sealed class LeaderFetches(Quorum quorum)
{
    public void Handle(long token, RaftFetchRequest request)
    {
        bool isMalformed =
            request.MaxWaitMs < 0
            || request.FetchOffset < 0
            || request.LastFetchedEpoch < 0
            || request.LastFetchedEpoch > request.Epoch
            || request.Replica.Id == quorum.Local.Id;
        if (isMalformed)
            Respond(token, ErrorCode.InvalidRequest);
        else
            Answer(token, request, hasWaited: false);
    }

    public void Handle(long token, RaftFetchSnapshotRequest request)
    {
        if (VoterChangeRefusal(request.Epoch) is { } error)
            RespondSnapshot(token, request, error);
        else if (request.SnapshotId == OffsetAndEpoch.Bootstrap || !quorum.Log.HasSnapshot(request.SnapshotId))
            RespondSnapshot(token, request, ErrorCode.SnapshotNotFound);
        else if (request.Position < 0 || request.Replica.Id == quorum.Local.Id)
            RespondSnapshot(token, request, request.Position < 0 ? ErrorCode.PositionOutOfRange : ErrorCode.InvalidRequest);
        else
        {
            HeardFrom(request.Replica);
            quorum.Effects.Add(
                new AnswerFetchSnapshot(token, SnapshotAnswer(request, ErrorCode.None), Math.Clamp(request.MaxBytes, 0, Limits.FetchBytes))
            );
        }
    }

    /// <summary>Called after records were appended.</summary>
    public void Appended() => AnswerParked();

    /// <summary>Called when the leader's log is durable up to an offset.</summary>
    public void Flushed(long offset)
    {
        if (quorum.Role is not LeaderRole leader)
            return;
        leader.Progress.LocalFlushed(offset);
        MoveHighWatermark(leader);
    }

    /// <summary>Answers fetches whose wait time is over. Resigns if the leader has not heard from a majority in time.</summary>
    public void Poll(Schedule schedule)
    {
        if (quorum.Role is not LeaderRole leader)
            return;
        if (!leader.IsAlone && leader.CheckQuorumMs <= quorum.NowMs)
        {
            quorum.Resign();
            return;
        }

        if (leader.Parked.DeadlineMs <= quorum.NowMs)
            AnswerParked();
        schedule.NoLaterThan(leader.DeadlineMs);
    }

    private void Answer(long token, RaftFetchRequest request, bool hasWaited)
    {
        if (VoterChangeRefusal(request.Epoch) is { } error)
        {
            Respond(token, error);
            return;
        }

        var leader = (LeaderRole)quorum.Role;
        FetchCheck check = Check(request);
        if (!hasWaited && request.Replica.Id >= 0)
            Record(leader, request, check.IsValid);

        RaftFetchResponse response = FetchAnswer(ErrorCode.None, check);
        bool hasRecords = check.IsValid && request.FetchOffset < quorum.Log.EndOffset;
        if (hasRecords)
            quorum.Effects.Add(new AnswerFetch(token, response, request.FetchOffset, Math.Clamp(request.MaxBytes, 0, Limits.FetchBytes)));
        else if (
            !check.IsValid
            || hasWaited
            || request.MaxWaitMs == 0
            || request.HighWatermark < leader.HighWatermark
            || !Park(leader, token, request)
        )
            quorum.Effects.Add(new SendResponse(token, response));
    }

    // When the fetch arrives, not when it is answered: the replica may have fetched again since then, with less if its disk is new.
    private void Record(LeaderRole leader, RaftFetchRequest request, bool isValid)
    {
        if (!isValid)
        {
            leader.Progress.Of(request.Replica)?.Lost();
            return;
        }

        leader.Progress.Fetched(request.Replica, request.FetchOffset, quorum.Log.EndOffset, quorum.NowMs);
        HeardFrom(request.Replica);
        MoveHighWatermark(leader);
    }

    // The latest snapshot is better for an empty follower than a log that may go back far.
    private FetchCheck Check(RaftFetchRequest request) =>
        request.FetchOffset == 0 && quorum.Log.LatestSnapshot is { } snapshot && snapshot != OffsetAndEpoch.Bootstrap
            ? FetchCheck.NeedsSnapshot(snapshot)
            : quorum.Log.Check(request);

    private bool Park(LeaderRole leader, long token, RaftFetchRequest request) =>
        leader.Parked.TryAdd(new ParkedFetch(token, request, quorum.NowMs + request.MaxWaitMs));

    private void AnswerParked()
    {
        if (quorum.Role is not LeaderRole leader)
            return;
        foreach (ParkedFetch fetch in leader.Parked.TakeReady(quorum.Log.EndOffset, leader.HighWatermark, quorum.NowMs))
            Answer(fetch.Token, fetch.Request, hasWaited: true);
    }

    /// <summary>Called when a replica has sent a request that only followers send.</summary>
    public void HeardFrom(ReplicaKey replica)
    {
        if (quorum.Role is LeaderRole leader && leader.HeardFrom(replica))
            leader.CheckQuorumMs = quorum.NowMs + quorum.CheckQuorumTimeoutMs;
    }

    private void MoveHighWatermark(LeaderRole leader)
    {
        if (!leader.MoveHighWatermark())
            return;
        quorum.LeaderCommitted(leader.HighWatermark);
        quorum.MoveHighWatermark(leader.HighWatermark);
        AnswerParked();
    }

    private ErrorCode? VoterChangeRefusal(int epoch)
    {
        if (epoch < quorum.Epoch)
            return ErrorCode.FencedLeaderEpoch;
        if (epoch > quorum.Epoch)
            return ErrorCode.UnknownLeaderEpoch;
        if (quorum.Role is not LeaderRole)
            return ErrorCode.NotLeaderOrFollower;
        return quorum.IsStopping ? ErrorCode.BrokerNotAvailable : null;
    }

    private void Respond(long token, ErrorCode error) => quorum.Effects.Add(new SendResponse(token, FetchAnswer(error, FetchCheck.Valid)));

    private RaftFetchResponse FetchAnswer(ErrorCode error, FetchCheck check) =>
        new(
            error,
            quorum.Role.LeaderId,
            quorum.Epoch,
            error == ErrorCode.None ? ((LeaderRole)quorum.Role).HighWatermark : -1,
            quorum.Log.StartOffset,
            check,
            null
        )
        {
            LeaderEndpoints = quorum.LeaderEndpoints,
        };

    private void RespondSnapshot(long token, RaftFetchSnapshotRequest request, ErrorCode error) =>
        quorum.Effects.Add(new SendResponse(token, SnapshotAnswer(request, error)));

    private RaftFetchSnapshotResponse SnapshotAnswer(RaftFetchSnapshotRequest request, ErrorCode error) =>
        new(error, quorum.Role.LeaderId, quorum.Epoch, request.SnapshotId, 0, request.Position, default)
        {
            LeaderEndpoints = quorum.LeaderEndpoints,
        };
}

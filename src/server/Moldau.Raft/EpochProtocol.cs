using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>
/// Implements BeginQuorumEpoch and EndQuorumEpoch, with which a leader announces the start and the end of its leadership.
/// </summary>
internal sealed class EpochProtocol(Quorum quorum, LeaderDiscovery discovery)
{
    public RaftBeginEpochResponse Handle(RaftBeginEpochRequest request)
    {
        if (VoterChangeRefusal(request.LeaderId, request.Epoch) is { } error)
            return BeginAnswer(error);
        discovery.CheckSecondLeader(request.LeaderId, request.Epoch);
        if (!discovery.TryFollow(request.LeaderId, request.Epoch, request.LeaderEndpoints))
            return BeginAnswer(ErrorCode.InvalidRequest);
        if (!discovery.IsMeantForLocal(request.Voter))
            return BeginAnswer(ErrorCode.InvalidVoterKey);
        // A replica without its votes may have elected a newer leader, and must not confirm this one (LeaderReads).
        return BeginAnswer(quorum.Losses.Current.Votes ? ErrorCode.BrokerNotAvailable : ErrorCode.None);
    }

    public RaftEndEpochResponse Handle(RaftEndEpochRequest request)
    {
        if (VoterChangeRefusal(request.LeaderId, request.Epoch) is { } error)
            return EndAnswer(error);
        if (!discovery.TryFollow(request.LeaderId, request.Epoch, request.LeaderEndpoints))
            return EndAnswer(ErrorCode.InvalidRequest);
        if (quorum.Role.LeaderId == request.LeaderId && quorum.Role is not (LeaderRole or ResignedRole))
            quorum.LeaderEnds(quorum.NowMs + SuccessionBackoffMs(request.PreferredCandidates));
        return EndAnswer(ErrorCode.None);
    }

    public bool HandleAnswer(int voterId, RaftBeginEpochResponse response)
    {
        (quorum.Role as LeaderRole)?.Change?.Confirmation?.Answered(voterId, response.Error);
        if (discovery.TryHandle(response) is { } handled)
            return handled;
        if (response.Error != ErrorCode.None)
            return false;
        (quorum.Role as LeaderRole)?.Reads.Accepted(voterId);
        return true;
    }

    public bool HandleAnswer(int voterId, RaftEndEpochResponse response)
    {
        if (discovery.TryHandle(response) is { } handled)
            return handled;
        if (response.Error != ErrorCode.None)
            return false;
        if (quorum.Role is ResignedRole resigned)
            resigned.Acknowledged(voterId);
        return true;
    }

    public void Poll(Schedule schedule)
    {
        switch (quorum.Role)
        {
            case LeaderRole { IsAlone: false } leader when leader.BeginEpochMs <= quorum.NowMs:
                BeginEpoch(leader, schedule);
                break;
            case ResignedRole resigned when resigned.DeadlineMs <= quorum.NowMs && !quorum.IsStopping:
                quorum.BecomeUnattached(quorum.Epoch + 1);
                break;
            case ResignedRole resigned:
                EndEpoch(resigned, schedule);
                break;
        }
    }

    private void BeginEpoch(LeaderRole leader, Schedule schedule)
    {
        int periodMs = Math.Max(1, quorum.Options.FetchTimeoutMs / 2);
        foreach (VoterNode voter in quorum.Voters.Current.Nodes)
        {
            // A voter that fetches knows the leader.
            bool isSilent =
                leader.Progress.Of(voter.Key) is not { LastFetchMs: >= 0 } known || quorum.NowMs - known.LastFetchMs >= periodMs;
            if (voter.Is(quorum.Local) || !isSilent || !quorum.Requests.CanSend(voter.Id, quorum.NowMs))
                continue;
            quorum.Send(voter, new RaftBeginEpochRequest(voter.Key, quorum.Local.Id, quorum.Epoch, quorum.Options.LocalEndpoints));
        }

        leader.BeginEpochMs = quorum.NowMs + periodMs;
        schedule.NoLaterThan(leader.BeginEpochMs);
    }

    private void EndEpoch(ResignedRole resigned, Schedule schedule)
    {
        foreach (VoterNode voter in quorum.Voters.Current.Nodes)
        {
            if (!resigned.Unacknowledged.Contains(voter.Id))
                continue;
            if (quorum.Requests.CanSend(voter.Id, quorum.NowMs))
            {
                quorum.Send(
                    voter,
                    new RaftEndEpochRequest(quorum.Local.Id, quorum.Epoch, resigned.PreferredCandidates, quorum.Options.LocalEndpoints)
                );
            }

            schedule.NoLaterThan(quorum.Requests.ReadyAt(voter.Id));
        }
    }

    // The preferred candidate starts an election at once. The others follow one after the other, each after the time that the one before
    // may need.
    private long SuccessionBackoffMs(IReadOnlyList<ReplicaKey> candidates)
    {
        int position = 0;
        while (position < candidates.Count && !discovery.IsMeantForLocal(candidates[position]))
            position++;
        if (position == 0)
            return 0;
        int longest = quorum.Options.ElectionBackoffMaxMs;
        if (position >= candidates.Count)
            return longest;
        int shortest = longest >> Math.Min(30, candidates.Count - 1);
        return Math.Min(longest, (long)shortest << Math.Min(30, position - 1));
    }

    private ErrorCode? VoterChangeRefusal(int leaderId, int epoch) =>
        epoch < quorum.Epoch ? ErrorCode.FencedLeaderEpoch
        : leaderId < 0 ? ErrorCode.InvalidRequest
        : null;

    private RaftBeginEpochResponse BeginAnswer(ErrorCode error) =>
        new(error, quorum.Role.LeaderId, quorum.Epoch) { LeaderEndpoints = quorum.LeaderEndpoints };

    private RaftEndEpochResponse EndAnswer(ErrorCode error) =>
        new(error, quorum.Role.LeaderId, quorum.Epoch) { LeaderEndpoints = quorum.LeaderEndpoints };
}

using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>Sends and answers requests for votes and pre-votes.</summary>
internal sealed class VoteProtocol(Quorum quorum, LeaderDiscovery discovery)
{
    private int yieldedEpoch = -1;

    public RaftVoteResponse Handle(RaftVoteRequest request)
    {
        (long logEnd, int lastEpoch) = (request.LogEnd.Offset, request.LogEnd.Epoch);
        bool hasInvalidLog = logEnd < 0 || lastEpoch < 0 || (request.PreVote ? lastEpoch > request.Epoch : lastEpoch >= request.Epoch);
        if (hasInvalidLog || request.Candidate.Id < 0)
            return Answer(ErrorCode.InvalidRequest, false);
        if (request.Epoch < quorum.Epoch)
            return Answer(ErrorCode.FencedLeaderEpoch, false);
        if (request.Epoch > quorum.Epoch)
            quorum.BecomeUnattached(request.Epoch);
        if (!discovery.IsMeantForLocal(request.Voter))
            return Answer(ErrorCode.InvalidVoterKey, false);

        bool isUpToDate = request.LogEnd.CompareTo(quorum.Log.End) >= 0;
        bool granted =
            quorum.MayVoteFor(request.Candidate.Id, request.LogEnd) && quorum.Role.Grants(request.Candidate, isUpToDate, request.PreVote);
        if (granted && !request.PreVote)
            quorum.GiveVote(request.Candidate);
        if (request.PreVote && quorum.Role is ProspectiveRole { LeaderId: >= 0 } own && quorum.Log.EndOffset > 0)
            Contend(own, request, granted);
        return Answer(ErrorCode.None, granted);
    }

    public bool HandleAnswer(int voterId, RaftVoteResponse response)
    {
        if (response.Error == ErrorCode.UnsupportedVersion && quorum.Role is ProspectiveRole undecided && quorum.MayBeElectedBy(voterId))
        {
            // Without pre-votes of all voters, as with Kafka 3.9, only a real election can succeed.
            quorum.BecomeCandidate(undecided.Retries);
            return true;
        }

        if (response.Error == ErrorCode.InconsistentClusterId)
        {
            (quorum.Role as ProspectiveRole)?.Tally.Record(voterId, granted: false);
            return false;
        }

        if (discovery.TryHandle(response) is { } handled)
            return handled;
        if (response.Error != ErrorCode.None)
            return false;
        switch (quorum.Role)
        {
            case ProspectiveRole prospective:
                prospective.Tally.Record(voterId, response.Granted);
                if (quorum.MayLeadWith(prospective.Tally))
                    quorum.BecomeCandidate(prospective.Retries);
                else if (prospective.Tally.IsRejected)
                    GiveUp(prospective);
                break;
            case CandidateRole { IsBackingOff: false } candidate:
                candidate.Tally.Record(voterId, response.Granted);
                if (candidate.Tally.IsGranted)
                    quorum.BecomeLeader(candidate);
                else if (candidate.Tally.IsRejected)
                    candidate.BackOff(quorum.NowMs + quorum.ElectionWriteMs + quorum.ElectionBackoffMs(candidate.Retries));
                break;
            case CandidateRole { IsBackingOff: true } late:
                late.Tally.Record(voterId, response.Granted);
                if (late.Tally.IsGranted)
                    quorum.BecomeLeader(late);
                break;
        }

        return true;
    }

    /// <summary>
    /// Sends requests to the voters that have not answered. After the deadline, ends the pre-vote or schedules another election.
    /// </summary>
    public void Poll(Schedule schedule)
    {
        switch (quorum.Role)
        {
            case ProspectiveRole prospective when prospective.DeadlineMs <= quorum.NowMs && !quorum.IsStopping:
                GiveUp(prospective);
                break;
            case ProspectiveRole prospective:
                Ask(prospective.Tally, quorum.Epoch, preVote: true, schedule);
                break;
            case CandidateRole candidate when candidate.DeadlineMs <= quorum.NowMs && !quorum.IsStopping:
                if (candidate.IsBackingOff)
                    quorum.BecomeProspective();
                else
                    candidate.BackOff(quorum.NowMs + quorum.ElectionBackoffMs(candidate.Retries));
                break;
            case CandidateRole { IsBackingOff: false } candidate:
                Ask(candidate.Tally, quorum.Epoch, preVote: false, schedule);
                break;
        }
    }

    // Followers lose their leader at about the same time. If two of them became candidates, each would wait a whole election timeout for
    // the vote of the leader. So the one with less log, or the higher id, yields: once in an epoch, because the other may be unable to win.
    private void Contend(ProspectiveRole own, RaftVoteRequest rival, bool isGranted)
    {
        int order = rival.LogEnd.CompareTo(quorum.Log.End);
        if (isGranted && (order > 0 || rival.Candidate.Id < quorum.Local.Id) && yieldedEpoch != quorum.Epoch)
        {
            yieldedEpoch = quorum.Epoch;
            quorum.BecomeUnattached(quorum.Epoch, own.LeaderId);
        }
        else
            own.Tally.AskAgain(rival.Candidate.Id);
    }

    private void GiveUp(ProspectiveRole prospective)
    {
        if (prospective.Tally.HasRefusal)
            quorum.Losses.ElectionRefused();
        if (prospective.LeaderId >= 0 && quorum.Voters.Current.Find(prospective.LeaderId) is { Endpoints.Count: > 0 } leader)
            quorum.BecomeFollower(quorum.Epoch, leader);
        else
            quorum.BecomeUnattached(quorum.Epoch, prospective.LeaderId);
    }

    private void Ask(VoteTally tally, int epoch, bool preVote, Schedule schedule)
    {
        // A vote for records that a power failure then takes away could elect a leader without committed records: the voters repeat a vote
        // without another look at the log.
        if (tally.IsRejected || quorum.Log.FlushedOffset < quorum.Log.EndOffset)
            return;
        foreach (VoterNode voter in tally.Unanswered)
        {
            if (quorum.Requests.CanSend(voter.Id, quorum.NowMs))
                quorum.Send(voter, new RaftVoteRequest(voter.Key, quorum.Local, epoch, quorum.Log.End, preVote));
            schedule.NoLaterThan(quorum.Requests.ReadyAt(voter.Id));
        }
    }

    private RaftVoteResponse Answer(ErrorCode error, bool granted) =>
        new(error, quorum.Role.LeaderId, quorum.Epoch, granted) { LeaderEndpoints = quorum.LeaderEndpoints };
}

using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>
/// The leader's side of changes of the voter set and of kraft.version (KIP-853). A change that is allowed (<see cref="VoterChangeRules"/>)
/// is appended, applies from then on, and is complete when it is committed by a majority of the new set. Before a voter is added or
/// updated, the leader asks it at its endpoint for the versions that it supports. Before one is added or removed, a majority of the new
/// set has to be confirmed (<see cref="VoterConfirmation"/>).
/// </summary>
internal sealed class LeaderVoterChanges(Quorum quorum, LeaderFetches fetches)
{
    public void Handle(long token, RaftVoterChangeRequest request)
    {
        if (CheckLeader(request) is { } error)
            Respond(token, new VoterChangeRefusal(error));
        else if (VoterChangeRules.Check(request, (LeaderRole)quorum.Role, quorum) is { } refusal)
            Respond(token, refusal);
        else if (ChangesNothing(request))
            Respond(token, default);
        else
            Start((LeaderRole)quorum.Role, new VoterChange(token, request, quorum.NowMs + quorum.Options.RequestTimeoutMs));
    }

    /// <summary>Handles the versions of the voter that is being added or updated.</summary>
    public bool HandleAnswer(int nodeId, RaftVersionsResponse response)
    {
        if (quorum.Role is not LeaderRole { Change: { } change } leader || Asked(change)?.Id != nodeId)
            return true;
        if (response.Error != ErrorCode.None)
        {
            Fail(
                leader,
                new VoterChangeRefusal(
                    ErrorCode.RequestTimedOut,
                    $"Aborted voter change for {Asked(change)!.Key} since API_VERSIONS returned an error {response.Error.KafkaName()}"
                )
            );
            return false;
        }

        VoterNode voter = Asked(change)! with { MinKRaftVersion = response.MinKRaftVersion, MaxKRaftVersion = response.MaxKRaftVersion };
        if (!voter.Supports(quorum.Voters.KRaftVersion) || (change.Request is RaftUpdateVoterRequest update && !voter.Equals(update.Voter)))
        {
            Fail(
                leader,
                new VoterChangeRefusal(
                    ErrorCode.InvalidRequest,
                    $"Aborted voter change for {voter.Key} since the kraft.version range (min: {voter.MinKRaftVersion}, max: {voter.MaxKRaftVersion}) doesn't support the finalized version {quorum.Voters.KRaftVersion}"
                )
            );
        }
        else if (change.Request is RaftAddVoterRequest && !VoterChangeRules.IsCaughtUp(voter.Key, leader, quorum.NowMs))
            Fail(leader, VoterChangeRules.Lagging(voter.Key));
        else if (change.Request is RaftAddVoterRequest add)
            change.Confirmation = new(quorum.Voters.Current.With(voter), quorum.NowMs, quorum.Log.EndOffset)
            {
                Added = voter,
                IsAutoJoin = !add.AckWhenCommitted,
            };
        else if (quorum.Voters.KRaftVersion > 0)
            Propose(change, new VotersChange(quorum.Voters.Current.WithUpdated(voter)));
        else
        {
            leader.Reported = leader.Reported.WithUpdated(voter);
            fetches.HeardFrom(voter.Key);
            Complete(leader);
        }

        return true;
    }

    /// <summary>Called when a request to a node has failed.</summary>
    public void Unanswered(int nodeId)
    {
        if (quorum.Role is LeaderRole { Change: { } change } leader && Asked(change) is { } voter && voter.Id == nodeId)
            Fail(
                leader,
                new VoterChangeRefusal(ErrorCode.RequestTimedOut, $"Aborted voter change for {voter.Key} since it cannot be reached")
            );
    }

    /// <summary>Called when proposed records were appended.</summary>
    public void Appended(long lastOffset)
    {
        VoterChange change = ((LeaderRole)quorum.Role).Change!;
        change.Offset = lastOffset;
        if (change.Request is RaftUpdateVoterRequest update)
            fetches.HeardFrom(update.Voter.Key);
        // The sender is a follower that must fetch before the change can be committed.
        if (change.Request is RaftUpdateVoterRequest or RaftAddVoterRequest { AckWhenCommitted: false })
            Answer(change, default);
    }

    /// <summary>
    /// Proposes a confirmed change, completes a committed one, answers one that takes too long, and lets a leader resign that is not a
    /// voter any more.
    /// </summary>
    public void Poll(Schedule schedule)
    {
        if (quorum.Role is not LeaderRole leader)
            return;
        if (leader.Change is { } change)
        {
            if (change.Confirmation is { } confirmation)
                Confirm(leader, change, confirmation, schedule);
            else if (change.Offset >= 0 && leader.HighWatermark > change.Offset)
                Complete(leader);
            else if (change.DeadlineMs <= quorum.NowMs)
                Expire(leader, change);
        }

        if (!quorum.IsVoter && quorum.Voters.CurrentOffset < leader.HighWatermark)
            quorum.Resign();
    }

    private void Start(LeaderRole leader, VoterChange change)
    {
        leader.Change = change;
        switch (change.Request)
        {
            case RaftRemoveVoterRequest remove:
                change.Confirmation = new(quorum.Voters.Current.Without(remove.Voter.Id), quorum.NowMs, quorum.Log.EndOffset);
                break;
            case RaftUpgradeRequest upgrade:
                Propose(
                    change,
                    new KRaftVersionChange(upgrade.Level),
                    new VotersChange(leader.Reported.WithUpdated(quorum.Options.LocalVoter))
                );
                break;
            default:
                quorum.Send(Asked(change)!, new RaftVersionsRequest());
                break;
        }
    }

    private void Confirm(LeaderRole leader, VoterChange change, VoterConfirmation confirmation, Schedule schedule)
    {
        List<VoterNode> missing = confirmation.Missing(leader, quorum.Local);
        if (confirmation.Suffices(missing))
            Propose(change, new VotersChange(confirmation.Next));
        else if (VoterChangeRules.CheckEndpoint(confirmation) is { } wrong)
            Fail(leader, wrong);
        else if (change.DeadlineMs <= quorum.NowMs)
            Fail(leader, VoterChangeRules.Unconfirmed(confirmation, missing));
        else
        {
            foreach (VoterNode voter in missing.Where(voter => confirmation.AnswerOf(voter.Id) != ErrorCode.None))
            {
                if (quorum.Requests.CanSend(voter.Id, quorum.NowMs))
                {
                    quorum.Send(voter, new RaftBeginEpochRequest(voter.Key, quorum.Local.Id, quorum.Epoch, quorum.Options.LocalEndpoints));
                    confirmation.Asked(voter.Id);
                }

                schedule.NoLaterThan(quorum.Requests.ReadyAt(voter.Id));
            }
        }
    }

    private void Propose(VoterChange change, params ImmutableArray<ControlRecord> records)
    {
        (change.Confirmation, change.IsProposed, change.DeadlineMs) = (null, true, quorum.NowMs + quorum.Options.RequestTimeoutMs);
        quorum.Effects.Add(new ProposeControlBatch(quorum.Epoch, records));
    }

    // Once the records are proposed they may be committed later. Until they are appended, the next change could not be checked against
    // them.
    private void Expire(LeaderRole leader, VoterChange change)
    {
        string? outlook = change.IsProposed ? "The change is not committed yet, and may still take effect" : null;
        Answer(change, new VoterChangeRefusal(ErrorCode.RequestTimedOut, outlook));
        if (change.IsProposed && change.Offset < 0)
            change.DeadlineMs = long.MaxValue;
        else
            leader.Change = null;
    }

    private void Complete(LeaderRole leader) => Fail(leader, default);

    private void Fail(LeaderRole leader, VoterChangeRefusal reason)
    {
        Answer(leader.Change!, reason);
        leader.Change = null;
    }

    private void Answer(VoterChange change, VoterChangeRefusal reason)
    {
        if (change.Token is { } token)
            Respond(token, reason);
        change.Token = null;
    }

    private bool ChangesNothing(RaftVoterChangeRequest request) =>
        request switch
        {
            RaftUpdateVoterRequest update => update.Voter.Id == quorum.Local.Id
                || update.Voter.Equals(quorum.Voters.Current.Find(update.Voter.Id)),
            RaftUpgradeRequest upgrade => upgrade.ValidateOnly || upgrade.Level == quorum.Voters.KRaftVersion,
            _ => false,
        };

    // The voter whose versions the change waits for.
    private static VoterNode? Asked(VoterChange change) =>
        change switch
        {
            { IsProposed: true } or { Confirmation: not null } => null,
            { Request: RaftAddVoterRequest add } => add.Voter,
            { Request: RaftUpdateVoterRequest update } => update.Voter,
            _ => null,
        };

    private ErrorCode? CheckLeader(RaftVoterChangeRequest request)
    {
        if (request is RaftUpdateVoterRequest update && update.Epoch != quorum.Epoch)
            return update.Epoch < quorum.Epoch ? ErrorCode.FencedLeaderEpoch : ErrorCode.UnknownLeaderEpoch;
        if (quorum.Role is not LeaderRole)
            return ErrorCode.NotLeaderOrFollower;
        return quorum.IsStopping ? ErrorCode.BrokerNotAvailable : null;
    }

    private void Respond(long token, VoterChangeRefusal reason) =>
        quorum.Effects.Add(
            new SendResponse(
                token,
                new RaftVoterChangeResponse(reason.Error, quorum.Role.LeaderId, quorum.Epoch, reason.Message)
                {
                    LeaderEndpoints = quorum.LeaderEndpoints,
                }
            )
        );
}

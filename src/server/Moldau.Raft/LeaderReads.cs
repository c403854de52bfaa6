using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>
/// Answers requests for the read index (Raft dissertation, section 6.4): the high watermark of a leader that had no successor when the
/// request arrived. Nothing is written to the log for them.
/// </summary>
/// <remarks>
/// The voters are asked with BeginQuorumEpoch. Their fetches would not do: one that arrives now may have been sent before a pause of the
/// leader, and before the election of another one. A commit of a record that was appended after the request does, which serves a leader
/// that cannot connect to the voters while they fetch from it.
/// </remarks>
internal sealed class LeaderReads(Quorum quorum)
{
    public void Handle(long token)
    {
        if (quorum.Role is not LeaderRole leader)
            Respond(token, ErrorCode.NotLeaderOrFollower, -1);
        else if (!leader.Reads.TryAdd(token))
            Respond(token, ErrorCode.BrokerNotAvailable, -1);
    }

    /// <summary>Ends the inquiries that a majority has confirmed, and asks the voters for the next one.</summary>
    public void Poll(Schedule schedule)
    {
        if (quorum.Role is not LeaderRole leader)
            return;
        while (leader.Reads.IsOpen && IsConfirmed(leader))
        {
            foreach (long token in leader.Reads.EndInquiry())
                Respond(token, ErrorCode.None, leader.HighWatermark);
        }

        if (leader.Reads.IsOpen)
            Ask(leader.Reads, schedule);
    }

    private bool IsConfirmed(LeaderRole leader)
    {
        long logEnd = leader.Reads.LogEnd ??= quorum.Log.EndOffset;
        // Until a record of this epoch is committed, the leader does not know what its predecessors have committed.
        return leader.HighWatermark > logEnd || (leader.HighWatermark >= 0 && HasMajority(leader.Reads));
    }

    private bool HasMajority(PendingReads reads) =>
        quorum.Voters.Current.Nodes.Count(voter => voter.Is(quorum.Local) || reads.HasConfirmed(voter.Id))
        >= quorum.Voters.Current.Majority;

    private void Ask(PendingReads reads, Schedule schedule)
    {
        foreach (VoterNode voter in quorum.Voters.Current.Nodes)
        {
            if (voter.Is(quorum.Local) || reads.HasConfirmed(voter.Id))
                continue;
            if (quorum.Requests.CanSend(voter.Id, quorum.NowMs))
            {
                quorum.Send(voter, new RaftBeginEpochRequest(voter.Key, quorum.Local.Id, quorum.Epoch, quorum.Options.LocalEndpoints));
                reads.Asked(voter.Id);
            }

            schedule.NoLaterThan(quorum.Requests.ReadyAt(voter.Id));
        }
    }

    private void Respond(long token, ErrorCode error, long highWatermark) =>
        quorum.Effects.Add(
            new SendResponse(
                token,
                new RaftFetchResponse(
                    error,
                    quorum.Role.LeaderId,
                    quorum.Epoch,
                    highWatermark,
                    quorum.Log.StartOffset,
                    FetchCheck.Valid,
                    null
                )
                {
                    LeaderEndpoints = quorum.LeaderEndpoints,
                }
            )
        );
}

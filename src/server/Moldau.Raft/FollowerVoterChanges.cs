using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>
/// The changes of the voter set that a follower asks for: its own endpoints, versions and directory, and with auto-join (KIP-1186) its own
/// entry.
/// </summary>
internal sealed class FollowerVoterChanges(Quorum quorum, LeaderDiscovery discovery)
{
    /// <summary>Returns the request that is due; null if there is none.</summary>
    public RaftVoterChangeRequest? Next(FollowerRole follower)
    {
        if (follower.ReportMs > quorum.NowMs || quorum.IsStopping || quorum.Options.LocalEndpoints.Count == 0)
            return null;
        follower.ReportMs = quorum.NowMs + quorum.Options.ReportPeriodMs;
        VoterNode local = quorum.Options.LocalVoter;
        VoterNode? entry = quorum.Voters.Current.Find(local.Id);
        bool isInLog = quorum.Voters.KRaftVersion > 0;
        // Every new leader needs the report at kraft.version 0, for the upgrade to 1.
        if (quorum.IsVoter)
            return (isInLog ? !local.Equals(entry) : !follower.HasReported) ? new RaftUpdateVoterRequest(local, quorum.Epoch) : null;
        if (!isInLog || !quorum.Options.AutoJoin)
            return null;
        // An entry with the same node id is this node before it got another disk.
        return entry is null ? new RaftAddVoterRequest(local, AckWhenCommitted: false) : new RaftRemoveVoterRequest(entry.Key);
    }

    public bool HandleAnswer(RaftVoterChangeResponse response)
    {
        bool isUpdate = response.Epoch != RaftVoterChangeResponse.NoEpoch;
        if (isUpdate && discovery.TryHandle(response) is { } handled)
            return handled;
        if (quorum.Role is not FollowerRole follower)
            return true;
        if (isUpdate && response.Error is ErrorCode.None or ErrorCode.UnsupportedVersion)
        {
            follower.HasReported = true;
            follower.LeaderAnswered(quorum.NowMs + quorum.Options.FetchTimeoutMs);
        }

        // The leader may be busy with another change. The next report repeats the request.
        return response.Error
            is ErrorCode.None
                or ErrorCode.UnsupportedVersion
                or ErrorCode.RequestTimedOut
                or ErrorCode.DuplicateVoter
                or ErrorCode.VoterNotFound;
    }
}

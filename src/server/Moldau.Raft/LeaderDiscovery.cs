using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>Updates epoch and leader of this replica from the messages of other replicas, which all contain them.</summary>
internal sealed class LeaderDiscovery(Quorum quorum)
{
    /// <summary>Returns whether a request addresses this replica, or no particular voter.</summary>
    public bool IsMeantForLocal(ReplicaKey? voter) =>
        voter is not { } key
        || key.Id < 0
        || (key.Id == quorum.Local.Id && (!key.HasDirectory || key.DirectoryId == quorum.Local.DirectoryId));

    /// <summary>
    /// Handles a voter that leads the epoch of another leader, which only a voter that has forgotten its vote can have elected. Two logs
    /// with that epoch would seem to match to Apache Kafka, so a replica with such records refuses, and any other asks for a new epoch.
    /// </summary>
    public void CheckSecondLeader(int leaderId, int epoch)
    {
        if (
            epoch != quorum.Epoch
            || quorum.Role is not (FollowerRole or UnattachedRole or ProspectiveRole)
            || quorum.Role.LeaderId < 0
            || quorum.Role.LeaderId == leaderId
            || quorum.Voters.Current.Find(leaderId) is null
        )
            return;
        if (quorum.Log.LastEpoch == epoch)
            quorum.Effects.Add(new RefuseLeader(leaderId, quorum.Log.EndOfEpoch(epoch - 1).Offset));
        else
            quorum.BecomeUnattached(epoch + 1);
    }

    /// <summary>
    /// Adopts a higher epoch, or the leader of the current epoch if it was unknown. Returns false if the message has a different leader for
    /// the current epoch.
    /// </summary>
    public bool TryFollow(int leaderId, int epoch, IReadOnlyList<VoterEndpoint> endpoints)
    {
        int known = quorum.Role.LeaderId;
        if (epoch < quorum.Epoch)
            return true;
        if (epoch == quorum.Epoch)
        {
            if (leaderId < 0 || (leaderId == known && quorum.Role is not UnattachedRole))
                return true;
            if (known >= 0 && leaderId != known)
                return false;
            // A replica always knows that it is the leader, so this message is wrong.
            if (leaderId == quorum.Local.Id)
                return false;
        }

        if (leaderId >= 0 && leaderId != quorum.Local.Id && Locate(leaderId, endpoints) is { } leader)
            quorum.BecomeFollower(epoch, leader);
        else if (epoch > quorum.Epoch)
            quorum.BecomeUnattached(epoch, leaderId == quorum.Local.Id ? ElectionState.NoLeader : leaderId);
        return true;
    }

    /// <summary>
    /// Handles epoch, leader and common errors of a response. Returns null if the caller should process its content. Otherwise returns
    /// whether the request was successful; after a failure the next request is delayed.
    /// </summary>
    public bool? TryHandle(RaftResponse response)
    {
        if (response.Error == ErrorCode.UnknownLeaderEpoch)
            return false;
        if (response.Epoch < quorum.Epoch)
            return true;
        bool isNewer = response.Epoch > quorum.Epoch || response.Error is ErrorCode.FencedLeaderEpoch or ErrorCode.NotLeaderOrFollower;
        if (isNewer)
            return TryFollow(response.LeaderId, response.Epoch, response.LeaderEndpoints)
                && response.Error != ErrorCode.NotLeaderOrFollower;

        // After a restart, a replica may know the id of the leader but not its endpoints.
        if (response.LeaderId >= 0 && (quorum.Role.LeaderId < 0 || quorum.Role is UnattachedRole))
        {
            if (!TryFollow(response.LeaderId, response.Epoch, response.LeaderEndpoints))
                return false;
            return response.Error == ErrorCode.None ? null : true;
        }

        return response.Error is ErrorCode.BrokerNotAvailable or ErrorCode.InvalidRequest or ErrorCode.InvalidVoterKey ? false : null;
    }

    private VoterNode? Locate(int leaderId, IReadOnlyList<VoterEndpoint> endpoints)
    {
        VoterNode? voter = quorum.Voters.Current.Find(leaderId);
        if (endpoints.Count > 0)
            return new VoterNode(voter?.Key ?? new ReplicaKey(leaderId, Uuid.Zero), endpoints, 0, 0);
        return voter is { Endpoints.Count: > 0 } ? voter : null;
    }
}

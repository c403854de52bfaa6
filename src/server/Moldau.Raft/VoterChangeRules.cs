using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>The reason for which a change of the voter set is refused.</summary>
internal readonly record struct VoterChangeRefusal(ErrorCode Error, string? Message = null);

/// <summary>
/// Decides whether a leader can start a change of the voter set. Two voter sets have overlapping majorities only if they differ in one
/// voter. So there is one change at a time, and only after the previous set is committed and a record of the leader's own epoch shows that
/// no other leader can commit another set (KIP-853). Codes and messages are those of Kafka, where it has the rule.
/// </summary>
internal static class VoterChangeRules
{
    /// <summary>
    /// How recently a new voter must have had all records of the leader. Otherwise commits could stop until it has caught up.
    /// </summary>
    private const long CaughtUpMs = 3_600_000;

    /// <summary>Returns why a request is refused; null if the change can start.</summary>
    public static VoterChangeRefusal? Check(RaftVoterChangeRequest request, LeaderRole leader, Quorum quorum) =>
        CheckContent(request, quorum.Options)
        ?? CheckLeader(leader)
        ?? CheckLevel(request, quorum.Voters)
        ?? (
            request switch
            {
                RaftAddVoterRequest add => CheckCommitted(leader, quorum.Voters) ?? CheckNew(add.Voter.Key, leader, quorum),
                RaftRemoveVoterRequest remove => CheckCommitted(leader, quorum.Voters) ?? CheckRemoved(remove.Voter, quorum.Voters.Current),
                RaftUpdateVoterRequest update => (quorum.Voters.KRaftVersion > 0 ? CheckCommitted(leader, quorum.Voters) : null)
                    ?? CheckUpdated(update.Voter, quorum),
                RaftUpgradeRequest upgrade => CheckUpgrade(upgrade.Level, leader, quorum),
                _ => null,
            }
        );

    /// <summary>
    /// How recently a new voter must have fetched. Otherwise it may be a directory that the node no longer has. Replicas fetch at least
    /// twice a second.
    /// </summary>
    private const long ActiveMs = 10_000;

    /// <summary>Returns whether a replica has had all records of the leader recently, and still fetches.</summary>
    public static bool IsCaughtUp(ReplicaKey key, LeaderRole leader, long nowMs) =>
        leader.Progress.Of(key) is { LastCaughtUpMs: >= 0 } replica
        && nowMs - replica.LastCaughtUpMs <= CaughtUpMs
        && nowMs - replica.LastFetchMs <= ActiveMs
        && !leader.Progress.Observers.Any(other => other.Key.Id == key.Id && other.LastFetchMs > replica.LastFetchMs);

    /// <summary>Returns the refusal of a voter that is behind.</summary>
    public static VoterChangeRefusal Lagging(ReplicaKey voter) =>
        new(ErrorCode.RequestTimedOut, $"Aborted add voter operation for {voter} since it is lagging behind");

    /// <summary>Returns the refusal of a new voter at whose endpoint something else answers; null if that has not happened.</summary>
    public static VoterChangeRefusal? CheckEndpoint(VoterConfirmation confirmation)
    {
        if (confirmation.Added is not { } voter)
            return null;
        string endpoints = string.Join(", ", voter.Endpoints.Select(static each => $"{each.Host}:{each.Port}"));
        return confirmation.AnswerOf(voter.Id) switch
        {
            ErrorCode.UnsupportedVersion => new VoterChangeRefusal(
                ErrorCode.InvalidRequest,
                $"{endpoints} is not a controller listener. A voter needs controller in its process.roles"
            ),
            ErrorCode.InvalidVoterKey => new VoterChangeRefusal(
                ErrorCode.InvalidRequest,
                $"The controller at {endpoints} is not node {voter.Id} with the directory {voter.Key.DirectoryId}"
            ),
            _ => null,
        };
    }

    /// <summary>Returns the refusal of a change for which too few voters were confirmed in time.</summary>
    public static VoterChangeRefusal Unconfirmed(VoterConfirmation confirmation, List<VoterNode> missing)
    {
        // Retriable, as in Kafka: a node that has just started may be slow.
        if (confirmation.Added is { } added && missing.Contains(added))
            return Lagging(added.Key);
        return new(
            ErrorCode.InvalidRequest,
            $"Nothing was changed: the voters {Ids(confirmation.Next.Nodes)} would have no majority, because these do not answer the "
                + $"leader or are behind it: {Ids(missing)}. Start them first or, if they are lost, remove them"
        );

        static string Ids(IEnumerable<VoterNode> voters) => string.Join(", ", voters.Select(static each => each.Id));
    }

    private static VoterChangeRefusal? CheckContent(RaftVoterChangeRequest request, RaftOptions options)
    {
        VoterNode? node = request switch
        {
            RaftAddVoterRequest add => add.Voter,
            RaftUpdateVoterRequest update => update.Voter,
            _ => null,
        };
        ReplicaKey? key = (request as RaftRemoveVoterRequest)?.Voter ?? node?.Key;
        string what = request switch
        {
            RaftAddVoterRequest => "Add",
            RaftRemoveVoterRequest => "Remove",
            _ => "Update",
        };
        if (key is { } voter && (voter.Id < 0 || !voter.HasDirectory))
            return new VoterChangeRefusal(ErrorCode.InvalidRequest, $"{what} voter request didn't include a valid voter");
        string listener = options.LocalEndpoints.Count > 0 ? options.LocalEndpoints[0].Listener : "";
        return
            node is null || node.Endpoints.Any(endpoint => string.Equals(endpoint.Listener, listener, StringComparison.OrdinalIgnoreCase))
            ? null
            : new VoterChangeRefusal(
                ErrorCode.InvalidRequest,
                $"{what} voter request didn't include the endpoint for the default listener {listener}"
            );
    }

    private static VoterChangeRefusal? CheckLeader(LeaderRole leader)
    {
        if (leader.Change is not null)
            return new VoterChangeRefusal(
                ErrorCode.RequestTimedOut,
                "Request timed out waiting for leader to handle previous voter change request"
            );
        return leader.HighWatermark >= 0
            ? null
            : new VoterChangeRefusal(
                ErrorCode.RequestTimedOut,
                "Request timed out waiting for leader to establish HWM and fence previous voter changes"
            );
    }

    private static VoterChangeRefusal? CheckLevel(RaftVoterChangeRequest request, VoterHistory voters)
    {
        string? what = request switch
        {
            RaftAddVoterRequest => "adding",
            RaftRemoveVoterRequest => "removing",
            _ => null,
        };
        return what is null || voters.KRaftVersion > 0
            ? null
            : new VoterChangeRefusal(
                ErrorCode.UnsupportedVersion,
                $"Cluster doesn't support {what} voter because the kraft.version feature is {voters.KRaftVersion}"
            );
    }

    private static VoterChangeRefusal? CheckCommitted(LeaderRole leader, VoterHistory voters) =>
        voters.CurrentOffset is { } offset && offset < leader.HighWatermark
            ? null
            : new VoterChangeRefusal(
                ErrorCode.RequestTimedOut,
                $"Request timed out waiting for voters to commit the latest voter change at {voters.CurrentOffset} with HWM {leader.HighWatermark}"
            );

    private static VoterChangeRefusal? CheckNew(ReplicaKey voter, LeaderRole leader, Quorum quorum)
    {
        VoterSet voters = quorum.Voters.Current;
        if (voters.Find(voter.Id) is not null)
            return new VoterChangeRefusal(
                ErrorCode.DuplicateVoter,
                $"The voter id for {voter} is already part of the set of voters {voters}."
            );
        if (voters.Count >= Limits.Voters)
            return new VoterChangeRefusal(ErrorCode.InvalidRequest, $"The quorum has {Limits.Voters} voters, which is the maximum");
        if (!IsCaughtUp(voter, leader, quorum.NowMs))
            return Lagging(voter);
        return quorum.Requests.CanSend(voter.Id, quorum.NowMs)
            ? null
            : new VoterChangeRefusal(ErrorCode.RequestTimedOut, $"New voter {voter} is not ready to receive requests");
    }

    // The last voter is reported as not found, like in Kafka.
    private static VoterChangeRefusal? CheckRemoved(ReplicaKey voter, VoterSet voters) =>
        voters.Count > 1 && voters.Find(voter.Id)?.Key == voter
            ? null
            : new VoterChangeRefusal(ErrorCode.VoterNotFound, $"Cannot remove voter {voter} from the set of voters {voters}");

    private static VoterChangeRefusal? CheckUpdated(VoterNode voter, Quorum quorum)
    {
        if (!voter.Supports(quorum.Voters.KRaftVersion))
            return new VoterChangeRefusal(ErrorCode.InvalidRequest);
        if (quorum.Voters.Current.Find(voter.Id)?.Is(voter.Key) != true)
            return new VoterChangeRefusal(ErrorCode.VoterNotFound);
        // The leader has written its own endpoints when it was elected.
        if (voter.Id == quorum.Local.Id)
            return voter.Equals(quorum.Options.LocalVoter) ? null : new VoterChangeRefusal(ErrorCode.InvalidRequest);
        return quorum.Requests.CanSend(voter.Id, quorum.NowMs) ? null : new VoterChangeRefusal(ErrorCode.RequestTimedOut);
    }

    private static VoterChangeRefusal? CheckUpgrade(short level, LeaderRole leader, Quorum quorum)
    {
        short current = quorum.Voters.KRaftVersion;
        if (level < current)
            return new VoterChangeRefusal(
                ErrorCode.InvalidUpdateVersion,
                $"Invalid upgrade of kraft.version from version {current} to {level} because the new version is a downgrade"
            );
        if (level == current)
            return null;
        VoterNode? missing = leader.Reported.Nodes.FirstOrDefault(voter =>
            voter.Id != quorum.Local.Id && !(voter.Key.HasDirectory && voter.Supports(level))
        );
        if (missing is null && level <= quorum.Options.MaxKRaftVersion)
            return null;
        return new VoterChangeRefusal(
            ErrorCode.InvalidUpdateVersion,
            $"Invalid upgrade of kraft.version to {level} because not all of the voters support it"
        );
    }
}

using Moldau.Protocol;

namespace Moldau.Raft.Roles;

/// <summary>
/// Collects the evidence that a voter set can commit, before the leader proposes it. The set applies from its record on, so that one
/// without a majority ends the quorum, and cannot be taken back (docs/design/services.md#guards).
/// </summary>
/// <remarks>
/// A voter is confirmed when it has accepted a BeginQuorumEpoch that was sent for this change, which shows that the replica at its endpoint
/// is that voter and runs now, and has fetched what the leader had when the change began.
/// </remarks>
/// <param name="next">The voters after the change.</param>
/// <param name="sinceMs">When the confirmation began.</param>
/// <param name="logEnd">The end of the leader's log at that time.</param>
internal sealed class VoterConfirmation(VoterSet next, long sinceMs, long logEnd)
{
    // Null until the voter answers.
    private readonly SortedDictionary<int, ErrorCode?> answers = [];

    public VoterSet Next => next;

    /// <summary>Gets the voter that is added, which has to be confirmed itself; null if one is removed.</summary>
    public VoterNode? Added { get; init; }

    /// <summary>Gets whether the added voter has sent the request, and so does not fetch until it is answered.</summary>
    public bool IsAutoJoin { get; init; }

    /// <summary>Called when a voter is asked.</summary>
    public void Asked(int voterId) => answers[voterId] = null;

    /// <summary>Called when a node has answered BeginQuorumEpoch. The response to an earlier request proves nothing.</summary>
    public void Answered(int voterId, ErrorCode error)
    {
        if (answers.ContainsKey(voterId))
            answers[voterId] = error;
    }

    /// <summary>Returns the latest answer of a voter; null if there is none.</summary>
    public ErrorCode? AnswerOf(int voterId) => answers.GetValueOrDefault(voterId);

    /// <summary>Returns the voters of the next set that are not confirmed.</summary>
    public List<VoterNode> Missing(LeaderRole leader, ReplicaKey local) =>
        [.. next.Nodes.Where(voter => !voter.Is(local) && !(AnswerOf(voter.Id) == ErrorCode.None && HasFetched(leader, voter)))];

    /// <summary>Returns whether the change can be proposed although some voters are not confirmed.</summary>
    public bool Suffices(List<VoterNode> missing) =>
        next.Count - missing.Count >= next.Majority && !missing.Exists(voter => voter.Id == Added?.Id);

    private bool HasFetched(LeaderRole leader, VoterNode voter) =>
        (IsAutoJoin && voter.Id == Added?.Id)
        || (leader.Progress.Of(voter.Key) is { } replica && replica.LastFetchMs >= sinceMs && replica.EndOffset >= logEnd);
}

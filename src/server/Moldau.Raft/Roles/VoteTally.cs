namespace Moldau.Raft.Roles;

/// <summary>Counts the responses to vote requests.</summary>
internal sealed class VoteTally
{
    private readonly VoterSet voters;
    private readonly SortedDictionary<int, bool> answers = [];
    private readonly SortedSet<int> askedAgain = [];

    public VoteTally(VoterSet voters, ReplicaKey local)
    {
        this.voters = voters;
        if (voters.Contains(local))
            answers[local.Id] = true;
    }

    /// <summary>Gets whether a majority has granted its vote.</summary>
    public bool IsGranted => answers.Values.Count(granted => granted) >= voters.Majority;

    /// <summary>Gets whether so many voters have refused that a majority is impossible.</summary>
    public bool IsRejected => voters.Count - answers.Values.Count(granted => !granted) < voters.Majority;

    /// <summary>Gets whether a voter has refused.</summary>
    public bool HasRefusal => answers.ContainsValue(false);

    /// <summary>Gets the voters that have granted their vote, ordered by id.</summary>
    public IEnumerable<int> Granting => answers.Where(answer => answer.Value).Select(answer => answer.Key);

    /// <summary>Gets the voters that have not answered.</summary>
    public IEnumerable<VoterNode> Unanswered => voters.Nodes.Where(voter => !answers.ContainsKey(voter.Id));

    /// <summary>Forgets the refusal of a voter that has lost its leader since. Only once, because it may have another reason.</summary>
    public void AskAgain(int voterId)
    {
        if (answers.TryGetValue(voterId, out bool granted) && !granted && askedAgain.Add(voterId))
            answers.Remove(voterId);
    }

    /// <summary>
    /// Records a response. A granted vote remains granted, since a voter may refuse a repeated request after it has moved on.
    /// </summary>
    public void Record(int voterId, bool granted)
    {
        if (voters.Find(voterId) is null)
            return;
        answers[voterId] = granted || (answers.TryGetValue(voterId, out bool before) && before);
    }
}

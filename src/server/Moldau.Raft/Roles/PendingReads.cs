namespace Moldau.Raft.Roles;

/// <summary>
/// Holds the requests for the read index that wait at a leader. One inquiry among the voters serves all requests that have arrived
/// before it began. Their number is limited.
/// </summary>
internal sealed class PendingReads
{
    private readonly SortedSet<int> asked = [],
        confirmed = [];
    private List<long> current = [],
        next = [];

    /// <summary>Gets whether an inquiry is in progress.</summary>
    public bool IsOpen => current.Count > 0;

    /// <summary>Gets or sets the end of the leader's log when the inquiry began; null until the leader has noted it.</summary>
    public long? LogEnd { get; set; }

    /// <summary>Adds the token of a request to the next inquiry. Returns false if there are too many.</summary>
    public bool TryAdd(long token)
    {
        if (next.Count >= Limits.ParkedFetches)
            return false;
        next.Add(token);
        if (!IsOpen)
            EndInquiry();
        return true;
    }

    /// <summary>Called when a voter is asked in this inquiry.</summary>
    public void Asked(int voterId) => asked.Add(voterId);

    /// <summary>Called when a voter has accepted the epoch. The response to a request from before the inquiry proves nothing.</summary>
    public void Accepted(int voterId)
    {
        if (asked.Contains(voterId))
            confirmed.Add(voterId);
    }

    /// <summary>Returns whether a voter was in the leader's epoch at some time in this inquiry.</summary>
    public bool HasConfirmed(int voterId) => confirmed.Contains(voterId);

    /// <summary>Begins the next inquiry, and returns the tokens of the one that has ended.</summary>
    public List<long> EndInquiry()
    {
        List<long> ended = current;
        (current, next, LogEnd) = (next, [], null);
        asked.Clear();
        confirmed.Clear();
        return ended;
    }

    /// <summary>Removes and returns the tokens of all inquiries.</summary>
    public List<long> TakeAll() => [.. EndInquiry(), .. EndInquiry()];
}

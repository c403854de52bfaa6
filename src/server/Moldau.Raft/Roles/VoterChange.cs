namespace Moldau.Raft.Roles;

/// <summary>A change of the voter set or of kraft.version that the leader is working on. There is one at a time.</summary>
/// <param name="token">The token of the request.</param>
/// <param name="request">The request.</param>
/// <param name="deadlineMs">When the request is answered REQUEST_TIMED_OUT.</param>
internal sealed class VoterChange(long token, RaftVoterChangeRequest request, long deadlineMs)
{
    public RaftVoterChangeRequest Request { get; } = request;

    /// <summary>Gets or sets the token of the request; null once it is answered.</summary>
    public long? Token { get; set; } = token;

    public long DeadlineMs { get; set; } = deadlineMs;

    /// <summary>Gets or sets the evidence that is being collected for other voters; null before, and once they are proposed.</summary>
    public VoterConfirmation? Confirmation { get; set; }

    /// <summary>Gets or sets whether the shell has been told to append the records.</summary>
    public bool IsProposed { get; set; }

    /// <summary>Gets or sets the offset of the last of these records; -1 until they are appended.</summary>
    public long Offset { get; set; } = -1;
}

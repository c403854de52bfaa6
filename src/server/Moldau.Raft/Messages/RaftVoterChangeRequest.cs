namespace Moldau.Raft;

/// <summary>Asks the leader to change the voter set or kraft.version (KIP-853).</summary>
public closed record RaftVoterChangeRequest : RaftRequest;

/// <summary>Adds a voter. The leader asks the voter itself for the versions that it supports.</summary>
/// <param name="Voter">The voter with its endpoints.</param>
/// <param name="AckWhenCommitted">Whether to respond when the change is committed, not when it is appended (KIP-1186).</param>
public sealed record RaftAddVoterRequest(VoterNode Voter, bool AckWhenCommitted) : RaftVoterChangeRequest;

/// <summary>Removes a voter.</summary>
/// <param name="Voter">The voter.</param>
public sealed record RaftRemoveVoterRequest(ReplicaKey Voter) : RaftVoterChangeRequest;

/// <summary>Updates the endpoints and versions of a voter, and at kraft.version 0 its directory, which the log does not contain.</summary>
/// <param name="Voter">The voter.</param>
/// <param name="Epoch">The epoch known to the sender.</param>
public sealed record RaftUpdateVoterRequest(VoterNode Voter, int Epoch) : RaftVoterChangeRequest;

/// <summary>Raises kraft.version.</summary>
/// <param name="Level">The new level.</param>
/// <param name="ValidateOnly">Whether to only check that it is possible.</param>
public sealed record RaftUpgradeRequest(short Level, bool ValidateOnly) : RaftVoterChangeRequest;

/// <summary>Asks a replica which levels of kraft.version it supports (ApiVersions).</summary>
public sealed record RaftVersionsRequest : RaftRequest;

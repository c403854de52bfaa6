using System.Collections.Immutable;

namespace Moldau.Raft;

/// <summary>A record that the Raft implementation itself writes into the metadata log.</summary>
public closed record ControlRecord;

/// <summary>The first record of an epoch. Nothing of the epoch is committed before this record.</summary>
/// <param name="LeaderId">Node id of the leader.</param>
/// <param name="Voters">The voters at the time of the election.</param>
/// <param name="GrantingVoters">The voters that voted for the leader.</param>
public sealed record LeaderChangeRecord(int LeaderId, ImmutableArray<int> Voters, ImmutableArray<int> GrantingVoters) : ControlRecord;

/// <summary>Changes kraft.version.</summary>
public sealed record KRaftVersionChange(short Level) : ControlRecord;

/// <summary>Changes the voter set.</summary>
public sealed record VotersChange(VoterSet Voters) : ControlRecord;

using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Fires when a member, or a pending member, has not sent anything for its session timeout.</summary>
internal sealed record SessionTimer(string GroupId, string MemberId) : GroupTimer;

/// <summary>Fires when the join phase of a group's rebalance ends.</summary>
internal sealed record JoinTimer(string GroupId) : GroupTimer;

/// <summary>Fires when members of a new generation have not asked for their assignment in time.</summary>
internal sealed record SyncTimer(string GroupId) : GroupTimer;

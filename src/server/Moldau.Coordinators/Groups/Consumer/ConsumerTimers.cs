using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Fires when a member has not sent a heartbeat for its session timeout.</summary>
internal sealed record MemberSessionTimer(string GroupId, string MemberId) : GroupTimer;

/// <summary>Fires when a member has not given up its partitions in time.</summary>
internal sealed record RevocationTimer(string GroupId, string MemberId) : GroupTimer;

/// <summary>Fires when a member with the classic protocol has not joined again in time.</summary>
internal sealed record RejoinTimer(string GroupId, string MemberId) : GroupTimer;

/// <summary>Fires when a member with the classic protocol has not asked for its assignment in time.</summary>
internal sealed record AssignmentTimer(string GroupId, string MemberId) : GroupTimer;

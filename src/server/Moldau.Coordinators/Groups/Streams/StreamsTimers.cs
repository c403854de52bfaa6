using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Fires when a member has not sent a heartbeat for its session timeout.</summary>
internal sealed record StreamsSessionTimer(string GroupId, string MemberId) : GroupTimer;

/// <summary>Fires when a group that had no members has waited long enough for more of them.</summary>
internal sealed record FirstAssignmentTimer(string GroupId) : GroupTimer;

/// <summary>Fires when a member has not given up its tasks in time.</summary>
internal sealed record TaskRevocationTimer(string GroupId, string MemberId) : GroupTimer;

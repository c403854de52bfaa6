namespace Moldau.Client.Groups.Heartbeats;

/// <summary>Represents the settings of a member.</summary>
/// <param name="Group">The name of the group.</param>
/// <param name="InstanceId">The name of a static member; null for a dynamic one.</param>
/// <param name="PollIntervalMax">The time between two polls after which the member leaves the group.</param>
internal sealed record MemberSettings(string Group, string? InstanceId, TimeSpan PollIntervalMax);

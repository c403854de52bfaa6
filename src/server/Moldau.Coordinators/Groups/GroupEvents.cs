using Moldau.Insight;

namespace Moldau.Coordinators.Groups;

/// <summary>Creates the events of groups, which are the same for every protocol.</summary>
public static class GroupEvents
{
    /// <summary>The reason of offsets that were deleted with OffsetDelete.</summary>
    public const string OnRequest = "a client has asked for it";

    internal static Occurrence Joined(string groupId, Cause cause) => Of(EventCatalog.MemberJoined, groupId, cause);

    internal static Occurrence Departed(string groupId, Cause cause) =>
        Of(cause.IsVoluntary ? EventCatalog.MemberLeft : EventCatalog.MemberRemoved, groupId, cause);

    internal static Occurrence RebalanceStarted(string groupId, Cause cause) => Of(EventCatalog.RebalanceStarted, groupId, cause);

    /// <summary>Creates the event for the end of a rebalance, whose duration is unknown if another coordinator has begun it.</summary>
    internal static Occurrence RebalanceCompleted(string groupId, int epoch, int members, long? durationMs) =>
        EventCatalog
            .RebalanceCompleted.Of(groupId)
            .With(EventField.Epoch, epoch)
            .With(EventField.Members, members)
            // The clock may have been set back.
            .With(EventField.DurationMs, durationMs < 0 ? null : durationMs);

    internal static Occurrence Migrated(string groupId, GroupType to, string reason) =>
        EventCatalog.GroupMigrated.Of(groupId).With(EventField.Protocol, to.Name()).With(EventField.Reason, reason);

    /// <summary>Creates the event for deleted offsets, from the topic of each.</summary>
    internal static Occurrence OffsetsDeleted(string groupId, IReadOnlyCollection<string> topics, string reason) =>
        EventCatalog
            .OffsetsDeleted.Of(groupId)
            .With(EventField.Topics, EventText.ListOf([.. topics.Distinct()]))
            .With(EventField.Offsets, topics.Count)
            .With(EventField.Reason, reason);

    /// <summary>Adds client id, user and address. Returns the occurrence.</summary>
    internal static Occurrence By(this Occurrence occurrence, RequestOrigin origin) =>
        occurrence
            .With(EventField.Client, origin.ClientId)
            .With(EventField.User, origin.User)
            .With(EventField.Address, AddressOf(origin.ClientHost));

    /// <summary>Returns the address in the host of a member, which has a slash in front.</summary>
    internal static string AddressOf(string clientHost) => clientHost.TrimStart('/');

    private static Occurrence Of(EventKind kind, string groupId, Cause cause) =>
        kind.Of(groupId)
            .With(EventField.Member, cause.Member?.Id)
            .With(EventField.Instance, cause.Member?.InstanceId)
            .With(EventField.Client, cause.Member?.ClientId)
            .With(EventField.Address, cause.Member is { } member ? AddressOf(member.ClientHost) : null)
            .With(EventField.Reason, cause.Reason)
            .With(EventField.Setting, cause.Setting)
            .With(EventField.Limit, cause.Limit);
}

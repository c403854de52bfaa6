namespace Moldau.Coordinators.Groups;

/// <summary>Represents a member as events name it.</summary>
internal readonly record struct NamedMember(string Id, string? InstanceId, string ClientId, string ClientHost);

/// <summary>Represents why a member comes or goes, or a rebalance begins.</summary>
/// <param name="Reason">
/// A phrase in which "it" is the member; null if nothing is known. Without ids or numbers, so that repeats are recognized.
/// </param>
/// <param name="Member">The member; null if none is the cause.</param>
/// <param name="Setting">The setting that was exceeded.</param>
/// <param name="Limit">Its value.</param>
internal sealed record Cause(string? Reason, NamedMember? Member = null, string? Setting = null, long? Limit = null)
{
    /// <summary>The setting of consumers that becomes their rebalance timeout.</summary>
    private const string PollInterval = "max.poll.interval.ms";

    public static readonly Cause TopicsChanged = new("its topics or their partitions have changed");

    /// <summary>Gets whether the member has left by itself.</summary>
    public bool IsVoluntary { get; init; }

    public static Cause SubscriptionChanged(NamedMember member) => new("it has changed its subscription", member);

    /// <summary>Returns the cause for a member that has left without saying why.</summary>
    public static Cause Left(NamedMember member) => new(null, member) { IsVoluntary = true };

    /// <summary>Returns the cause for a static member that has left for a while.</summary>
    public static Cause Away(NamedMember member) => Left(member) with { Reason = "it keeps its partitions until its session ends" };

    /// <summary>Returns the cause for a static member that has joined with a new id.</summary>
    public static Cause Returned(NamedMember member) => new("it takes over from the member with the same instance id", member);

    /// <summary>Returns the cause for a member whose session has ended.</summary>
    public static Cause Silent(NamedMember member, string setting, int timeoutMs) =>
        new("it has sent no heartbeat in time", member, setting, timeoutMs);

    /// <summary>Returns the cause for a member that has exceeded its rebalance timeout.</summary>
    public static Cause Slow(NamedMember member, string reason, int? timeoutMs) => new(reason, member, PollInterval, timeoutMs);

    /// <summary>Returns the cause for a member in a LeaveGroup request, whose reason is free text (KIP-800).</summary>
    /// <param name="member">The member.</param>
    /// <param name="isNamedById">Whether the request has the member id. Only administrators send an instance id alone.</param>
    /// <param name="reason">The reason in the request.</param>
    /// <param name="rebalanceTimeoutMs">The rebalance timeout of the member.</param>
    public static Cause OfLeaveGroup(NamedMember member, bool isNamedById, string? reason, int rebalanceTimeoutMs)
    {
        reason = string.IsNullOrEmpty(reason) ? null : reason;
        bool Says(string words) => reason?.Contains(words, StringComparison.OrdinalIgnoreCase) == true;
        if (!isNamedById || Says("removed by an admin"))
            return new Cause(reason ?? "an administrator has asked for it", member);
        // Java's consumer says "consumer poll timeout has expired."
        Cause cause = Says("poll timeout") || Says("max.poll") ? Slow(member, reason!, rebalanceTimeoutMs) : new Cause(reason, member);
        return cause with { IsVoluntary = true };
    }

    /// <summary>Returns this cause of a member's arrival as that of a rebalance.</summary>
    public Cause AsArrival() => this with { Reason = Reason is null ? "it has joined" : $"it has joined: {Reason}" };

    /// <summary>Returns this cause of a member's departure as that of a rebalance.</summary>
    public Cause AsDeparture() =>
        this with
        {
            Reason = $"{(IsVoluntary ? "it has left" : "it was removed")}{(Reason is null ? "" : ": ")}{Reason}",
        };
}

namespace Moldau.Coordinators.Groups;

/// <summary>
/// Decides when the members of a consumer, share or streams group send their next heartbeat, and when the next assignment may begin. A member
/// learns nothing between two heartbeats, so these times are how long a partition takes to move (docs/design/consumers.md#heartbeats).
/// </summary>
public sealed record GroupPace
{
    /// <summary>
    /// The interval of a member that waits for nothing. An idle consumer fetches as often (<c>fetch.max.wait.ms</c>), so that heartbeats at
    /// most double its requests.
    /// </summary>
    private const int RestingIntervalMs = 500;

    /// <summary>
    /// The round trips that an interval has room for. librdkafka gives up a heartbeat after one interval, and never learns of a longer one
    /// if all of them take more. Java's clients poll without a pause from then on.
    /// </summary>
    private const int RoundTripsPerInterval = 3;

    private const int LinkStepMs = 100;

    /// <summary>Gets <c>heartbeat.interval.ms</c>: the longest interval of heartbeats.</summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>Gets whether an operator has set <see cref="HeartbeatIntervalMs"/>. It then applies to members that wait for nothing.</summary>
    public bool IsHeartbeatIntervalSet { get; init; }

    /// <summary>
    /// Gets <c>moldau.rebalance.heartbeat.interval.ms</c>: the interval of a member that has something to give up or to wait for. Java's
    /// clients send no heartbeat within <c>retry.backoff.ms</c> of a response, which has the same default.
    /// </summary>
    public int RebalanceIntervalMs { get; init; } = 100;

    /// <summary>Gets the shortest pause between two assignments.</summary>
    public int MinAssignmentPauseMs { get; init; }

    /// <summary>Gets the longest pause between two assignments: <c>assignment.interval.ms</c> (KIP-1263).</summary>
    public int MaxAssignmentPauseMs { get; init; } = 1_000;

    /// <summary>Returns the interval for the response to a heartbeat.</summary>
    /// <param name="members">The members of the shard, which all cause load on its loop.</param>
    /// <param name="newsInMs">How soon the coordinator can have something new for the member; null if it waits for nothing.</param>
    /// <param name="roundTripMs">The round trip time of the member's link.</param>
    internal int NextHeartbeatMs(MemberCensus members, long? newsInMs, int roundTripMs = 0)
    {
        // In steps, because Java's clients log each change of the interval.
        long step = 1 + (members.Count - 1) / Limits.MembersAtFullPace;
        long intervalMs =
            newsInMs is { } soonestMs ? Math.Max(soonestMs, step * RebalanceIntervalMs)
            : IsHeartbeatIntervalSet ? HeartbeatIntervalMs
            : step * Math.Max(RestingIntervalMs, RebalanceIntervalMs);
        long linkMs = (long)RoundTripsPerInterval * roundTripMs / LinkStepMs * LinkStepMs;
        return (int)Math.Min(Math.Max(intervalMs, linkMs), HeartbeatIntervalMs);
    }

    /// <summary>Returns how long the next assignment has to wait; 0 if it may begin.</summary>
    /// <param name="sinceMs">The time since the last assignment; negative if the clock was set back.</param>
    /// <param name="last">The cost of the last assignment.</param>
    internal long UntilAssignmentMs(long sinceMs, AssignmentCost last) =>
        sinceMs < 0 ? 0 : Math.Max(0, Math.Min(Math.Max(last.PauseMs, MinAssignmentPauseMs), MaxAssignmentPauseMs) - sinceMs);
}

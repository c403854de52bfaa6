namespace Moldau.Coordinators;

/// <summary>Defines the limits of this project.</summary>
internal static class Limits
{
    /// <summary>
    /// Pending members of one group: clients that were given a member id and have not joined with it yet (KIP-394). Each has a timer of up
    /// to group.max.session.timeout.ms, so that clients that never join could otherwise fill the memory.
    /// </summary>
    public const int PendingMembersPerGroup = 10_000;

    /// <summary>
    /// Longest delay of a timer: 100 years. Intervals of up to 2^63-1 ms can be configured, which would overflow when added to the time.
    /// </summary>
    public const long TimerDelayMs = 100L * 365 * 24 * 60 * 60 * 1000;

    /// <summary>
    /// Shortest time until a group looks again whether a static member has joined. Clients choose the rebalance timeout: with 0 the timer
    /// would fire without a pause.
    /// </summary>
    public const int ShortestJoinWaitMs = 1_000;

    /// <summary>Time until the removal of a silent member is tried again after its records could not be written.</summary>
    public const int ExpiryRetryMs = 1_000;

    /// <summary>
    /// Members of a shard that get the shortest heartbeat intervals. With twice as many the intervals are twice as long, and so on, so that
    /// by default they add at most 500 heartbeats a second to a shard, and 2,500 while all its members wait.
    /// </summary>
    public const int MembersAtFullPace = 250;

    /// <summary>Changed topics that a shard compares with regular expressions itself. More are left to a computation.</summary>
    public const int TopicsMatchedAtOnce = 100;

    /// <summary>Entries by which the heap of timers may exceed twice the number of timers before it is rebuilt.</summary>
    public const int StaleTimers = 64;
}

namespace Moldau.Client.Groups;

/// <summary>
/// Represents the membership of a consumer in its group, in either protocol. Heartbeats run in the background, and their results are kept
/// until the caller polls.
/// </summary>
internal interface IGroupMembership
{
    /// <summary>Gets the commits of the member.</summary>
    OffsetCommits Commits { get; }

    /// <summary>Gets the lease, which accepted heartbeats renew.</summary>
    Lease Lease { get; }

    /// <summary>Gets whether an event requires a poll. Called for every record.</summary>
    bool NeedsCaller { get; }

    /// <summary>Gets whether <see cref="ConfirmAsync"/> is due before further records are returned.</summary>
    bool IsUnconfirmed { get; }

    /// <summary>Checks that no other consumer has replaced a static member. Returns false if the member has lost its partitions.</summary>
    /// <exception cref="KafkaException">FENCED_INSTANCE_ID: another consumer has replaced the member.</exception>
    Task<bool> ConfirmAsync(CancellationToken cancellation);

    /// <summary>Notes that the caller requests a record, which counts as a poll. Called for every record.</summary>
    void MarkActive();

    /// <summary>Notes a poll.</summary>
    /// <exception cref="KafkaException">FENCED_INSTANCE_ID: another consumer has replaced the member.</exception>
    void MarkPolled();

    /// <summary>Returns how the partitions were lost since the last call.</summary>
    MembershipLoss TakeLoss();

    /// <summary>Returns the generation for a commit. In the consumer protocol its number is the member epoch.</summary>
    /// <exception cref="KafkaException">The consumer is not a member of the group.</exception>
    Generation CommitGeneration();

    /// <summary>Returns whether a refused commit can be repeated in a new generation.</summary>
    /// <param name="refusedIn">The generation of the refused commit.</param>
    /// <param name="refusal">The error of the commit.</param>
    /// <param name="mayWait">Whether to wait for a rebalance in progress.</param>
    /// <param name="cancellation">Stops waiting.</param>
    Task<bool> RenewAsync(Generation refusedIn, KafkaException refusal, bool mayWait, CancellationToken cancellation);

    /// <summary>
    /// Leaves the group, so that the coordinator reassigns the partitions at once. A static member keeps them for its restart.
    /// </summary>
    Task LeaveAsync(string reason, CancellationToken cancellation);
}

namespace Moldau.Coordinators.Sharing;

/// <summary>Represents the settings of a share group that its partitions use, with Kafka's defaults. They may change at any time.</summary>
public sealed record ShareLimits
{
    /// <summary>The most offsets between the start and the end of a partition. Kafka's formats count those between in 32 bits.</summary>
    internal const long SpanMax = 2_000_000_000;

    /// <summary>Gets <c>share.record.lock.duration.ms</c>.</summary>
    public int LockDurationMs { get; init; } = 30_000;

    /// <summary>Gets <c>share.delivery.count.limit</c>.</summary>
    public int DeliveryLimit { get; init; } = 5;

    /// <summary>Gets <c>share.partition.max.record.locks</c>.</summary>
    public int RecordLocks { get; init; } = 2000;

    /// <summary>
    /// Gets whether <see cref="RecordLocks"/> limits the unfinished records. Otherwise it limits all records from the first unfinished one
    /// on, as in Kafka, because the state of a coordinator that does not join finished ranges would grow without a bound.
    /// </summary>
    public bool CountsUnfinished { get; init; }

    /// <summary>Gets how long records wait before they are delivered again.</summary>
    public ReleaseBackoff Backoff { get; init; } = ReleaseBackoff.Off;

    /// <summary>Gets <c>share.renew.acknowledge.enable</c>.</summary>
    public bool CanRenew { get; init; } = true;

    /// <summary>Gets whether records that could not be processed are copied to a dead letter queue.</summary>
    public bool HasDeadLetters { get; init; }

    /// <summary>Returns the next state of a record that a member gives back.</summary>
    internal DeliveryState AfterRelease(short deliveries) => deliveries < DeliveryLimit ? DeliveryState.Available : AfterRejection;

    /// <summary>Gets the state of a record that is not delivered again.</summary>
    internal DeliveryState AfterRejection => HasDeadLetters ? DeliveryState.Archiving : DeliveryState.Archived;
}

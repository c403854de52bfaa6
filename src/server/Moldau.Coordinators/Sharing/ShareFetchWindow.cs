namespace Moldau.Coordinators.Sharing;

/// <summary>Represents the offsets that a fetch may find records at.</summary>
/// <param name="First">The offset to read from.</param>
/// <param name="Last">The last offset that is of use.</param>
public readonly record struct ShareFetchWindow(long First, long Last);

/// <summary>Represents a batch that was read from the log.</summary>
/// <param name="First">The offset of its first record.</param>
/// <param name="Last">The offset of its last record.</param>
/// <param name="IsDelivered">Whether the group gets its records. Markers and records of aborted transactions are passed over.</param>
public readonly record struct LogBatch(long First, long Last, bool IsDelivered = true);

/// <summary>Represents what a member wants of a partition.</summary>
/// <param name="Member">The member id.</param>
/// <param name="Records">The number of records.</param>
/// <param name="IsExact">Whether it is a maximum. Otherwise whole batches are delivered, beyond the number if need be (KIP-1206).</param>
/// <param name="BatchSize">The size from which on records are acquired as batches of their own.</param>
public readonly record struct ShareFetchDemand(string Member, int Records, bool IsExact, int BatchSize)
{
    /// <summary>Gets whether the member gets records of other partitions too, so that it gets none for the last time.</summary>
    public bool HasOthers { get; init; }
}

/// <summary>Represents records that a member has got.</summary>
/// <param name="First">The offset of the first record.</param>
/// <param name="Last">The offset of the last record.</param>
/// <param name="Deliveries">How often they have been delivered, this time included.</param>
public readonly record struct AcquiredRecords(long First, long Last, short Deliveries);

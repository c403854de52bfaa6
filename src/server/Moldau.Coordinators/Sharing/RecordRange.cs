namespace Moldau.Coordinators.Sharing;

/// <summary>Represents consecutive records of a share partition that have everything in common.</summary>
/// <param name="First">The offset of the first record.</param>
/// <param name="Last">The offset of the last record.</param>
/// <param name="State">The state.</param>
/// <param name="Deliveries">How often the records have been delivered.</param>
internal readonly record struct RecordRange(long First, long Last, DeliveryState State, short Deliveries)
{
    /// <summary>Gets the member that has locked the records; null if none has.</summary>
    public string? Member { get; init; }

    /// <summary>Gets when the lock ends, by the clock of the operations.</summary>
    public long LockedUntilMs { get; init; }

    /// <summary>Gets the state that the records get when it has been written; null if they keep theirs.</summary>
    public DeliveryState? Next { get; init; }

    /// <summary>Gets the number of the write that changes the state to <see cref="Next"/>.</summary>
    public long Write { get; init; }

    /// <summary>
    /// Gets how many records were delivered together before they are isolated from each other (<see cref="RecordAcquisition"/>); 0 until then.
    /// </summary>
    public long IsolatedFrom { get; init; }

    public long Count => Last - First + 1;

    /// <summary>Gets whether the records can be delivered.</summary>
    public bool IsFree => State == DeliveryState.Available;

    /// <summary>Gets whether a member has locked the records, and has not acknowledged them yet.</summary>
    public bool IsHeld => State == DeliveryState.Acquired && Next is null;

    /// <summary>Gets the state as it will be written.</summary>
    public DeliveryState Outcome => Next ?? State;

    /// <summary>Returns the range with another state, which no member has locked.</summary>
    public RecordRange In(DeliveryState state) => new(First, Last, state, Deliveries) { IsolatedFrom = IsolatedFrom };

    public bool IsContinuedBy(in RecordRange next) =>
        Last + 1 == next.First && this with { Last = next.Last } == next with { First = First };
}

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

    /// <summary>Gets when the back-off of released records ends, by the clock of the operations; 0 if they do not wait.</summary>
    public long DueMs { get; init; }

    /// <summary>Gets what a member has said of records that become dead letters; null if it has not.</summary>
    public string? Cause { get; init; }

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
    public bool IsFree => State == DeliveryState.Available && DueMs == 0;

    /// <summary>Gets whether the records wait for the end of their back-off.</summary>
    public bool IsWaiting => State == DeliveryState.Available && DueMs != 0;

    /// <summary>Gets whether a member has locked the records, and has not acknowledged them yet.</summary>
    public bool IsHeld => State == DeliveryState.Acquired && Next is null;

    /// <summary>Gets the state as it will be written.</summary>
    public DeliveryState Outcome => Next ?? State;

    /// <summary>Returns the range with another state, which no member has locked.</summary>
    public RecordRange In(DeliveryState state) => new(First, Last, state, Deliveries) { IsolatedFrom = IsolatedFrom };

    /// <summary>Returns the range after the write of its acknowledgement has ended.</summary>
    public RecordRange AfterWrite(bool isSaved) =>
        isSaved ? In(Outcome) with { DueMs = DueMs, Cause = Cause } : this with { Next = null, Write = 0, DueMs = 0, Cause = null };

    /// <summary>Returns one range for this and the following one; null if they differ in something that still matters.</summary>
    public RecordRange? JoinedWith(in RecordRange next)
    {
        if (Last + 1 != next.First)
            return null;
        if (State.IsFinal() && next.State.IsFinal())
            return new RecordRange(First, next.Last, State.JoinedWith(next.State), Math.Max(Deliveries, next.Deliveries));
        RecordRange joined = this with { Last = next.Last };
        return joined == next with { First = First } ? joined : null;
    }
}

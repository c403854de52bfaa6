namespace Moldau.Coordinators.Sharing;

/// <summary>Specifies the state of a record in a share group, with the numbers that Kafka's records and messages have.</summary>
public enum DeliveryState : sbyte
{
    /// <summary>The record can be delivered, for the first time or again.</summary>
    Available = 0,

    /// <summary>A member has locked the record. Never written: after a change of the leader the record is available.</summary>
    Acquired = 1,

    /// <summary>A member has processed the record.</summary>
    Acknowledged = 2,

    /// <summary>The record is not delivered any more, and is being copied to the dead letter queue (KIP-1191).</summary>
    Archiving = 3,

    /// <summary>The record is not delivered any more: it was rejected, delivered too often, aborted, or does not exist.</summary>
    Archived = 4,
}

internal static class DeliveryStateExtensions
{
    /// <summary>Returns whether a record needs nothing more, so that the start of the partition may pass it.</summary>
    public static bool IsFinal(this DeliveryState state) => state is DeliveryState.Acknowledged or DeliveryState.Archived;

    /// <summary>Returns the state of a range that joins two final ones. It is acknowledged only if all its records are.</summary>
    public static DeliveryState JoinedWith(this DeliveryState state, DeliveryState other) =>
        state == other ? state : DeliveryState.Archived;
}

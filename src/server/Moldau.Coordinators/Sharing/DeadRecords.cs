namespace Moldau.Coordinators.Sharing;

/// <summary>Represents consecutive records that have to be copied to the dead letter queue.</summary>
/// <param name="FirstOffset">The offset of the first record.</param>
/// <param name="LastOffset">The offset of the last record.</param>
/// <param name="DeliveryCount">How often the records have been delivered.</param>
/// <param name="Cause">What their last member has said; null if nothing, or if it has told an earlier leader.</param>
public readonly record struct DeadRecords(long FirstOffset, long LastOffset, short DeliveryCount, string? Cause = null);

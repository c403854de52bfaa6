namespace Moldau.Coordinators.Sharing;

/// <summary>Specifies why a share group gives up records that nobody has accepted, and that get no dead letter.</summary>
public enum ShareLossCause
{
    /// <summary>Retention or DeleteRecords has removed them from the log.</summary>
    Deleted,

    /// <summary>They were delivered as often as the group allows, and it has no dead letter topic.</summary>
    DeliveryLimit,

    /// <summary>They were waiting for the dead letter topic when it was unset.</summary>
    DeadLettersUnset,

    /// <summary>A member has rejected them, and the group has no dead letter topic.</summary>
    Rejected,
}

/// <summary>Represents records that a share partition has given up.</summary>
/// <param name="Cause">Why.</param>
/// <param name="Records">Their number. Deleted offsets count, although some may have been markers or aborted records.</param>
/// <param name="FirstOffset">The lowest offset.</param>
/// <param name="LastOffset">The highest offset. Records between the two may have been processed.</param>
public readonly record struct ShareLoss(ShareLossCause Cause, long Records, long FirstOffset, long LastOffset);

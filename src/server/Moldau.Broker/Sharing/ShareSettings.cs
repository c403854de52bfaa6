using Moldau.Coordinators.Sharing;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Sharing;

/// <summary>Represents the configuration of a share group, as far as its partitions need it.</summary>
/// <param name="Limits">The settings of the partitions.</param>
/// <param name="ReadsCommitted">Whether the group gets no records of open and aborted transactions.</param>
/// <param name="Reset">Where the group begins in a partition: <c>earliest</c>, <c>latest</c> or <c>by_duration:</c>.</param>
internal sealed record ShareSettings(ShareLimits Limits, bool ReadsCommitted, string Reset)
{
    /// <summary>Gets how far back the group begins, in milliseconds; null if that does not depend on the time.</summary>
    public long? ResetBackMs => (long?)ShareOffsetReset.AgeOf(Reset)?.TotalMilliseconds;

    /// <summary>Gets the topic of the dead letter queue; empty if there is none.</summary>
    public string DeadLetterTopic { get; init; } = "";

    /// <summary>Gets whether the dead letter queue gets keys, values and headers, and not only the positions of the records.</summary>
    public bool CopiesRecords { get; init; }

    /// <summary>Reads the configuration of a group.</summary>
    /// <param name="group">The values of the group.</param>
    /// <param name="node">The values of the node, whose bounds may have been narrowed since the group set its own (KIP-1240).</param>
    /// <param name="canHaveDeadLetters">Whether <c>share.version</c> has dead letter queues.</param>
    public static ShareSettings From(ConfigValues group, ConfigValues node, bool canHaveDeadLetters)
    {
        string deadLetters = canHaveDeadLetters ? group.Get(GroupConfigKeys.ErrorsDeadletterqueueTopicName) ?? "" : "";
        return new ShareSettings(
            new ShareLimits
            {
                LockDurationMs = Math.Clamp(
                    group.Get(GroupConfigKeys.ShareRecordLockDurationMs),
                    node.Get(ShareGroupKeys.GroupShareMinRecordLockDurationMs),
                    node.Get(ShareGroupKeys.GroupShareMaxRecordLockDurationMs)
                ),
                DeliveryLimit = Math.Clamp(
                    group.Get(GroupConfigKeys.ShareDeliveryCountLimit),
                    node.Get(ShareGroupKeys.GroupShareMinDeliveryCountLimit),
                    node.Get(ShareGroupKeys.GroupShareMaxDeliveryCountLimit)
                ),
                RecordLocks = Math.Clamp(
                    group.Get(GroupConfigKeys.SharePartitionMaxRecordLocks),
                    node.Get(ShareGroupKeys.GroupShareMinPartitionMaxRecordLocks),
                    node.Get(ShareGroupKeys.GroupShareMaxPartitionMaxRecordLocks)
                ),
                CanRenew = group.Get(GroupConfigKeys.ShareRenewAcknowledgeEnable),
                HasDeadLetters = deadLetters.Length > 0,
                Backoff = BackoffOf(group, node.Get(ShareGroupKeys.GroupShareMaxReleaseBackoffMs)),
            },
            group.Get(GroupConfigKeys.ShareIsolationLevel) == "read_committed",
            group.Get(GroupConfigKeys.ShareAutoOffsetReset) ?? "latest"
        )
        {
            DeadLetterTopic = deadLetters,
            CopiesRecords = group.Get(GroupConfigKeys.ErrorsDeadletterqueueCopyRecordEnable),
        };
    }

    private static ReleaseBackoff BackoffOf(ConfigValues group, int boundMs)
    {
        int firstMs = group.Get(GroupConfigKeys.ShareReleaseBackoffMs);
        return group.Get(GroupConfigKeys.ShareReleaseBackoffMode) switch
        {
            "fixed" => new ReleaseBackoff(firstMs, Doubles: false, boundMs),
            "exponential" => new ReleaseBackoff(
                firstMs,
                Doubles: true,
                Math.Min(group.Get(GroupConfigKeys.ShareReleaseBackoffMaxMs), boundMs)
            ),
            _ => ReleaseBackoff.Off,
        };
    }
}

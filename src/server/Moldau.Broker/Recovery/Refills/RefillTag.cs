using Moldau.Protocol.Messages;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>Specifies how far a log has been filled from the backup. A later state replaces an earlier one.</summary>
internal enum RefillState : sbyte
{
    /// <summary>The broker leads the partition, and has not filled its log since its start.</summary>
    Unknown,

    /// <summary>The log is being filled.</summary>
    Running,

    /// <summary>The log has all that could be read.</summary>
    Done,
}

/// <summary>Describes the refill of a partition.</summary>
/// <param name="State">How far it has come.</param>
/// <param name="Problem">Why the last attempt has failed, or at the end which records are missing; null if nothing is wrong.</param>
internal sealed record RefillProgress(RefillState State, string? Problem = null);

/// <summary>
/// Carries a <see cref="RefillReport"/> to brokers and commands, in a tagged field of DescribeCluster
/// (docs/design/crash-recovery.md#opening-a-replica). The field is null if the broker has refused it, keeps no backup, or is of an earlier
/// release.
/// </summary>
internal static class RefillTag
{
    /// <summary>Adds a report to a response.</summary>
    public static void Answer(DescribeClusterResponse response, RefillReport report) => response.Refill = report;
}

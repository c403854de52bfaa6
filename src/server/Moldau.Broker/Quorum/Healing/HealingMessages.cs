using Microsoft.Extensions.Logging;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Defines the log messages about damage to the metadata log.</summary>
internal static partial class HealingMessages
{
    [LoggerMessage(
        820,
        LogLevel.Warning,
        "The metadata log ends at offset {EndOffset}, but had reached {Reached} in epoch {Epoch}. Until the other voters have "
            + "replaced the records, this node does not stand for election and votes only for candidates that have them"
    )]
    public static partial void MetadataRecordsLost(this ILogger logger, long endOffset, string reached, int epoch);

    [LoggerMessage(
        821,
        LogLevel.Warning,
        "This node has lost quorum-state, and does not vote until it has heard from all other voters "
            + "or has followed a leader for some seconds"
    )]
    public static partial void VotesLost(this ILogger logger);

    [LoggerMessage(
        822,
        LogLevel.Information,
        "The replica of the metadata log is repaired: it ends at offset {EndOffset}, in epoch {Epoch} of the quorum"
    )]
    public static partial void ReplicaWholeAgain(this ILogger logger, long endOffset, int epoch);

    [LoggerMessage(
        823,
        LogLevel.Warning,
        "The metadata snapshot at offset {Offset} that node {LeaderId} has sent is damaged, and is fetched again: {Reason}"
    )]
    public static partial void FetchedSnapshotDamaged(this ILogger logger, long offset, int leaderId, string reason);

    [LoggerMessage(
        824,
        LogLevel.Warning,
        "{Key}={Value} has no effect, because it is not the value of the present plan. Remove the setting"
    )]
    public static partial void RecoveryNotAgreed(this ILogger logger, string key, string value);

    [LoggerMessage(
        826,
        LogLevel.Warning,
        "This node has lost moldau.promises, or has an older copy of it, so its metadata log may have reached beyond offset {EndOffset}. "
            + "It helps to elect no leader until it has caught up with one, or has heard from all other voters. Start those that are down"
    )]
    public static partial void PromisesLost(this ILogger logger, long endOffset);

    [LoggerMessage(
        827,
        LogLevel.Warning,
        "The leader of the quorum lacks the offsets {First} to {Last} of this node's metadata log, as after a restore of snapshots that "
            + "were taken at different times. The records change nothing, and are dropped"
    )]
    public static partial void MetadataTailDropped(this ILogger logger, long first, long last);
}

using Moldau.Storage.Directories;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Recognises the logs that need no flush to be served after a crash, because nothing was written to them since their checkpoint. Their
/// records were durable before the recovery point was stored. A killed process may still have left names, the topic id or a truncation in
/// the page cache only; these matter when the log continues (<see cref="FirstAppend"/>). See docs/design/crash-recovery.md#local-recovery.
/// </summary>
internal static class IdleLogs
{
    /// <summary>Returns whether a log that was just recovered ends at its recovery point, and recovery has changed nothing else.</summary>
    public static bool Includes(LogState log, in LogCheckpoints checkpoints) =>
        !checkpoints.Clean
        // The coordinators and the quorum append on threads that must not block.
        && WellKnown.SpaceUseOf(log.Partition) == SpaceUse.Records
        && log.End.Offset == checkpoints.RecoveryPoint
        && log is { Flush.IsCut: false, Flush.HasNewNames: false, Epochs.Dirty: false, Recovery.RemovedFiles.Count: 0 }
        && !Array.Exists(log.Segments, static segment => segment.IndexesUnflushed || segment.HasUnflushedTransactions);
}

using Moldau.Storage.Logs;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Ensures that the recovery point on disk is above the part that is cleaned. Above its recovery point a log is expected to have no gaps
/// between segments, and recovery would cut it there.
/// </summary>
internal static class RecoveryPointAdvance
{
    /// <summary>Writes the recovery points if the one on disk is below an offset. Blocking.</summary>
    public static void Ensure(LogState log, long offset)
    {
        if (log.Recovery.ConfirmedPoint >= offset)
            return;
        log.TransactionChecksums.Save();
        log.Directory.WriteRecoveryPoints();
        if (log.Recovery.ConfirmedPoint < offset)
            throw new CleaningAbandonedException(log.Partition);
    }
}

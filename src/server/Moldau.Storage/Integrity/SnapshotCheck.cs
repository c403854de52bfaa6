using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Tiers;

namespace Moldau.Storage.Integrity;

/// <summary>Checks the producer snapshots of a log. Blocking.</summary>
internal static class SnapshotCheck
{
    private const string Damaged = "the snapshot is missing, damaged or of another offset",
        Replayed = "the state of the producers is rebuilt from the log";

    /// <summary>
    /// Returns the producers in a snapshot of the log. A damaged one is removed, and the result is null. Called with the lock held, or
    /// before the log is in use.
    /// </summary>
    public static List<ProducerState>? Load(LogState log, long offset)
    {
        string path = log.Recovery.SnapshotPath(offset);
        if (log.Files.FileExists(path) && ProducerSnapshotFile.Read(log.Files, path) is { } producers && Fits(producers, offset))
            return producers;
        log.Recovery.RemoveSnapshot(offset);
        // A crash may have torn one that was written at the recovery point or above it.
        if (log.Damage.Opening is not null && !log.Directory.Findings.WasClean && offset >= log.Recovery.ConfirmedPoint)
            log.Files.DeleteFile(path);
        else
            FileHealing.Run(log, path, Damaged, Replayed, () => log.Files.DeleteFile(path));
        return null;
    }

    /// <summary>Rebuilds a snapshot of an open log if it is damaged. Called with <see cref="LogState.SwapGate"/> held.</summary>
    public static void Scrub(LogState log, long offset)
    {
        if (IsStored(log, offset))
            return;
        string path = log.Recovery.SnapshotPath(offset);
        lock (log.Gate)
        {
            if (!log.Recovery.HasSnapshot(offset) || IsStored(log, offset))
                return;
            log.Recovery.RemoveSnapshot(offset);
            log.Touched = true;
            FileHealing.Run(log, path, Damaged, Replayed, () => log.Files.DeleteFile(path));
        }

        if (offset > log.LocalStartOffset && offset <= log.End.Offset && !log.Damage.Exists)
            BoundarySnapshots.Read(log, offset);
    }

    private static bool IsStored(LogState log, long offset) =>
        FileHealing.ReadStored(log.Files, log.Recovery.SnapshotPath(offset), Limits.SnapshotBytesMax) is { } bytes
        && ProducerSnapshotFile.Decode(bytes) is { } producers
        && Fits(producers, offset);

    private static bool Fits(List<ProducerState> producers, long offset) =>
        producers.TrueForAll(producer => producer.LastOffset < offset && producer.TransactionStart < offset);
}

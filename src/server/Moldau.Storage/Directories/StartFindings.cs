using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Directories;

/// <summary>Represents what the last run has left in a log directory, as this run found it. Immutable.</summary>
public sealed record StartFindings
{
    /// <summary>Gets the findings of a directory that could not be read.</summary>
    internal static StartFindings None { get; } = new();

    /// <summary>Gets whether the last run ended cleanly.</summary>
    public bool WasClean { get; private init; }

    /// <summary>Gets the broker epoch of the last run; -1 unless it ended cleanly.</summary>
    internal long CleanBrokerEpoch { get; init; } = -1;

    /// <summary>Gets whether the volume ignores case in names.</summary>
    internal bool IgnoresCase { get; private init; }

    /// <summary>Gets whether there was a <see cref="MarkerFile.FailedFlush"/>.</summary>
    internal bool HasFailedBefore { get; private init; }

    /// <summary>Gets whether there was a <see cref="MarkerFile.LostJournal"/>.</summary>
    internal bool HadLostJournal { get; private init; }

    /// <summary>Gets whether the checkpoints were those of another program.</summary>
    internal bool HadForeignCheckpoints { get; private init; }

    /// <summary>Gets whether there was a checkpoint of the high watermarks. Without it, somebody has cleared the directory.</summary>
    internal bool HadWatermarks { get; private init; }

    /// <summary>Gets whether there were recovery points, which tell where the logs ended at a clean stop.</summary>
    internal bool HadRecoveryPoints { get; init; }

    /// <summary>Gets the content of <c>moldau.broker-epoch</c>, even if it is void.</summary>
    internal BrokerEpochFile? RecordedRuns { get; private init; }

    /// <summary>Reads the findings that need no repair of a file, from a directory that is locked. Blocking.</summary>
    internal static StartFindings Read(IFileSystem files, string path) =>
        new()
        {
            // The lock file exists, in lower case only.
            IgnoresCase = files.FileExists(Path.Join(path, ".LOCK")),
            HasFailedBefore = MarkerFile.FailedFlush.Exists(files, path),
            HadLostJournal = MarkerFile.LostJournal.Exists(files, path),
            HadWatermarks = files.FileExists(Path.Join(path, OffsetCheckpointFile.HighWatermark)),
            RecordedRuns = BrokerEpochFile.Read(files, path),
            WasClean = CleanShutdownFile.Exists(files, path),
            HadForeignCheckpoints = OffsetCheckpointFile.AreForeign(files, path),
        };
}

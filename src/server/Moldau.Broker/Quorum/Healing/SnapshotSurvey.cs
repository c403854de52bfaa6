using Moldau.Broker.Quorum.Snapshots;
using Moldau.Raft;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Checks snapshots of the metadata log, and finds the latest usable one. The constructor and methods block.</summary>
internal sealed class SnapshotSurvey
{
    private readonly List<Flaw> flaws = [];

    public SnapshotSurvey(IFileSystem files, string folder, IEnumerable<OffsetAndEpoch> ids, bool isUncached = false)
    {
        foreach (OffsetAndEpoch id in ids.OrderBy(static id => id.Offset))
        {
            Flaw? flaw = SnapshotCheck.Run(files, Path.Join(folder, SnapshotNames.Of(id)), id.Offset, isUncached);
            if (flaw is not null)
                flaws.Add(flaw with { To = id.Offset });
            if (flaw is null or { Kind: FlawKind.Header })
                Latest = id;
        }
    }

    /// <summary>Gets the latest snapshot that is intact or can be mended; null if there is none.</summary>
    public OffsetAndEpoch? Latest { get; }

    /// <summary>Gets the end of the metadata that is available without the log.</summary>
    public OffsetAndEpoch End => Latest ?? default;

    /// <summary>Gets the flaws, with the end offsets of their snapshots.</summary>
    public IReadOnlyList<Flaw> Flaws => flaws;

    /// <summary>Mends a snapshot, or deletes it if that is impossible.</summary>
    public static void MendOrDelete(IFileSystem files, Flaw flaw)
    {
        if (flaw.Kind == FlawKind.Header)
            SnapshotCheck.Mend(files, flaw.Path);
        else
            files.DeleteFile(flaw.Path);
    }
}

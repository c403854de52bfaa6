using Moldau.Broker.Quorum.Healing;
using Moldau.Raft;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Quorum.Snapshots;

/// <summary>Represents a snapshot on disk.</summary>
/// <param name="Id">The end offset and the epoch.</param>
/// <param name="SizeInBytes">The size of the file.</param>
/// <param name="LastContainedLogTimestampMs">The timestamp of the last log record that the snapshot covers.</param>
public readonly record struct SnapshotInfo(OffsetAndEpoch Id, long SizeInBytes, long LastContainedLogTimestampMs);

/// <summary>Represents the snapshots in the folder of the metadata log. Owned by the raft loop.</summary>
internal sealed class SnapshotStore(IFileSystem files, string folder)
{
    private volatile SnapshotInfo[] all = [];

    /// <summary>Gets all snapshots, oldest first. Any thread.</summary>
    public IReadOnlyList<SnapshotInfo> All => all;

    /// <summary>Gets the latest snapshot; null if there is none.</summary>
    public SnapshotInfo? Latest => all is [.., var last] ? last : null;

    public string Folder => folder;

    /// <summary>Loads the list of snapshots, and deletes the files of interrupted writes and deletions.</summary>
    /// <exception cref="MetadataLogCorruptException">A snapshot is damaged.</exception>
    public void Load()
    {
        foreach (string name in files.ListFiles(folder))
        {
            bool isLeftover =
                name.EndsWith(SnapshotNames.PartSuffix, StringComparison.Ordinal)
                || name.EndsWith(SnapshotNames.DeletedSuffix, StringComparison.Ordinal);
            if (isLeftover)
                files.DeleteFile(Path.Join(folder, name));
            if (!SnapshotNames.TryParse(name, out OffsetAndEpoch id))
                continue;
            using SnapshotReader reader = SnapshotReader.Open(files, folder, id);
            Add(new SnapshotInfo(id, reader.SizeInBytes, reader.LastContainedLogTimestampMs));
        }
    }

    public void Add(SnapshotInfo snapshot) =>
        all = [.. all.Where(each => each.Id != snapshot.Id).Append(snapshot).OrderBy(static each => (each.Id.Offset, each.Id.Epoch))];

    public bool Contains(OffsetAndEpoch id) => all.Any(each => each.Id == id);

    public long SizeOf(OffsetAndEpoch id) => all.First(each => each.Id == id).SizeInBytes;

    public SnapshotReader Open(OffsetAndEpoch id) => SnapshotReader.Open(files, folder, id);

    /// <summary>Reads a whole snapshot and returns whether it is intact. Blocking. Any thread.</summary>
    public bool IsIntact(OffsetAndEpoch id, bool isUncached = false) =>
        SnapshotCheck.Run(files, Path.Join(folder, SnapshotNames.Of(id)), id.Offset, isUncached) is null;

    /// <summary>Deletes the snapshots that end below an offset.</summary>
    public void DeleteBefore(long offset) => DeleteWhere(id => id.Offset < offset);

    /// <summary>Deletes the snapshots that end after an offset, so that no crash brings them back. Blocking.</summary>
    public void DeleteDurablyAfter(long offset)
    {
        DeleteWhere(id => id.Offset > offset);
        files.FlushDirectory(folder);
    }

    /// <summary>Deletes the snapshots that match a rule.</summary>
    public void DeleteWhere(Func<OffsetAndEpoch, bool> rule)
    {
        foreach (SnapshotInfo snapshot in all.Where(each => rule(each.Id)))
        {
            files.DeleteFile(Path.Join(folder, SnapshotNames.Of(snapshot.Id)));
            all = Array.FindAll(all, each => each.Id != snapshot.Id);
        }
    }
}

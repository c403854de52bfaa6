using Moldau.Broker.Quorum.Healing;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Broker.Quorum.Snapshots;

/// <summary>
/// Reads snapshots for followers, and writes the snapshot that this replica fetches from the leader. The file has a <c>.part</c> name until
/// it is complete and flushed. Methods block. Owned by the raft loop.
/// </summary>
internal sealed class SnapshotTransfer(SnapshotStore snapshots, IFileSystem files, DamageSuspicions suspicions)
{
    private IFile? part;
    private OffsetAndEpoch partId;

    /// <summary>
    /// Fills a response with a part of a snapshot, which is checked before its first part. The follower repeats the request if it is
    /// damaged, or if descriptors or memory are exhausted.
    /// </summary>
    public RaftFetchSnapshotResponse Read(RaftFetchSnapshotResponse response, int maxBytes)
    {
        try
        {
            if (response.Position > 0 || snapshots.IsIntact(response.SnapshotId))
                return ReadPart(response, maxBytes);
        }
        catch (IOException damage) when (damage is FileNotFoundException or MetadataLogCorruptException)
        {
            // Handled below.
        }
        catch (DiskException shortage) when (shortage.Failure is DiskFailure.Exhausted or DiskFailure.InUse)
        {
            return response with { Error = ErrorCode.KafkaStorageError };
        }

        suspicions.Raise();
        return response with { Error = ErrorCode.KafkaStorageError };
    }

    /// <summary>Creates the file of a snapshot to fetch. Deletes an incomplete one.</summary>
    public void Begin(OffsetAndEpoch id)
    {
        Abandon();
        part = files.Open(PathOf(SnapshotNames.PartOf(id)), FileOpen.CreateEmpty);
        partId = id;
    }

    /// <summary>Writes a part of the snapshot.</summary>
    public void Append(AppendSnapshotPiece piece)
    {
        Invariant.That(part is not null && piece.Id == partId && piece.Position == part.Length);
        part.Write(piece.Position, piece.Bytes.Span);
    }

    /// <summary>Checks the complete snapshot. Returns its flaw and deletes it if it is damaged.</summary>
    public Flaw? Verify()
    {
        Flaw? flaw = SnapshotCheck.Run(part!, PathOf(SnapshotNames.PartOf(partId)), partId.Offset);
        if (flaw is not null)
            Abandon();
        return flaw;
    }

    /// <summary>Makes the snapshot durable and adds it to the store. Returns its header.</summary>
    /// <exception cref="MetadataLogCorruptException">The leader has sent a file that is not a snapshot.</exception>
    public (VoterSet? Voters, short KRaftVersion) Complete(OffsetAndEpoch id)
    {
        Invariant.That(part is not null && id == partId);
        part.Flush();
        part.Dispose();
        part = null;
        files.Rename(PathOf(SnapshotNames.PartOf(id)), PathOf(SnapshotNames.Of(id)));
        files.FlushDirectory(snapshots.Folder);
        using SnapshotReader reader = snapshots.Open(id);
        snapshots.Add(new SnapshotInfo(id, reader.SizeInBytes, reader.LastContainedLogTimestampMs));
        return (reader.Voters, reader.KRaftVersion);
    }

    /// <summary>Deletes an incomplete snapshot, if any.</summary>
    public void Abandon()
    {
        if (part is null)
            return;
        part.Dispose();
        part = null;
        files.DeleteFile(PathOf(SnapshotNames.PartOf(partId)));
    }

    private RaftFetchSnapshotResponse ReadPart(RaftFetchSnapshotResponse response, int maxBytes)
    {
        using IFile file = files.Open(PathOf(SnapshotNames.Of(response.SnapshotId)), FileOpen.Read);
        if (file.Length != snapshots.SizeOf(response.SnapshotId))
            throw new MetadataLogCorruptException(
                snapshots.Folder,
                $"the snapshot at offset {response.SnapshotId.Offset} has another size"
            );
        if (response.Position >= file.Length)
            return response with { Error = ErrorCode.PositionOutOfRange };
        byte[] bytes = new byte[Math.Min(maxBytes, file.Length - response.Position)];
        if (file.ReadFully(response.Position, bytes) < bytes.Length)
            throw new MetadataLogCorruptException(snapshots.Folder, $"the snapshot at offset {response.SnapshotId.Offset} ends early");
        return response with { Size = file.Length, Bytes = bytes };
    }

    private string PathOf(string name) => Path.Join(snapshots.Folder, name);
}

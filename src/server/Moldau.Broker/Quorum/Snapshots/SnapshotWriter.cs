using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Quorum.Snapshots;

/// <summary>
/// Writes a snapshot: a control batch with header, kraft.version and voters, batches of records, and a control batch with the footer. The
/// file has a <c>.part</c> name until it is complete and flushed. Blocks. Not thread-safe.
/// </summary>
internal sealed class SnapshotWriter : IDisposable
{
    private readonly IFileSystem files;
    private readonly string folder;
    private readonly OffsetAndEpoch id;
    private readonly IFile file;
    private readonly RecordBatchBuilder builder;
    private readonly WireWriter writer = new();
    private readonly long nowMs;
    private long offset;
    private long position;
    private bool isComplete;

    /// <summary>Creates the file and writes the header.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="folder">The folder of the metadata log.</param>
    /// <param name="id">The end offset and the epoch of the snapshot.</param>
    /// <param name="lastContainedLogTimestampMs">The timestamp of the last log record that the snapshot covers.</param>
    /// <param name="kraftVersion">The kraft.version as of the end offset; 0 is not written.</param>
    /// <param name="voters">The voter set as of the end offset; null if the log contains none.</param>
    /// <param name="nowMs">The current time, for the timestamps of the batches.</param>
    public SnapshotWriter(
        IFileSystem files,
        string folder,
        OffsetAndEpoch id,
        long lastContainedLogTimestampMs,
        short kraftVersion,
        VoterSet? voters,
        long nowMs
    )
    {
        (this.files, this.folder, this.id, this.nowMs) = (files, folder, id, nowMs);
        file = files.Open(Path.Join(folder, SnapshotNames.PartOf(id)), FileOpen.CreateEmpty);
        builder = new RecordBatchBuilder(ControlRecordCodec.Options(0, id.Epoch));
        AppendControl(
            ControlRecordType.SnapshotHeader,
            new SnapshotHeaderRecord
            {
                LastContainedLogTimestamp = lastContainedLogTimestampMs,
                // The checkpoint of formatting has the same bytes as Kafka's.
                EndOffset = id.Offset == 0 ? null : id.Offset,
            }
        );
        if (kraftVersion > 0)
            AppendControl(ControlRecordType.KRaftVersion, new KRaftVersionRecord { KRaftVersion = kraftVersion });
        if (voters is not null)
            AppendControl(ControlRecordType.KRaftVoters, VoterSetCodec.ToRecord(voters));
        try
        {
            WriteBatch();
        }
        catch
        {
            Dispose();
            throw;
        }

        builder.Reset(MetadataBatches.Options(offset, id.Epoch));
    }

    /// <summary>Writes the records and the footer, flushes the file and renames it. Returns its size.</summary>
    /// <exception cref="MetadataBatchTooLargeException">A record exceeds the size of a batch.</exception>
    public long Complete(IEnumerable<MetadataRecord> records)
    {
        foreach (MetadataRecord record in records)
            Append(record);
        if (builder.Count > 0)
            WriteBatch();
        builder.Reset(ControlRecordCodec.Options(offset, id.Epoch));
        AppendControl(ControlRecordType.SnapshotFooter, new SnapshotFooterRecord());
        WriteBatch();
        file.Flush();
        file.Dispose();
        files.Rename(Path.Join(folder, SnapshotNames.PartOf(id)), Path.Join(folder, SnapshotNames.Of(id)));
        isComplete = true;
        files.FlushDirectory(folder);
        return position;
    }

    public void Dispose()
    {
        file.Dispose();
        builder.Dispose();
        writer.Dispose();
        if (!isComplete)
            DeletePart();
    }

    // Frees the space immediately, because the disk may be full. The next start deletes what remains.
    private void DeletePart()
    {
        try
        {
            files.DeleteFile(Path.Join(folder, SnapshotNames.PartOf(id)));
        }
        catch (IOException) { }
    }

    private void Append(MetadataRecord record)
    {
        byte[] value = MetadataBatches.Frame(writer, record);
        if (value.Length > Raft.Limits.BatchBytes)
            throw new MetadataBatchTooLargeException(1);
        if (!builder.HasRoomFor(Raft.Limits.BatchBytes, nowMs, NullableBytes.Null, value))
        {
            WriteBatch();
            builder.Reset(MetadataBatches.Options(offset, id.Epoch));
        }

        builder.Append(nowMs, NullableBytes.Null, value);
    }

    private void AppendControl(ControlRecordType type, IMessage message) => ControlRecordCodec.Append(builder, nowMs, type, message);

    private void WriteBatch()
    {
        ReadOnlySpan<byte> bytes = builder.Build().Span;
        file.Write(position, bytes);
        position += bytes.Length;
        offset += builder.Count;
    }
}

using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Broker.Quorum.Snapshots;

/// <summary>Reads a snapshot batch by batch and verifies its checksums. Not thread-safe.</summary>
public sealed class SnapshotReader : IDisposable
{
    private readonly IFile file;
    private readonly string path;
    private readonly long length;
    private long position;

    private SnapshotReader(IFile file, string path, OffsetAndEpoch id)
    {
        (this.file, this.path, Id) = (file, path, id);
        length = file.Length;
    }

    /// <summary>Gets the end offset and the epoch.</summary>
    public OffsetAndEpoch Id { get; }

    /// <summary>Gets the timestamp of the last log record that the snapshot covers.</summary>
    public long LastContainedLogTimestampMs { get; private set; }

    /// <summary>Gets the kraft.version as of the end offset.</summary>
    public short KRaftVersion { get; private set; }

    /// <summary>Gets the voter set as of the end offset; null if the log contained none.</summary>
    public VoterSet? Voters { get; private set; }

    /// <summary>Gets the size of the file.</summary>
    public long SizeInBytes => length;

    /// <summary>Opens a snapshot and reads its header.</summary>
    /// <exception cref="MetadataLogCorruptException">The file is not a snapshot.</exception>
    internal static SnapshotReader Open(IFileSystem files, string folder, OffsetAndEpoch id) =>
        OpenFile(files, Path.Join(folder, SnapshotNames.Of(id)), id);

    /// <summary>Opens a file in the format of a snapshot under any name.</summary>
    /// <exception cref="MetadataLogCorruptException">The file is not a snapshot.</exception>
    internal static SnapshotReader OpenFile(IFileSystem files, string path, OffsetAndEpoch id)
    {
        var reader = new SnapshotReader(files.Open(path, FileOpen.Read), path, id);
        try
        {
            reader.ReadHeader();
            return reader;
        }
        catch
        {
            reader.Dispose();
            throw;
        }
    }

    /// <summary>Returns the metadata records in order. Can be enumerated once.</summary>
    /// <exception cref="MetadataLogCorruptException">A batch is damaged, or the footer is missing because the snapshot is
    /// incomplete.</exception>
    public IEnumerable<MetadataRecord> Records()
    {
        while (Decode(Next() ?? throw Corrupt("it ends without a footer")) is { } records)
        {
            foreach (MetadataRecord record in records)
                yield return record;
        }

        if (position != length)
            throw Corrupt($"{length - position} bytes follow the footer");
    }

    public void Dispose() => file.Dispose();

    private void ReadHeader()
    {
        ReadOnlyMemory<byte> batch = Next() ?? throw Corrupt("it is empty");
        bool hasHeader = false;
        Guard(() =>
        {
            if (!new RecordBatchHeader(batch.Span).IsControl)
                return;
            foreach (Record record in RecordReader.Open(batch))
            {
                switch (record.ControlType)
                {
                    case ControlRecordType.SnapshotHeader:
                        LastContainedLogTimestampMs = ControlRecordCodec.Read<SnapshotHeaderRecord>(record).LastContainedLogTimestamp;
                        hasHeader = true;
                        break;
                    case ControlRecordType.KRaftVersion:
                        KRaftVersion = ControlRecordCodec.Read<KRaftVersionRecord>(record).KRaftVersion;
                        break;
                    case ControlRecordType.KRaftVoters:
                        Voters = VoterSetCodec.FromRecord(ControlRecordCodec.Read<VotersRecord>(record));
                        break;
                }
            }
        });
        if (!hasHeader)
            throw Corrupt("it does not begin with a snapshot header");
    }

    // Returns null for the footer.
    private IReadOnlyList<MetadataRecord>? Decode(ReadOnlyMemory<byte> batch)
    {
        IReadOnlyList<MetadataRecord>? records = null;
        Guard(() =>
            records = ControlRecordCodec.Contains(batch, ControlRecordType.SnapshotFooter) ? null : MetadataBatches.Decode(batch).Records
        );
        return records;
    }

    private ReadOnlyMemory<byte>? Next()
    {
        if (position == length)
            return null;
        byte[] head = new byte[RecordBatchLayout.BytesToMagic];
        int headBytes = (int)Math.Min(head.Length, length - position);
        Read(head.AsSpan(0, headBytes), position);
        BatchScan found = RecordBatch.Probe(head.AsSpan(0, headBytes), length - position, out int size);
        // Writers exceed the batch size by one record at most.
        if (found != BatchScan.Batch || size > 2 * Raft.Limits.BatchBytes)
            throw Corrupt("it is not whole");
        byte[] batch = new byte[size];
        Read(batch, position);
        Guard(() => RecordBatch.EnsureValid(batch));
        position += size;
        return batch;
    }

    private void Read(Span<byte> target, long from)
    {
        if (file.ReadFully(from, target) < target.Length)
            throw Corrupt("the file ends early");
    }

    private void Guard(Action read)
    {
        try
        {
            read();
        }
        catch (Exception broken) when (broken is RecordFormatException or WireFormatException)
        {
            throw Corrupt(broken.Message, broken);
        }
    }

    private MetadataLogCorruptException Corrupt(string reason, Exception? inner = null) =>
        new(path, $"not a snapshot: {reason} (at byte {position})", inner);
}

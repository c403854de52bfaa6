using System.Buffers;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage;

/// <summary>
/// Represents the copy of a log that is being moved. Batches are copied from the first segment on, with the producer state at its
/// beginning, so that transactions that started earlier are recognised. It starts again if the log was truncated, or has lost segments that
/// were not copied yet. Owned by the move.
/// </summary>
internal sealed class LogCopy(PartitionLog log, LogDirectory target, string folder)
{
    private int revision = -1;
    private long bytesUnflushed;

    /// <summary>Gets the state of the copy. It has no segments before the first step.</summary>
    public LogState State { get; } = new(target, log.Partition, log.TopicId, folder, log.Config);

    /// <summary>Gets or sets whether the copy is durable and marked as complete.</summary>
    public bool IsComplete { get; set; }

    /// <summary>Gets whether the copy is kept for the next start, since its move has failed.</summary>
    public bool IsKept { get; private set; }

    /// <summary>Gets whether the log was truncated since the copy began. Waits for a truncation in progress.</summary>
    public bool IsOutdated
    {
        get
        {
            LogState source = log.State;
            lock (source.Gate)
                return revision >= 0 && revision != source.Revision;
        }
    }

    /// <summary>Gets whether the copy has everything that the log has.</summary>
    public bool IsCaughtUp => revision == log.State.Revision && State.End.Offset == log.State.End.Offset;

    /// <summary>Gets whether the copy would have to start again, or lacks more segments than are copied with the lock of the log held.</summary>
    public bool IsFarBehind
    {
        get
        {
            LogSegment[] segments = log.State.Segments;
            long end = State.End.Offset;
            return segments[0].BaseOffset > end || segments.Length - LogState.Floor(segments, end) > Limits.SegmentsPerStep;
        }
    }

    /// <summary>Copies the files of <see cref="BehindHole"/>, apart from those that an operator has deleted. Blocking.</summary>
    public void TakeBehindHole()
    {
        LogState source = log.State;
        // The log may have released them since an earlier attempt.
        foreach (KeptBatches[] file in BehindHole.FilesOf(State))
            BehindHole.Remove(State, file, isNeeded: false);
        foreach (KeptBatches[] file in BehindHole.FilesOf(source))
            if (FromSource(() => source.Files.FileExists(Path.Join(source.Folder, file[0].Name))))
                BehindHole.Write(State, file, run => FromSource(() => BehindHole.BytesOf(source, run)));
    }

    /// <summary>Copies the next batches. Returns their bytes. Blocking.</summary>
    /// <exception cref="SourceFailedException">The log cannot be read.</exception>
    /// <exception cref="IOException">The copy cannot be written.</exception>
    public int Continue(int bytesMax)
    {
        LogState source = log.State;
        if (State.Segments.Length == 0)
            Begin(source);
        if (revision != source.Revision || source.Segments[0].BaseOffset > State.End.Offset)
            StartOver(source);
        int bytes = CopyNext(source, bytesMax);
        bytesUnflushed += bytes;
        LogWriteBack.TryWrite([State], int.MaxValue);
        if (bytesUnflushed >= Limits.MoveFlushBytes)
            Flush();
        return bytes;
    }

    /// <summary>Makes the copy durable. Blocking.</summary>
    public void Flush()
    {
        LogFlush.Run(State, FlushScope.All);
        bytesUnflushed = 0;
    }

    /// <summary>
    /// Closes the files and keeps the copy for the next start, with its offsets in the checkpoint files. <see cref="OutdatedCopies"/>
    /// discards it if the log stays in use.
    /// </summary>
    public void KeepForNextStart()
    {
        State.Close();
        lock (target.CheckpointGate)
            IsKept = true;
        target.Housekeeping.Wake();
    }

    /// <summary>Deletes the copy, with the delay of a deleted log.</summary>
    public void Discard(string name)
    {
        State.Close();
        if (State.Segments.Length > 0 && !target.IsOffline && !TryDelete(Path.Join(target.Path, name)))
            return;
        lock (target.CheckpointGate)
            target.CompletedCopies.Remove(this);
    }

    // Returns false if the copy stays for now, because resources are missing. The folder of a kept copy can have the name of the log, which
    // must not be deleted later under that name: the log may be there by then.
    private bool TryDelete(string deleted)
    {
        string doomed = State.Folder;
        try
        {
            target.Files.Rename(doomed, deleted);
            doomed = deleted;
            target.Files.FlushDirectory(target.Path);
        }
        catch (IOException broken)
        {
            // Any other folder is deleted under its current name. A start deletes it under either name.
            if (!target.StaysOnlineAfter(broken))
                target.Fail(broken);
            else if (IsKept && doomed != deleted)
                return false;
        }

        if (!target.IsOffline)
            target.DeleteLater(doomed, State.Config.FileDeleteDelayMs, isFolder: true);
        return true;
    }

    private void Begin(LogState source)
    {
        // A power cut must not leave the copy of a new log without that log: a start takes that for a lost directory.
        FromSource(() =>
        {
            source.Directory.FlushNames();
            return true;
        });
        // The log may have been here before.
        target.Journal.Forget(source.Partition);
        target.Files.CreateDirectory(folder);
        PartitionMetadataFile.Write(target.Files, folder, source.TopicId);
        State.Flush.HasNewNames = State.Flush.HasNewTopicId = State.Touched = true;
        target.NamesChanged();
        revision = source.Revision;
        LogSegment first = LogRoll.Begin(State, source.Segments[0].BaseOffset, target.NowMs);
        State.Segments = [first];
        StartAt(source, first.BaseOffset);
    }

    private void StartOver(LogState source)
    {
        revision = source.Revision;
        State.Manifest.Clear();
        lock (State.Gate)
            LogTruncation.TruncateFully(State, source.Segments[0].BaseOffset, target.NowMs);
        StartAt(source, State.Segments[0].BaseOffset);
    }

    private void StartAt(LogState source, long offset)
    {
        // Segments that are cleaned during the move may have been copied before.
        (State.CleanedTo, State.IsWhollyDirty) = (source.CleanedTo, source.IsWhollyDirty);
        State.LogStartOffset = offset;
        State.End = new LogMark(offset, offset, 0);
        State.Producers.Clear(offset);
        string snapshot = source.Recovery.SnapshotPath(offset);
        foreach (ProducerState producer in FromSource(() => ProducerSnapshotFile.Read(source.Files, snapshot)) ?? [])
            State.Producers.Load(producer);
        // The segments do not tell the transactions that began in the tier.
        if (source.Config.IsTiered)
            LogRoll.Snapshot(State);
    }

    // Copies complete batches, or a single one if it exceeds the maximum.
    private int CopyNext(LogState source, int bytesMax)
    {
        var read = new SegmentRead(State.End.Offset, bytesMax, long.MaxValue, AtLeastOneBatch: true, MayWait: true);
        if (FromSource(() => ReadConfirmed(source, read)) is not { } region)
            return 0;
        try
        {
            using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(region.Length);
            Memory<byte> batches = FromSource(() =>
            {
                region.ReadInto(buffer.Memory.Span[..region.Length]);
                return buffer.Memory[..region.Length];
            });
            return batches.IsEmpty ? 0 : Append(batches);
        }
        finally
        {
            region.File.Release();
        }
    }

    // The copy gets checksums of its own, which would vouch for a wrong file.
    private static FileRegion? ReadConfirmed(LogState source, in SegmentRead read)
    {
        LogReadResult result = LogReader.ReadStored(source, read);
        if (result.Records.Region is not { } region || result.Segments![result.SegmentIndex] is not { IsUnconfirmed: true } segment)
            return result.Records.Region;
        region.File.Release();
        SegmentInspection.Run(source, segment);
        return LogReader.ReadStored(source, read).Records.Region;
    }

    private int Append(ReadOnlyMemory<byte> records)
    {
        ReplicatedRecords found = ReplicatedRecords.Scan(records.Span);
        if (found.BatchCount == 0)
            throw new RecordFormatException(RecordFormatError.Batch, $"no complete batch at offset {State.End.Offset}");
        AppendResult result = FollowerAppend.Append(State, records[..found.ValidBytes], found, int.MaxValue, mode: null);
        return result.Error == ErrorCode.None ? found.ValidBytes : throw new LogUnavailableException(log.Partition);
    }

    // Distinguishes failures of the log from those of its copy, since only the directory that failed goes offline. Retention may have
    // removed a file, and missing resources fail only the move.
    private T FromSource<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (IOException broken) when (!Cleaning.LogCleaner.IsDamage(broken) && !log.Directory.StaysOnlineAfter(broken))
        {
            throw log.State.Closed ? new LogUnavailableException(log.Partition, broken) : new SourceFailedException(broken);
        }
    }
}

/// <summary>The exception for a log that cannot be read or renamed in its old directory.</summary>
internal sealed class SourceFailedException(IOException cause) : IOException(cause.Message, cause);
